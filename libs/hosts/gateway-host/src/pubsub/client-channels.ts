import { argumentBytes, type Channels, type ClusterView, type Request, type SubscriptionKind } from '#libs/commands';
import { latin1Bytes } from '#libs/foundation/kernel';
import { internalMessage } from '#libs/hosts/script-host';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { type Publication, publicationOf } from './message-writer.js';
import type { PubSub } from './pubsub.js';

/** The pub/sub interface for the client whose command is running. One object is reused for all clients. */
export class ClientChannels implements Channels {
  /** True if the command's reply confirms subscriptions. Such a reply is sent regardless of the client's reply mode. */
  isConfirming = false;
  /** The command runs as part of EXEC, after the client's earlier commands, and has no reply of its own. */
  isQueued = false;
  /** The command's message has been published with its transaction's commit, so only the reply is left. */
  isRelayed = false;
  private session!: GatewaySession;
  private request!: Request;

  constructor(
    private readonly pubsub: PubSub,
    private readonly reply: ReplyWriter,
    private readonly cluster: Pick<ClusterView, 'announcedShard'>,
  ) {}

  bind(session: GatewaySession, request: Request): void {
    this.session = session;
    this.request = request;
    this.isConfirming = this.isQueued = this.isRelayed = false;
  }

  refusal(kind: SubscriptionKind, names: readonly string[]): string | undefined {
    return this.pubsub.refusal(this.session, kind, names);
  }

  subscribe(kind: SubscriptionKind, name: string): void {
    this.isConfirming = true;
    this.pubsub.subscribe(this.session, kind, name);
  }

  unsubscribe(kind: SubscriptionKind, name: string): void {
    this.isConfirming = true;
    this.pubsub.unsubscribe(this.session, kind, name);
  }

  publish(kind: 'channels' | 'shardChannels'): void {
    const { pubsub, reply, session } = this;
    const request = internalMessage(this.request, this.prefix);
    if (typeof request === 'string') return reply.error(request);
    if (this.isRelayed) return reply.integer(pubsub.receivers(kind, argumentBytes(request, 1)));
    const publication = publicationOf(request);
    pubsub.order.notePublisher(session);
    const hasOwnReply = session.replyMode === 'on' && !this.isQueued;
    if (session.unanswered > 0 && hasOwnReply) return this.publishInTurn(kind, copyOf(publication));
    const refusal = pubsub.publishRefusal(publication);
    if (refusal !== undefined) return reply.error(refusal);
    const receivers = pubsub.publish(kind, publication);
    if (!hasOwnReply || !pubsub.needsParts(publication)) return reply.integer(receivers);
    // The reply waits for the transfer, so that a publisher cannot outrun the bus.
    const position = session.takePosition();
    const line = latin1Bytes(`:${receivers}\r\n`);
    pubsub.whenSent(kind, publication, () => session.onReply(position, line, 0, line.length));
  }

  /** Publishes once the client's earlier commands have been answered. */
  private publishInTurn(kind: 'channels' | 'shardChannels', publication: Publication): void {
    const { pubsub } = this;
    this.session.answerInTurn({
      length: publication.buffer.length,
      execute: () => {
        const refusal = pubsub.publishRefusal(publication);
        return latin1Bytes(refusal === undefined ? `:${pubsub.publish(kind, publication)}\r\n` : `-${refusal}\r\n`);
      },
    });
  }

  names(kind: SubscriptionKind): Iterable<string> {
    return this.leavesCountToPrimary ? [] : this.pubsub.view.of(this.prefix).names(kind);
  }

  listenerCount(kind: SubscriptionKind, name: string): number {
    return this.leavesCountToPrimary ? 0 : this.pubsub.view.of(this.prefix).listenerCount(kind, name);
  }

  private get prefix(): string {
    return this.session.permissions?.channelPrefix ?? '';
  }

  /**
   * A cluster client adds up the replies of all nodes, and sends READONLY to those that it knows as replicas. The
   * primary reports all subscribers, so the replicas must report none to such a client.
   */
  private get leavesCountToPrimary(): boolean {
    if (!this.session.isReadOnly || !this.pubsub.view.hasClusterScope()) return false;
    return !this.cluster.announcedShard().primary.isSelf;
  }
}

/** Copies a publication, because the request's buffer is reused. */
function copyOf({ buffer, channelOffset, channelLength, messageOffset, messageLength }: Publication): Publication {
  return {
    buffer: buffer.slice(channelOffset, messageOffset + messageLength),
    channelOffset: 0,
    channelLength,
    messageOffset: messageOffset - channelOffset,
    messageLength,
  };
}

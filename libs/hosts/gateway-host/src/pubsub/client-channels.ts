import type { Channels, Request, SubscriptionKind } from '#libs/commands';
import { BOUNDS, latin1Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Publication } from './message-writer.js';
import type { PubSub } from './pubsub.js';

/** Channels for the client whose command is under way; one object serves all. */
export class ClientChannels implements Channels {
  /** The command's answer tells of subscriptions: it goes out whatever the client's reply mode is. */
  isConfirming = false;
  private session!: GatewaySession;
  private request!: Request;

  constructor(
    private readonly pubsub: PubSub,
    private readonly reply: ReplyWriter,
  ) {}

  bind(session: GatewaySession, request: Request): void {
    this.session = session;
    this.request = request;
    this.isConfirming = false;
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
    const { pubsub, reply, session, request } = this;
    const { buffer, offsets, lengths } = request;
    const [, channelLength, messageLength] = lengths;
    if (channelLength > BOUNDS.maxChannelBytes)
      return reply.error(`ERR channel exceeds ${BOUNDS.maxChannelBytes} bytes`);
    if (channelLength + messageLength > pubsub.maxPublicationBytes) {
      return reply.error(`ERR channel and message exceed ${pubsub.maxPublicationBytes} bytes`);
    }
    const [, channelOffset, messageOffset] = offsets;
    const publication = { buffer, channelOffset, channelLength, messageOffset, messageLength };
    if (session.unanswered === 0 || session.replyMode !== 'on') {
      reply.integer(pubsub.publish(kind, publication));
      return;
    }
    const kept = copyOf(publication);
    session.answerInTurn({
      length: kept.buffer.length,
      execute: () => latin1Bytes(`:${pubsub.publish(kind, kept)}\r\n`),
    });
  }

  names(kind: SubscriptionKind): Iterable<string> {
    return this.pubsub.listeners[kind].names();
  }

  count(kind: SubscriptionKind): number {
    return this.pubsub.listeners[kind].size;
  }

  listenerCount(kind: SubscriptionKind, name: string): number {
    return this.pubsub.listeners[kind].listenersOf(name)?.size ?? 0;
  }
}

/** The request's buffer is used again. */
function copyOf({ buffer, channelOffset, channelLength, messageOffset, messageLength }: Publication): Publication {
  return {
    buffer: buffer.slice(channelOffset, messageOffset + messageLength),
    channelOffset: 0,
    channelLength,
    messageOffset: messageOffset - channelOffset,
    messageLength,
  };
}

/** Finds the targets of CLIENT TRACKING REDIRECT at any gateway, and keeps the streams between gateways. See docs/internals/tracking.md. */
import type { ClientLocation, ClientSearch } from '#libs/commands';
import { isReachable } from '#libs/control/cluster';
import { type Task, waitFor } from '#libs/foundation/kernel';
import type { Query, QueryParts } from '../diagnostics/gateway-queries.js';
import { numberAt, textAt } from '../diagnostics/rows.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { pushInvalidation } from './invalidation-message.js';
import { RedirectReceiver } from './redirect-receiver.js';
import { RedirectStream } from './redirect-stream.js';
import type { RedirectTarget, TrackingClient } from './tracking-client.js';

export interface RedirectsParts extends QueryParts {
  /** Returns the open connection with this id. */
  sessionOf(id: number): GatewaySession | undefined;
}

export class Redirects {
  private readonly receiver: RedirectReceiver;
  /** By the node id and incarnation of the receiver. */
  private readonly streams = new Map<string, RedirectStream>();
  private readonly findQuery: Query;
  private readonly invalidateQuery: Query;
  private lastStream = 0;

  constructor(private readonly parts: RedirectsParts) {
    const { options, member, queries, clock, sessionOf } = parts;
    this.receiver = new RedirectReceiver(parts);
    this.findQuery = queries.define('client-find', (parameters) => {
      const session = sessionOf(numberAt(parameters, 0));
      const isVisible = parameters.length < 2 || session?.ownStore === textAt(parameters, 1);
      return session !== undefined && isVisible ? [[options.nodeId, member.incarnation]] : [];
    });
    this.invalidateQuery = queries.defineRemote(
      'client-invalidate',
      (frame) => [this.receiver.onFrame(frame, clock.monotonicMs())],
      { isAsked: (other, frame) => other === textAt(frame, 0) },
    );
  }

  /** Whether a target may be at another gateway. */
  get reachesOthers(): boolean {
    return this.parts.queries.hasOthers;
  }

  /** Asks all gateways, this one included. With `ownStore`, it finds only a client that is confined to that store. */
  find(id: number, ownStore?: string): Task<ClientSearch> {
    return waitFor((done) =>
      this.findQuery([Number.isSafeInteger(id) ? id : 0, ...(ownStore ? [ownStore] : [])], (rows, unanswered) =>
        done({ found: rows.map((row) => ({ gatewayId: textAt(row, 0), incarnation: numberAt(row, 1) })), unanswered }),
      ),
    );
  }

  /** Without a location, the target is at this gateway. */
  open(client: TrackingClient, id: number, location: ClientLocation | undefined): RedirectTarget {
    if (location !== undefined && location.gatewayId !== this.parts.options.nodeId)
      return this.streamTo(location).attach(client, id);
    const target = this.parts.sessionOf(id);
    return {
      send: (keys) => {
        if (target === undefined || target.isClosed) return false;
        pushInvalidation(target, keys, true);
        return true;
      },
      close: () => undefined,
    };
  }

  /** Call this after the connections have been flushed, so that a message leaves after the reply that it follows. */
  flush(): void {
    for (const stream of this.streams.values()) stream.flush();
  }

  /** Call this periodically. */
  sweep(nowMs: number): void {
    this.receiver.sweep(nowMs, this.parts.routing());
    for (const [name, stream] of this.streams) {
      if (stream.isIdle) this.streams.delete(name);
      else stream.sweep(nowMs);
    }
  }

  private streamTo({ gatewayId: receiverId, incarnation: receiverIncarnation }: ClientLocation): RedirectStream {
    const name = `${receiverId} ${receiverIncarnation}`;
    const known = this.streams.get(name);
    // The receiver forgets a stream without targets.
    if (known !== undefined && !known.isIdle) return known;
    const { options, member, turn, routing } = this.parts;
    const sender = { senderId: options.nodeId, senderIncarnation: member.incarnation };
    const stream = new RedirectStream({
      header: { receiverId, receiverIncarnation, ...sender, stream: ++this.lastStream },
      turn,
      send: (frame, onReply) => this.invalidateQuery(frame, (rows) => onReply(rows.at(0))),
      isReachable: () =>
        routing()?.nodes.some((node) => node.nodeId === receiverId && isReachable(node.status)) === true,
    });
    this.streams.set(name, stream);
    return stream;
  }
}

/**
 * Retries operations whose messages the bus has lost, which happens when a NATS server fails.
 *
 * | lost message | evidence | retried |
 * |---|---|---|
 * | A frame of operations | The node reports a gap in the link's sequences | Every operation in it |
 * | A frame of replies | A gap in their numbers | Reads without a ticket, before later reads can overtake them |
 * | Possibly a reply | This gateway or the node has reconnected | Whatever the retry policy allows |
 *
 * Other operations wait for their timeout.
 */
import type { RoutingTable } from '#libs/control/cluster';
import type { MissedFrames } from '#libs/protocol/wire';
import type { InFlightRecords } from '../in-flight/in-flight-records.js';
import type { NodeLinks } from '../in-flight/node-links.js';
import type { InFlightFrame, NodeLink } from '../in-flight/node-link.js';
import type { ReplicaReads } from '../replica-reads/replica-reads.js';
import type { OperationRepeats } from './operation-repeats.js';

/** How long after a reconnect replies may still be in transit. */
const SETTLE_MS = 250;

export interface RetryingRouter {
  readonly routing: RoutingTable | undefined;
  readonly links: NodeLinks;
  readonly records: InFlightRecords;
  readonly reads: ReplicaReads;
  readonly repeats: OperationRepeats;
  forEachIn(frame: InFlightFrame, visit: (entry: number) => void): void;
  /** Queues a sent operation to be sent again. */
  reject(entry: number, nowMs: number): void;
  /** Queues an operation whose outcome is unknown to be sent again, if that is safe. Returns whether it is. */
  repeat(entry: number, cause: 'lost-reply', nowMs: number): boolean;
}

interface Doubt {
  /** The frames that were unanswered at the reconnect. */
  readonly frames: readonly InFlightFrame[];
  readonly dueMs: number;
}

export class LostMessages {
  private readonly doubts = new Map<NodeLink, Doubt>();

  constructor(private readonly router: RetryingRouter) {}

  onReconnect(nowMs: number): void {
    for (const link of this.router.links.all()) this.doubt(link, nowMs);
  }

  onMissed(link: NodeLink, { node, link: incarnation, after, before }: MissedFrames, nowMs: number): void {
    const { routing } = this.router;
    // A superseded process with the same node id cannot know what its successor has executed.
    if (incarnation !== link.incarnation || routing?.nodes[routing.nodeIndexOf(link.nodeId)]?.incarnation !== node)
      return;
    if (after === before) return this.doubt(link, nowMs);
    for (const frame of link.frames.toArray()) {
      const isMissed = ((frame.sequence - after) | 0) > 0 && ((before - frame.sequence) | 0) > 0;
      // If replies have overtaken this notice, the router has not recorded which operations they put out of order.
      if (!isMissed || frame.sequence < link.answered) continue;
      frame.isLost = true;
      this.router.forEachIn(frame, (entry) => this.router.reject(entry, nowMs));
    }
  }

  /** Call this before the replies that follow the gap are read. */
  onLostReplies(link: NodeLink, nowMs: number): void {
    const { records, repeats } = this.router;
    for (const frame of link.frames.toArray()) {
      if (frame.remaining === 0) continue;
      for (const entry of records.entriesIn(frame)) if (repeats.holdsWrites(entry)) this.retry(entry, nowMs);
    }
  }

  sweep(nowMs: number): void {
    for (const [link, { frames, dueMs }] of this.doubts) {
      if (nowMs < dueMs) continue;
      this.doubts.delete(link);
      // The first probe is lost if the node was reconnecting too.
      this.probe(link);
      for (const frame of frames) if (frame.remaining > 0) this.retryUnanswered(frame, nowMs);
    }
  }

  private doubt(link: NodeLink, nowMs: number): void {
    if (link.frames.size === 0) return;
    this.doubts.set(link, { frames: link.frames.toArray(), dueMs: nowMs + SETTLE_MS });
    this.probe(link);
  }

  /** The node notices a gap only when a later frame arrives. */
  private probe(link: NodeLink): void {
    if (link.frames.size > 0) link.sendEmpty();
  }

  private retryUnanswered(frame: InFlightFrame, nowMs: number): void {
    frame.isLost = true;
    // A run is not dissolved: it has no ticket, and a client that awaits one reply has no run of several calls.
    for (const entry of this.router.records.entriesIn(frame)) this.retry(entry, nowMs);
  }

  private retry(entry: number, nowMs: number): void {
    if (!this.router.reads.retryAtPrimary(entry)) this.router.repeat(entry, 'lost-reply', nowMs);
  }
}

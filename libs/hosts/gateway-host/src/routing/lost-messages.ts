/**
 * Retries operations whose messages the bus has lost, which happens when a NATS server fails.
 *
 * | lost message | evidence | retried |
 * |---|---|---|
 * | A frame of operations | The node reports a gap in the link's sequences | Every operation in it |
 * | Possibly a reply | This gateway or the node has reconnected | Operations with a ticket, and a read that is its client's only command in flight |
 *
 * Other operations time out: a write may have been executed, and a repeated read could see its client's later commands.
 */
import { isUsed, type RoutingTable } from '#libs/control/cluster';
import type { MissedFrames } from '#libs/protocol/wire';
import { type InFlightOperations, READ_PLACES } from '../in-flight/in-flight-operations.js';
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
  readonly operations: InFlightOperations;
  readonly records: InFlightRecords;
  readonly reads: ReplicaReads;
  readonly repeats: OperationRepeats;
  forEachIn(frame: InFlightFrame, visit: (slot: number) => void): void;
  /** Queues a sent operation to be sent again. */
  reject(slot: number, nowMs: number): void;
  /** Queues an operation whose outcome is unknown to be sent again, if that is safe. Returns whether it is. */
  repeat(slot: number, nowMs: number): boolean;
}

interface Doubt {
  /** The frames that were unanswered at the reconnect. */
  readonly frames: readonly InFlightFrame[];
  readonly dueMs: number;
}

export class LostMessages {
  private readonly doubts = new Map<NodeLink, Doubt>();

  constructor(
    private readonly router: RetryingRouter,
    private readonly isRead: (commandId: number) => boolean,
  ) {}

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
      this.router.forEachIn(frame, (slot) => this.router.reject(slot, nowMs));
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
    if (link.frames.size > 0 && isUsed('missedFrames', this.router.routing?.table.featureLevel ?? 0)) link.sendEmpty();
  }

  private retryUnanswered(frame: InFlightFrame, nowMs: number): void {
    const { operations, records, reads } = this.router;
    frame.isLost = true;
    for (const slot of records.slotsIn(frame)) {
      if (reads.retryAtPrimary(slot)) continue;
      if (this.router.repeats.ticketOf(slot) !== undefined && this.router.repeat(slot, nowMs)) continue;
      // A client that awaits one reply has no run of several calls.
      if (!this.isRead(operations.commandIds[slot]) || operations.sinks[slot]?.awaitsOneReply !== true) continue;
      // Operations of other clients may overtake this read.
      operations.readPlaces[slot] = READ_PLACES.returned;
      this.router.reject(slot, nowMs);
    }
  }
}

/**
 * Names the kept replies of this gateway's transactions. A connection's transactions in flight on one partition share a lane,
 * and each has a slot in it. Lanes and slots are reused, so the number of kept replies depends on concurrency, not on throughput.
 */
import { BOUNDS, emptyList, errorText } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import { drawIncarnation } from '#libs/hosts/cluster-member';
import { markTicket, type Ticket, type TicketMode } from '#libs/protocol/wire';
import type { RepeatableWrite } from '../sessions/reply-sink.js';

/** The error of a repeated transaction that has failed. Its first execution may have taken effect. */
export const UNKNOWN_OUTCOME = errorText('TIMEOUT');

interface Lane {
  readonly id: number;
  readonly freeSlots: number[];
  slotCount: number;
}

interface PartitionLanes {
  readonly byOwner: Map<object, Lane>;
  readonly free: Lane[];
}

export class ReplyTicket implements Ticket, RepeatableWrite {
  mode: TicketMode = 'first';

  constructor(
    readonly lane: number,
    readonly slot: number,
    readonly number: number,
    private readonly issuedAtMs: number,
  ) {}

  get isRepeated(): boolean {
    return this.mode !== 'first';
  }

  isExpired(nowMs: number): boolean {
    return nowMs >= this.issuedAtMs + BOUNDS.maxPopRecoveryMs;
  }

  repeat(record: Uint8Array, mayRun: boolean): void {
    this.mode = mayRun && this.mode !== 'lookup' ? 'repeat' : 'lookup';
    markTicket(record, this.mode);
  }
}

export class ReplyTickets {
  private readonly partitions: (PartitionLanes | undefined)[] = [];
  private laneCount = 0;
  private lastNumber = 0;

  constructor(private readonly rng: Rng) {}

  /** Returns undefined at the limit on lanes. The transaction is then not repeated. */
  take(owner: object, partition: number, nowMs: number): ReplyTicket | undefined {
    const { byOwner, free } = (this.partitions[partition] ??= { byOwner: new Map<object, Lane>(), free: [] });
    const lane = byOwner.get(owner) ?? free.pop() ?? this.newLane();
    if (lane === undefined) return undefined;
    byOwner.set(owner, lane);
    return new ReplyTicket(lane.id, lane.freeSlots.pop() ?? lane.slotCount++, ++this.lastNumber, nowMs);
  }

  release(owner: object, partition: number, { slot }: ReplyTicket): void {
    const { byOwner, free } = this.partitions[partition] as PartitionLanes;
    const lane = byOwner.get(owner) as Lane;
    if (lane.freeSlots.push(slot) < lane.slotCount) return;
    emptyList(lane.freeSlots);
    lane.slotCount = 0;
    byOwner.delete(owner);
    free.push(lane);
  }

  private newLane(): Lane | undefined {
    if (this.laneCount >= BOUNDS.maxReplyLanes) return undefined;
    this.laneCount++;
    return { id: drawIncarnation(this.rng), freeSlots: [], slotCount: 0 };
  }
}

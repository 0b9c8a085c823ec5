/**
 * Names the kept replies of this gateway's operations. A connection's operations in flight on one partition share a lane,
 * and each has a slot in it. Lanes and slots are reused, so the number of kept replies depends on concurrency, not on throughput.
 */
import { BOUNDS, emptyList, errorText } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import { drawIncarnation } from '#libs/hosts/cluster-member';
import { markTicket, OPERATION_FLAGS, OperationsReader, type Ticket, type TicketMode } from '#libs/protocol/wire';
import type { HeldTicket } from '../sessions/reply-sink.js';

/** The error of a repeated write that has failed. Its first execution may have taken effect. */
export const UNKNOWN_OUTCOME = errorText('TIMEOUT');

/** At the limit on lanes, the idle ones are dropped at most this often. */
const DROP_INTERVAL_MS = 1_000;
const BUCKETS = 4_096;
const NO_LANE = 0;

// A lane is two doubles and four integers. Every operation takes a ticket, and objects would cost it several cache misses.
const ID = 0;
const OWNER = 1;
const PARTITION = 4;
/** The next lane in the same bucket or free list. */
const NEXT = 5;
const USED_SLOTS = 6;
/** The number of slots that have been used since the lane was idle. */
const SLOT_COUNT = 7;
const LANE_INTEGERS = 8;

/** A lane's longer list of free slots is dropped when the lane becomes idle. */
const MAX_KEPT_SLOTS = 32;

/** A slot in a lane, which is taken until it is passed to {@link ReplyTickets.release}. */
class TicketPlace implements Ticket {
  mode: TicketMode = 'first';
  number = 0;
  opensLane = false;
  slot = 0;
  /** The offset of the lane's fields. It is never 0. */
  laneAt = NO_LANE;

  constructor(protected readonly tickets: ReplyTickets) {}

  get lane(): number {
    return this.tickets.idOf(this.laneAt);
  }
}

/** Valid until it is released. */
class ReplyTicket extends TicketPlace implements HeldTicket {
  /** In whole seconds, which V8 does not box. */
  issuedAt = 0;

  get isRepeated(): boolean {
    return this.mode !== 'first';
  }

  isExpired(nowMs: number): boolean {
    return nowMs >= 1_000 * this.issuedAt + BOUNDS.maxPopRecoveryMs;
  }

  repeat(record: Uint8Array, mayRun: boolean): void {
    this.mode = mayRun && this.mode !== 'lookup' ? 'repeat' : 'lookup';
    const reader = new OperationsReader();
    reader.openRecord(record, 0);
    markTicket(record, this.mode, reader.flags & OPERATION_FLAGS.ticketed ? reader.ticketOffset : undefined);
  }

  release(): void {
    this.tickets.release(this.laneAt, this.slot);
    this.tickets.spares.push(this);
  }
}

export class ReplyTickets {
  private integers = new Int32Array(64 * LANE_INTEGERS);
  private doubles = new Float64Array(this.integers.buffer);
  private end = LANE_INTEGERS;
  /** The lanes in use, by owner and partition. */
  private readonly buckets = new Int32Array(BUCKETS);
  /** The first idle lane of each partition. */
  private readonly idle = new Int32Array(0x1_0000);
  private readonly dropped: number[] = [];
  /** By lane, the slots that are free while it stays in use. */
  private readonly freeSlots: (number[] | undefined)[] = [undefined];
  readonly spares: ReplyTicket[] = [];
  private readonly claimed = new TicketPlace(this);
  /** Ids count up from a random number. */
  private lastId = 0;
  private dropAtMs = 0;

  constructor(private readonly rng: Rng) {}

  /** `number` is the operation's ordinal. Returns undefined at the limit on lanes. The operation is then not repeated. */
  take(owner: number, partition: number, number: number, nowMs: number): HeldTicket | undefined {
    const place = this.claim(owner, partition, number, nowMs);
    return place && this.hold(place.laneAt, place.slot, place.opensLane, number, nowMs);
  }

  /** Like {@link take}, for a caller that stores the place itself. The result is valid until the next call. */
  claim(owner: number, partition: number, number: number, nowMs: number): TicketPlace | undefined {
    const at = this.find(owner, partition) || this.open(owner, partition, nowMs);
    if (at === NO_LANE) return undefined;
    const { integers, claimed } = this;
    const used = integers[at + USED_SLOTS]++;
    const hasFree = used < integers[at + SLOT_COUNT];
    claimed.slot = hasFree ? (this.freeSlots[at / LANE_INTEGERS]?.pop() as number) : integers[at + SLOT_COUNT]++;
    claimed.laneAt = at;
    claimed.opensLane = used === 0;
    claimed.number = number;
    return claimed;
  }

  /** Returns a ticket that owns a claimed place. */
  hold(laneAt: number, slot: number, opensLane: boolean, number: number, issuedMs: number): HeldTicket {
    const ticket = this.spares.pop() ?? new ReplyTicket(this);
    ticket.laneAt = laneAt;
    ticket.slot = slot;
    ticket.opensLane = opensLane;
    ticket.mode = 'first';
    ticket.number = number;
    ticket.issuedAt = (issuedMs / 1_000) | 0;
    return ticket;
  }

  idOf(at: number): number {
    return this.doubles[(at >> 1) + ID];
  }

  release(at: number, slot: number): void {
    const { integers, freeSlots } = this;
    const lane = at / LANE_INTEGERS;
    if (--integers[at + USED_SLOTS] > 0) return void (freeSlots[lane] ??= []).push(slot);
    if (integers[at + SLOT_COUNT] > MAX_KEPT_SLOTS) freeSlots[lane] = undefined;
    else if (integers[at + SLOT_COUNT] > 1) emptyList(freeSlots[lane] as number[]);
    integers[at + SLOT_COUNT] = 0;
    this.close(at);
  }

  private find(owner: number, partition: number): number {
    const { integers, doubles } = this;
    let at = this.buckets[bucketOf(owner, partition)];
    while (at !== NO_LANE && (doubles[(at >> 1) + OWNER] !== owner || integers[at + PARTITION] !== partition))
      at = integers[at + NEXT];
    return at;
  }

  private open(owner: number, partition: number, nowMs: number): number {
    const at = this.idle[partition] || this.add(partition, nowMs);
    if (at === NO_LANE) return at;
    const bucket = bucketOf(owner, partition);
    this.idle[partition] = this.integers[at + NEXT];
    this.doubles[(at >> 1) + OWNER] = owner;
    this.integers[at + NEXT] = this.buckets[bucket];
    return (this.buckets[bucket] = at);
  }

  private close(at: number): void {
    const { integers, buckets, idle } = this;
    const partition = integers[at + PARTITION];
    const bucket = bucketOf(this.doubles[(at >> 1) + OWNER], partition);
    let before = buckets[bucket];
    if (before === at) buckets[bucket] = integers[at + NEXT];
    else {
      while (integers[before + NEXT] !== at) before = integers[before + NEXT];
      integers[before + NEXT] = integers[at + NEXT];
    }
    integers[at + NEXT] = idle[partition];
    idle[partition] = at;
  }

  private add(partition: number, nowMs: number): number {
    const isFull = this.freeSlots.length > BOUNDS.maxReplyLanes;
    if (isFull && this.dropped.length === 0 && nowMs >= this.dropAtMs) this.dropIdle(nowMs);
    const at = isFull ? (this.dropped.pop() ?? NO_LANE) : this.append();
    if (at === NO_LANE) return at;
    this.lastId ||= Math.floor(drawIncarnation(this.rng) / 2);
    this.doubles[(at >> 1) + ID] = ++this.lastId;
    this.integers[at + PARTITION] = partition;
    this.integers[at + NEXT] = NO_LANE;
    return at;
  }

  private append(): number {
    const { integers, end } = this;
    if (end === integers.length) {
      this.integers = new Int32Array(2 * end);
      this.integers.set(integers);
      this.doubles = new Float64Array(this.integers.buffer);
    }
    this.freeSlots.push(undefined);
    this.end += LANE_INTEGERS;
    return end;
  }

  private dropIdle(nowMs: number): void {
    this.dropAtMs = nowMs + DROP_INTERVAL_MS;
    for (const first of this.idle)
      for (let at = first; at !== NO_LANE; at = this.integers[at + NEXT]) this.dropped.push(at);
    this.idle.fill(NO_LANE);
  }
}

function bucketOf(owner: number, partition: number): number {
  return (Math.imul(owner, 0x9e37_79b1) + partition) & (BUCKETS - 1);
}

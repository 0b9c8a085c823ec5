/**
 * Names the kept replies of this gateway's operations. A connection's operations in flight on one partition share a lane,
 * and each has a slot in it. Lanes and slots are reused, so the number of kept replies depends on concurrency, not on throughput.
 */
import { BOUNDS, errorText } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import { drawIncarnation } from '#libs/hosts/cluster-member';
import { markTicket, OPERATION_FLAGS, OperationsReader, type TicketMode } from '#libs/protocol/wire';
import type { HeldTicket } from '../sessions/reply-sink.js';

/** The error of a repeated write that has failed. Its first execution may have taken effect. */
export const UNKNOWN_OUTCOME = errorText('TIMEOUT');

/** A partition's first lanes are searched one by one, which is faster than adding their owners to a map and removing them. */
const SEARCHED_LANES = 16;

/** An idle lane with more tickets drops them. */
const MAX_IDLE_TICKETS = 64;
/** At the limit on lanes, those of idle partitions are dropped at most this often. */
const DROP_INTERVAL_MS = 1_000;

class Lane {
  /** By slot. The first `slotCount` have been used since the lane was idle. */
  private readonly tickets: ReplyTicket[] = [];
  private free: ReplyTicket | undefined = undefined;
  private slotCount = 0;
  private usedSlots = 0;

  constructor(
    readonly id: number,
    readonly index: number,
    private readonly lanes: PartitionLanes,
  ) {}

  take(number: number, nowMs: number): ReplyTicket {
    let ticket = this.free;
    if (ticket !== undefined) this.free = ticket.nextFree;
    else {
      const slot = this.slotCount++;
      if (slot === this.tickets.length) this.tickets.push(new ReplyTicket(this, this.id, slot));
      ticket = this.tickets[slot];
    }
    ticket.opensLane = this.usedSlots++ === 0;
    ticket.mode = 'first';
    ticket.number = number;
    ticket.issuedAtMs = nowMs;
    return ticket;
  }

  release(ticket: ReplyTicket): void {
    if (--this.usedSlots > 0) {
      ticket.nextFree = this.free;
      this.free = ticket;
      return;
    }
    if (this.slotCount > MAX_IDLE_TICKETS) this.tickets.length = 0;
    this.free = undefined;
    this.slotCount = 0;
    this.lanes.release(this);
  }
}

class PartitionLanes {
  private readonly lanes: Lane[] = [];
  /** By the index of the lane. */
  private readonly owners: (object | undefined)[] = [];
  /** The lanes in use beyond the searched ones. */
  private readonly byOwner = new Map<object, Lane>();
  private readonly free: Lane[] = [];

  /** The number of lanes if none is in use, or else 0. */
  get idleCount(): number {
    return this.free.length === this.lanes.length ? this.lanes.length : 0;
  }

  find(owner: object): Lane | undefined {
    const { owners } = this;
    const count = Math.min(owners.length, SEARCHED_LANES);
    for (let i = 0; i < count; i++) if (owners[i] === owner) return this.lanes[i];
    return owners.length > count ? this.byOwner.get(owner) : undefined;
  }

  takeFree(owner: object): Lane | undefined {
    const lane = this.free.pop();
    return lane && this.assign(lane, owner);
  }

  add(id: number, owner: object): Lane {
    const lane = new Lane(id, this.lanes.length, this);
    this.lanes.push(lane);
    return this.assign(lane, owner);
  }

  release(lane: Lane): void {
    if (lane.index >= SEARCHED_LANES) this.byOwner.delete(this.owners[lane.index] as object);
    this.owners[lane.index] = undefined;
    this.free.push(lane);
  }

  private assign(lane: Lane, owner: object): Lane {
    this.owners[lane.index] = owner;
    if (lane.index >= SEARCHED_LANES) this.byOwner.set(owner, lane);
    return lane;
  }
}

/** Valid until it is released. */
class ReplyTicket implements HeldTicket {
  mode: TicketMode = 'first';
  number = 0;
  opensLane = false;
  issuedAtMs = 0;
  nextFree: ReplyTicket | undefined = undefined;

  constructor(
    private readonly heldLane: Lane,
    readonly lane: number,
    readonly slot: number,
  ) {}

  get isRepeated(): boolean {
    return this.mode !== 'first';
  }

  isExpired(nowMs: number): boolean {
    return nowMs >= this.issuedAtMs + BOUNDS.maxPopRecoveryMs;
  }

  repeat(record: Uint8Array, mayRun: boolean): void {
    this.mode = mayRun && this.mode !== 'lookup' ? 'repeat' : 'lookup';
    const reader = new OperationsReader();
    reader.openRecord(record, 0);
    markTicket(record, this.mode, reader.flags & OPERATION_FLAGS.ticketed ? reader.ticketOffset : undefined);
  }

  release(): void {
    this.heldLane.release(this);
  }
}

export class ReplyTickets {
  private readonly partitions: (PartitionLanes | undefined)[] = [];
  private laneCount = 0;
  /** Ids count up from a random number. */
  private lastId = 0;
  private dropAtMs = 0;

  constructor(private readonly rng: Rng) {}

  /** `number` is the operation's ordinal. Returns undefined at the limit on lanes. The operation is then not repeated. */
  take(owner: object, partition: number, number: number, nowMs: number): HeldTicket | undefined {
    if (this.laneCount >= BOUNDS.maxReplyLanes && nowMs >= this.dropAtMs) this.dropIdle(nowMs);
    const lanes = (this.partitions[partition] ??= new PartitionLanes());
    return (lanes.find(owner) ?? lanes.takeFree(owner) ?? this.addLane(lanes, owner))?.take(number, nowMs);
  }

  private addLane(lanes: PartitionLanes, owner: object): Lane | undefined {
    if (this.laneCount >= BOUNDS.maxReplyLanes) return undefined;
    this.laneCount++;
    this.lastId ||= Math.floor(drawIncarnation(this.rng) / 2);
    return lanes.add(++this.lastId, owner);
  }

  private dropIdle(nowMs: number): void {
    this.dropAtMs = nowMs + DROP_INTERVAL_MS;
    this.partitions.forEach((lanes, partition) => {
      if (lanes === undefined || lanes.idleCount === 0) return;
      this.laneCount -= lanes.idleCount;
      this.partitions[partition] = undefined;
    });
  }
}

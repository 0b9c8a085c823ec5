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

/** A partition's first lanes are searched one by one, which is faster than adding their owners to a map and removing them. */
const SEARCHED_LANES = 16;

class Lane {
  private readonly freeSlots: number[] = [];
  private slotCount = 0;
  private usedSlots = 0;

  constructor(
    readonly id: number,
    readonly index: number,
    private readonly lanes: PartitionLanes,
  ) {}

  takeSlot(): number {
    return this.usedSlots++ === this.slotCount ? this.slotCount++ : (this.freeSlots.pop() as number);
  }

  releaseSlot(slot: number): void {
    if (--this.usedSlots > 0) return void this.freeSlots.push(slot);
    if (this.slotCount > 1) emptyList(this.freeSlots);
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

export class ReplyTicket implements Ticket, RepeatableWrite {
  mode: TicketMode = 'first';

  constructor(
    private readonly heldLane: Lane,
    readonly slot: number,
    readonly number: number,
    private readonly issuedAtMs: number,
  ) {}

  get lane(): number {
    return this.heldLane.id;
  }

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

  /** Call this once, when the transaction has ended. */
  release(): void {
    this.heldLane.releaseSlot(this.slot);
  }
}

export class ReplyTickets {
  private readonly partitions: (PartitionLanes | undefined)[] = [];
  private laneCount = 0;
  private lastNumber = 0;

  constructor(private readonly rng: Rng) {}

  /** Returns undefined at the limit on lanes. The transaction is then not repeated. */
  take(owner: object, partition: number, nowMs: number): ReplyTicket | undefined {
    const lanes = (this.partitions[partition] ??= new PartitionLanes());
    const lane = lanes.find(owner) ?? lanes.takeFree(owner) ?? this.addLane(lanes, owner);
    return lane && new ReplyTicket(lane, lane.takeSlot(), ++this.lastNumber, nowMs);
  }

  private addLane(lanes: PartitionLanes, owner: object): Lane | undefined {
    if (this.laneCount >= BOUNDS.maxReplyLanes) return undefined;
    this.laneCount++;
    return lanes.add(drawIncarnation(this.rng), owner);
  }
}

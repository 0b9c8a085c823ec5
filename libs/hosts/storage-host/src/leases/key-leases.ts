/**
 * The keys of this primary whose replies gateways may have kept. Nothing may change such a key until its lease is revoked. See
 * docs/internals/hot-reads.md.
 *
 * A grant marks four cells with its gateway's bit: those of the key, the store, the partition and the node. Revoking any of
 * them ends it. A cell keeps its marks until its revocation has taken effect, and gets no new one meanwhile.
 */
import { KeyHasher } from '#libs/data/engine';
import type { Clock, Rng } from '#libs/foundation/ports';
import { KEY_CELLS, LEASE_CELLS, type LeaseReport, NODE_CELL, partitionCell, storeCell } from '#libs/protocol/wire';
import { LeaseHolder } from './lease-holder.js';

/** The longest lease. It is shorter than what a busy primary has left of its own, so that new partitions fit into it. */
export const GATEWAY_LEASE_MS = 400;
/** A cell gets no lease for this long after its revocation, so that a change of many keys gets all of them. */
const COOLING_MS = 100;
/** A gateway that has not renewed for this long is forgotten, and loses its entries at its next renewal. */
const FORGET_MS = 60_000;
/** Further gateways get no lease. */
const MAX_HOLDERS = 1024;
const MARKS = [1, 2, 4, 8, 16, 32, 64, 128];
/** The key of the holder that stands for the gateways of an earlier primary. No link has this incarnation. */
const PREDECESSOR = -1;

/** Returned in place of a cell if nothing has to be awaited. */
export const NO_CELL = -1;

interface Revocation {
  /** The number of holders for which it has not taken effect. */
  holders: number;
  readonly callbacks: (() => void)[];
}

export class KeyLeases {
  /** Returns until when no other node can become the partition's primary. */
  primaryUntilMs: (partition: number) => number = () => Infinity;
  /** Called with the cells whose revocations have taken effect. */
  onRevoked: (cells: readonly number[]) => void = () => undefined;
  /** True while a cluster table waits for revocations. */
  isClosed = false;
  /** The partitions in which an earlier primary's leases may not have ended. */
  readonly inherited = new Set<number>();
  /** A cell that {@link beforeChange} has found leased. A transaction that has set it must be undone, and wait. */
  contested = NO_CELL;
  /** By cell. Undefined while there is no holder. */
  private marks: Uint8Array | undefined = undefined;
  /** By the incarnation of the gateway's link. */
  private readonly holders = new Map<number, LeaseHolder>();
  private readonly partitions = new Set<number>();
  private readonly revocations = new Map<number, Revocation>();
  /** When each cell can be leased again, oldest first. */
  private readonly cooling = new Map<number, number>();
  private hasUnsent = false;
  private hasher = new KeyHasher(0);

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'>) {}

  /** Whether the cell may have a lease. */
  has(cell: number): boolean {
    return this.marks !== undefined && this.marks[cell] !== 0;
  }

  isRevoking(cell: number): boolean {
    return this.revocations.has(cell);
  }

  /** A lease covers its key in all databases, as a lock does. */
  cellOf(storeId: number, key: Uint8Array, offset: number, length: number): number {
    return this.hasher.hash(storeId, key, offset, length) & (KEY_CELLS - 1);
  }

  /** Returns the holder of a link, if it can get a lease on the key's cell now. */
  holderFor(link: number, storeId: number, partition: number, cell: number): LeaseHolder | undefined {
    const holder = this.holders.get(link);
    const nowMs = this.clock.monotonicMs();
    if (holder === undefined || this.isClosed || nowMs < holder.pausedUntilMs) return undefined;
    if (cellsOf(storeId, partition, cell).some(this.isBlocked)) return undefined;
    return this.primaryUntilMs(partition) >= Math.max(nowMs, holder.untilMs) ? holder : undefined;
  }

  /** Call this in the same turn as {@link holderFor}. */
  grant({ mark }: LeaseHolder, storeId: number, partition: number, cell: number): void {
    for (const each of cellsOf(storeId, partition, cell)) (this.marks as Uint8Array)[each] |= mark;
    this.partitions.add(partition);
  }

  /** Revokes the leases on a key. Returns the cell to wait for, or {@link NO_CELL} if the key may change now. */
  revokeKey(storeId: number, key: Uint8Array, offset: number, length: number): number {
    const { marks } = this;
    const storeMarks = marks === undefined ? 0 : marks[storeCell(storeId)];
    if (storeMarks === 0) return NO_CELL;
    const cell = this.cellOf(storeId, key, offset, length);
    return ((marks as Uint8Array)[cell] & storeMarks) === 0 || this.begin(cell) ? NO_CELL : cell;
  }

  /** Call this before any change of a key. The entries of gateways end by themselves before their keys expire. */
  beforeChange(storeId: number, partition: number, key: Uint8Array, offset: number, length: number): void {
    if (!this.has(partitionCell(partition))) return;
    const cell = this.revokeKey(storeId, key, offset, length);
    if (cell !== NO_CELL) this.contested = cell;
  }

  /** Revokes the leases of a store, a partition or the node. Returns true if none is left. */
  revoke(cell: number): boolean {
    const isRevoked = this.begin(cell);
    this.flush();
    return isRevoked;
  }

  /** As {@link revoke}. Calls back at once, or in the turn in which the last lease ends. */
  whenRevoked(cell: number, done: () => void): void {
    if (this.revoke(cell)) done();
    else this.revocations.get(cell)?.callbacks.push(done);
  }

  /** Waits out the leases that an earlier primary may have granted, if no seal has done that. */
  inherit(partitions: readonly number[]): void {
    const nowMs = this.clock.monotonicMs();
    const holder = this.holders.get(PREDECESSOR) ?? new LeaseHolder(0, 0, 0, () => undefined);
    this.holders.set(PREDECESSOR, holder);
    holder.renewedAtMs = nowMs;
    holder.untilMs = nowMs + GATEWAY_LEASE_MS;
    for (const partition of partitions) {
      const cell = partitionCell(partition);
      this.inherited.add(partition);
      holder.revoke(cell, nowMs);
      this.addHolder(cell);
      this.revocations.get(cell)?.callbacks.push(() => this.inherited.delete(partition));
    }
  }

  /** Takes a gateway's acknowledgement, and confirms its renewal. `transmit` sends a frame on the report's link. */
  onReport({ link, stream, sequence, askedAtMs }: LeaseReport, transmit: (frame: Uint8Array) => void, rng: Rng): void {
    const nowMs = this.clock.monotonicMs();
    const holder = this.holders.get(link) ?? (askedAtMs === undefined ? undefined : this.add(link, transmit, rng));
    if (holder === undefined) return;
    holder.acknowledge(stream, sequence);
    if (askedAtMs !== undefined) holder.confirm(askedAtMs, nowMs, this.longestLease(nowMs));
    this.settle(holder.takeRevoked(nowMs), nowMs);
  }

  /** Sends the revocations of the turn. */
  flush(): void {
    if (!this.hasUnsent) return;
    this.hasUnsent = false;
    for (const holder of this.holders.values()) holder.flush();
  }

  /** Ends the revocations of gateways that have not answered. Call this about every 50 ms. */
  tick(nowMs: number): void {
    if (this.holders.size === 0) return;
    for (const [cell, untilMs] of this.cooling) {
      if (untilMs > nowMs) break;
      this.cooling.delete(cell);
    }
    for (const [link, holder] of this.holders) {
      this.settle(holder.takeRevoked(nowMs), nowMs);
      if (nowMs - holder.renewedAtMs > (link === PREDECESSOR ? GATEWAY_LEASE_MS : FORGET_MS)) this.holders.delete(link);
    }
    if (this.holders.size === 0) this.marks = undefined;
    this.flush();
  }

  private readonly isBlocked = (cell: number): boolean => this.revocations.has(cell) || this.cooling.has(cell);

  private add(link: number, transmit: (frame: Uint8Array) => void, rng: Rng): LeaseHolder | undefined {
    const { holders } = this;
    if (holders.size >= MAX_HOLDERS) return undefined;
    if (this.marks === undefined) {
      this.marks = new Uint8Array(LEASE_CELLS);
      this.hasher = new KeyHasher(rng.nextU32());
    }
    const users = MARKS.map((mark) => [...holders.values()].filter((each) => each.mark === mark).length);
    const holder = new LeaseHolder(MARKS[users.indexOf(Math.min(...users))], link, rng.nextU32(), transmit);
    holders.set(link, holder);
    return holder;
  }

  /** Returns the latest end of a lease that begins now. A partition whose own lease is over is revoked instead. */
  private longestLease(nowMs: number): number {
    let untilMs = nowMs + GATEWAY_LEASE_MS;
    for (const partition of this.partitions) {
      const primaryUntilMs = this.primaryUntilMs(partition);
      if (primaryUntilMs > nowMs && this.has(partitionCell(partition))) untilMs = Math.min(untilMs, primaryUntilMs);
      else {
        this.begin(partitionCell(partition));
        this.partitions.delete(partition);
      }
    }
    return untilMs;
  }

  /** Begins a cell's revocation, unless that is in progress. Returns true if no gateway can use the cell any more. */
  private begin(cell: number): boolean {
    if (this.revocations.has(cell)) return false;
    const marks = this.marks?.[cell] ?? 0;
    if (marks === 0) return true;
    const nowMs = this.clock.monotonicMs();
    for (const holder of this.holders.values())
      if ((holder.mark & marks) !== 0 && holder.revoke(cell, nowMs)) this.addHolder(cell);
    this.hasUnsent = true;
    if (this.revocations.has(cell)) return false;
    this.clear(cell, nowMs);
    return true;
  }

  private addHolder(cell: number): void {
    const revocation = this.revocations.get(cell);
    if (revocation === undefined) this.revocations.set(cell, { holders: 1, callbacks: [] });
    else revocation.holders++;
  }

  private clear(cell: number, nowMs: number): void {
    if (this.marks !== undefined) this.marks[cell] = 0;
    this.cooling.set(cell, nowMs + COOLING_MS);
  }

  /** Counts one holder off each of the cells. */
  private settle(cells: readonly number[], nowMs: number): void {
    const ended = cells.filter((cell) => --(this.revocations.get(cell) as Revocation).holders === 0);
    if (ended.length === 0) return;
    const callbacks = ended.flatMap((cell) => (this.revocations.get(cell) as Revocation).callbacks);
    for (const cell of ended) {
      this.revocations.delete(cell);
      this.clear(cell, nowMs);
    }
    for (const callback of callbacks) callback();
    this.onRevoked(ended);
  }
}

function cellsOf(storeId: number, partition: number, cell: number): readonly number[] {
  return [cell, storeCell(storeId), partitionCell(partition), NODE_CELL];
}

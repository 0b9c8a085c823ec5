import { NodeBudget } from '#libs/data/engine';
import type { Clock } from '#libs/foundation/ports';
import { MemoryWaiters, type MemoryGrant } from './memory-waiters.js';
import { Compressor } from './compressor.js';
import { DroppedStores } from '../stores/dropped-stores.js';
import type { EntryRemover } from '../stores/entry-remover.js';
import { Evictor } from './evictor.js';
import { checkLevels, type PressureLevels } from '../context/pressure-levels.js';
import { canOthersEvict, evictsEarly, largestNow, mayOvercommit, planEviction } from './eviction-plan.js';
import { DECIDED_SHARE, nodeOverdraft, PRIMARY_SHARE } from './overdraft.js';
import { REPACKING_SHARE, type StoreShards } from '../stores/store-shards.js';
import type { EvictionCause } from '../stats/store-statistics.js';

/**
 * The eviction budget of one write in one store: a constant plus an amount per byte. It suffices even if only the
 * smallest entries, of 16 bytes, are evicted.
 */
const MIN_WRITE_WORK = 1_024;
const BYTES_PER_WORK = 16;
/** The time for which a store may compress in place of one eviction. */
const MICROS_PER_WORK = 3;
/** A write frees a multiple of what it needs plus a constant, so that usage above a limit shrinks. */
const FREED_PER_BYTE = 2;
const DEBT_STEP_BYTES = 2 * 1024;
/**
 * The eviction budget after a frame. It grows from the first number at the eviction level to the second at the
 * backpressure level. That keeps single writes fast and still keeps up with many writes. The third number applies to a
 * store above its target, whose writes evict for themselves while slices do the rest.
 */
const MIN_TURN_EVICTIONS = 8;
const TURN_EVICTIONS = 512;
const DEBT_TURN_EVICTIONS = 32;
/** The eviction budget per store and slice, and between two clock readings. */
const SLICE_EVICTIONS = 1_024;
const STEP_EVICTIONS = 32;
/** The work, in log pages, that a slice spends on freeing one store's released collections: about 1 MiB of nodes. */
const SLICE_RELEASED_PAGES = 16;
/** Log pages cleaned per store and sweep, from the cleaning level on. */
const SWEEP_PAGES = 4;
/** The least gain for which a page is cleaned in order to keep replayed entries. */
const REPACKING_GAIN_BYTES = 128;
/** The memory that index, pages and segments need in a store with one entry: a share plus a constant. */
const OVERHEAD_SHARE = 1 / 256;
const OVERHEAD_BYTES = 16 * 1024;
/** Sweeps after a replicated record was refused until transfers are retried, and until the shortage counts as over. */
const SWEEPS_UNTIL_RETRY = 200;
const SWEEPS_UNTIL_RECOVERED = 800;

/**
 * Divides a node's memory among its stores ({@link NodeBudget}) and enforces the shares by compression (compressor.ts)
 * and then by eviction. Background eviction runs in bounded steps, after frames and in time slices. A write that finds too little free memory evicts for
 * itself. A node evicts only in partitions that it serves, with one event per entry.
 *
 * Invariant: the sum of max(limit, used) over all stores is at most the node's limit. If it is already higher, it does
 * not grow. An engine stores nothing beyond its limit. The only exception is the bounded overdraft (overdraft.ts).
 *
 * A store's own limit bounds only the writes that this node accepts as a primary. Replicated records may overcommit it
 * ({@link overcommit}), up to what their primaries may hold together and never beyond the node's limit. If they leave
 * this node nothing to evict, its own writes overcommit it too (eviction-plan.ts).
 *
 * While a store is below its target, its writes evict from the stores that are above theirs, largest excess first. The
 * freed memory passes to the writing store at once. Beyond its target, a store evicts its own entries. A store above
 * its target, for example after a limit was lowered, accepts writes as long as it evicts more than it adds. A write is
 * refused if no store can evict for it, or if it is larger than its store's share of the node.
 */
export class NodeMemory {
  readonly budget: NodeBudget;
  /** The writes that wait for background eviction. */
  readonly awaited = new MemoryWaiters(this);
  /** The number of replicated records that were refused for lack of memory. */
  refusedRecords = 0;
  private sweepsSinceRefusal = Infinity;
  private readonly stores = new Set<StoreShards>();
  /** Stores that exceeded their target and are still above the eviction level. */
  private readonly shrinking = new Set<StoreShards>();
  /** The least content that a cache has had since the replay, until it is written to below its eviction level. See {@link keepReplayed}. */
  private readonly replayedBytes = new WeakMap<StoreShards, number>();
  private readonly dropped = new DroppedStores();
  /** Rotates the store with which a slice begins. */
  private turn = 0;
  private readonly evictor: Evictor;
  private readonly compressor: Compressor;

  constructor(
    memoryBytes: number,
    private levels: PressureLevels,
    remover: EntryRemover,
    clock: Pick<Clock, 'monotonicMs' | 'idleMs'>,
  ) {
    checkLevels(levels);
    this.evictor = new Evictor(remover);
    this.compressor = new Compressor(remover, clock);
    this.budget = new NodeBudget(memoryBytes);
  }

  /** See {@link Evictor.work}. */
  get work(): number {
    return this.evictor.work;
  }

  get limitBytes(): number {
    return this.budget.limitBytes;
  }

  get usedBytes(): number {
    let sum = 0;
    for (const { engine } of this.stores) sum += engine.usedBytes;
    return sum;
  }

  /** Whether other nodes should postpone transfers to this node, because it recently refused a replicated record. */
  get isPressed(): boolean {
    return this.sweepsSinceRefusal < SWEEPS_UNTIL_RETRY;
  }

  /** Whether replicas on this node may be incomplete for lack of memory. */
  get lacksReplicas(): boolean {
    return this.sweepsSinceRefusal < SWEEPS_UNTIL_RECOVERED;
  }

  /** Ends {@link isPressed} and {@link lacksReplicas}. */
  forgetRefusals(): void {
    this.refusedRecords = 0;
    this.sweepsSinceRefusal = Infinity;
  }

  /** The memory allocated from the process, of which {@link usedBytes} are in use. */
  get takenBytes(): number {
    let sum = 0;
    for (const { engine } of this.stores) sum += engine.stats().segmentBytes;
    return sum;
  }

  /** Applies new settings to writes at once. Usage above the new limit is evicted gradually. */
  configure(memoryBytes: number, levels: PressureLevels): void {
    checkLevels(levels);
    this.levels = levels;
    this.budget.setLimit(memoryBytes);
    this.balance();
  }

  add(store: StoreShards): void {
    this.stores.add(store);
    this.budget.add(store.share);
  }

  /** Frees the store's share for other stores at once. The following slices release its memory. */
  remove(store: StoreShards): void {
    this.dropped.add(store);
    this.stores.delete(store);
    this.shrinking.delete(store);
    this.budget.remove(store.share);
  }

  /** Recomputes the limits of all stores. `asking` is a store that needs `bytes` more. */
  balance(asking?: StoreShards, bytes = 0): void {
    for (const store of this.stores) {
      const { share, engine, marks } = store;
      share.usedBytes = engine.usedBytes;
      const neededBytes = store === asking ? Math.max(marks.reservedBytes, bytes) : marks.reservedBytes;
      share.askedBytes = neededBytes === 0 ? 0 : this.asked(share.usedBytes, neededBytes);
      if (store.keepsAllInMemory) share.canShrink = false;
    }
    this.budget.balance();
    for (const store of this.stores) this.limit(store, store.share.limitBytes);
  }

  /** Returns by how much a store that does not evict can still grow, or Infinity for any other store. */
  roomOf(store: StoreShards): number {
    if (!store.keepsAllInMemory) return Infinity;
    let nodeBytes = this.budget.limitBytes;
    for (const other of this.stores) if (other !== store && other.keepsAllInMemory) nodeBytes -= other.engine.usedBytes;
    const mostBytes = Math.min(this.budget.mostOf(store.share), nodeBytes) * (1 - REPACKING_SHARE);
    return Math.max(0, Math.floor(mostBytes - store.heldBytes));
  }

  /** Call this after a frame that used `store`. If it is under pressure, all stores run a bounded eviction step. */
  relieve(store: StoreShards, nowMs: number): void {
    if (store.engine.usedBytes < store.marks.relieveBytes) return;
    this.balance();
    for (const each of this.stores) this.shrink(each, turnEvictions(each), nowMs);
  }

  /** Recomputes the limits and cleans some log pages. Call {@link shrinkSlice} afterwards. */
  sweep(): void {
    for (const { share } of this.stores) share.canShrink = true;
    this.balance();
    this.sweepsSinceRefusal++;
    for (const store of this.stores) {
      const { engine, marks, share } = store;
      const isRepacked = engine.usedBytes <= marks.evictBytes && engine.contentBytes !== this.replayedBytes.get(store);
      if (isRepacked) this.replayedBytes.delete(store);
      // Entries may be packed less densely after a restart, and cleaning is the only way for a store without eviction
      // to shrink.
      const minGainBytes = engine.usedBytes > share.targetBytes ? 1 : undefined;
      if (engine.usedBytes >= marks.cleanBytes) engine.reclaim(SWEEP_PAGES, minGainBytes);
    }
  }

  /**
   * Evicts a bounded number of entries, until `isOver`, and releases free memory. Returns true if work remains. Do not
   * call it during an operation.
   */
  shrinkSlice(nowMs: number, isOver: () => boolean): boolean {
    this.balance();
    const stores = [...this.stores];
    for (const store of stores) {
      const { share, marks, engine } = store;
      const goalBytes = marks.reservedBytes > 0 ? marks.evictBytes : share.targetBytes;
      if (share.canShrink && engine.usedBytes > goalBytes) this.shrinking.add(store);
    }
    this.turn++;
    for (let i = 0; i < stores.length && (i === 0 || !isOver()); i++) {
      this.shrinkStore(stores[(this.turn + i) % stores.length], nowMs, isOver);
    }
    const isCompressing = repeatSteps(stores, (store) => this.compressor.work(store, nowMs), isOver);
    // Unused memory returns to the process. Otherwise memory that passes from one store to another would be allocated twice.
    const hasFree = freeReleased(stores) || repeatSteps(stores, ({ engine }) => engine.compact(), isOver);
    return this.clearDropped(isOver) || hasFree || isCompressing || this.shrinking.size > 0;
  }

  /** Whether a write for which the store has no memory should wait, because compression is still freeing some. */
  awaitsCompression(store: StoreShards): boolean {
    const { share } = store;
    const others = share.targetBytes < this.budget.mostOf(share) ? [...this.stores] : [store];
    return !this.awaited.isFull && others.some((each) => this.compressor.isBusyWith(each));
  }

  /** Compresses for an entry of `bytes` that cannot wait, with work in proportion to them. */
  compressFor(store: StoreShards, bytes: number, nowMs: number): void {
    this.compressor.shrink(store, store.marks.backPressureBytes - bytes, writeWork(bytes) * MICROS_PER_WORK, nowMs);
  }

  /** Makes room for a replayed record without eviction, by the cleaning and compression that once ran in the background. */
  repack(store: StoreShards, bytes: number, nowMs: number): void {
    this.balance(store, bytes);
    for (const each of this.stores) {
      const { engine, marks, keepsAllInMemory } = each;
      // A cache may have evicted most of its log's values without compressing them.
      const goalBytes = keepsAllInMemory ? marks.cleanBytes : marks.backPressureBytes - (each === store ? bytes : 0);
      if (!keepsAllInMemory && engine.usedBytes > goalBytes) engine.reclaim(1, REPACKING_GAIN_BYTES);
      this.compressor.shrinkAccepted(each, goalBytes, writeWork(bytes) * MICROS_PER_WORK, nowMs);
    }
  }

  /** Like {@link overcommit}, but only from the node's free memory. The store's limit may have been higher when the record was written. */
  grantFree(store: StoreShards, bytes: number, nowMs: number): boolean {
    const neededBytes = bytes + OVERHEAD_BYTES;
    return this.usedBytes + neededBytes <= this.limitBytes && this.grant(store, neededBytes, nowMs);
  }

  /**
   * Call this after a replay. It packs entries less densely, which can leave a full cache above its eviction level. Within
   * its target, the cache then evicts only in proportion to what writes add.
   */
  keepReplayed(): void {
    for (const store of this.stores)
      if (store.tier === undefined && !store.keepsAllInMemory) this.replayedBytes.set(store, store.engine.contentBytes);
  }

  /** Returns the usage below which background eviction would remove replayed entries that no write has displaced. */
  private replayedFloor(store: StoreShards): number {
    const { engine, share, marks } = store;
    const replayedBytes = Math.min(this.replayedBytes.get(store) ?? 0, engine.contentBytes);
    if (replayedBytes === 0 || engine.usedBytes > share.targetBytes || marks.reservedBytes > 0) return 0;
    this.replayedBytes.set(store, replayedBytes);
    return engine.usedBytes - FREED_PER_BYTE * (engine.contentBytes - replayedBytes);
  }

  /** Releases the memory of dropped stores, one step at least. Returns true if work remains. */
  private clearDropped(isOver: () => boolean): boolean {
    while (this.dropped.step()) if (isOver()) return true;
    return false;
  }

  private shrinkStore(store: StoreShards, nowMs: number, isOver: () => boolean): void {
    for (let left = SLICE_EVICTIONS; left > 0; left -= STEP_EVICTIONS) {
      if (!this.shrink(store, STEP_EVICTIONS, nowMs)) {
        this.shrinking.delete(store);
        return;
      }
      if (isOver()) return;
    }
  }

  /**
   * Frees memory for an entry of `bytes` by evicting from stores above their target, then from this store. The work is
   * bounded in proportion to `bytes`, so the result may be partial. A write that can wait for the rest passes its own
   * bound as `turnWork`.
   */
  freeMemory(store: StoreShards, bytes: number, nowMs: number, turnWork?: number): MemoryGrant {
    const { engine, share, marks } = store;
    if (bytes > marks.largestEntryBytes) return 'too large';
    this.balance(store, bytes);
    if (bytes * 100 > share.targetBytes * this.levels.backPressurePercent) return 'none';
    const work = turnWork ?? writeWork(bytes);
    const overcommitted = Math.min(engine.usedBytes + bytes, share.targetBytes) - engine.limitBytes;
    const isOvercommitted = !this.callIn(store, overcommitted, work, nowMs);
    if (isOvercommitted && turnWork !== undefined) return 'some';
    const levelBytes = evictsEarly(store, bytes)
      ? marks.backPressureBytes
      : store.growth.settledBytes(share.targetBytes);
    const goalBytes = Math.max(0, Math.min(levelBytes, engine.limitBytes) - bytes);
    if (engine.usedBytes <= goalBytes) return 'made';
    const wantedBytes = Math.max(goalBytes, engine.usedBytes - FREED_PER_BYTE * bytes - DEBT_STEP_BYTES);
    const isCompressing = this.compressor.shrink(store, wantedBytes, writeWork(bytes) * MICROS_PER_WORK, nowMs);
    if (engine.usedBytes <= wantedBytes) return 'made';
    if (isCompressing && turnWork !== undefined) return 'some';
    const plan = planEviction(store, bytes, this.limitBytes - this.usedBytes);
    if (plan === 'shared') return this.grant(store, bytes, nowMs) ? 'made' : 'none';
    if (plan === 'later') return turnWork === undefined ? 'none' : 'some';
    if (plan === 'too large') return plan;
    const evicted = this.evictTo(store, wantedBytes, work, nowMs);
    if (evicted > 0 && !store.keepsAllInMemory) share.canShrink = true;
    if (engine.usedBytes <= wantedBytes) return 'made';
    if (!this.evictor.isStuck) return 'some';
    if (canOthersEvict(store, bytes)) {
      if (!mayOvercommit(store, bytes)) return 'some';
      if (this.grant(store, bytes, nowMs)) return 'made';
    }
    return evicted > 0 ? 'some' : 'none';
  }

  /** Returns the size of the largest entry that the store can currently accept. */
  largestNow(store: StoreShards): number {
    return Math.floor(largestNow(store, this.limitBytes - this.usedBytes));
  }

  /**
   * Grants a store `bytes` for replicated records, even beyond its own limit. Any store may have to evict for it.
   * Returns false if the node still lacks the memory.
   */
  overcommit(store: StoreShards, bytes: number, nowMs: number): boolean {
    const micros = writeWork(bytes) * MICROS_PER_WORK;
    for (const each of this.stores) {
      const fittingBytes = each.engine.usedBytes + this.limitBytes - this.usedBytes - bytes;
      this.compressor.shrinkAccepted(each, Math.min(fittingBytes, this.budget.mostOf(each.share)), micros, nowMs);
    }
    if (this.grant(store, bytes, nowMs, nodeOverdraft(this.stores, this.limitBytes, DECIDED_SHARE))) return true;
    this.refusedRecords++;
    this.sweepsSinceRefusal = 0;
    return false;
  }

  /** Like {@link overcommit}, for a primary's write that a full store allows. See overdraft.ts. */
  overdraw(store: StoreShards, bytes: number, nowMs: number, mayExceedNode = true): boolean {
    if (!store.overdraft.allows(store.heldBytes, this.budget.mostOf(store.share))) return false;
    return this.grant(
      store,
      bytes,
      nowMs,
      mayExceedNode ? nodeOverdraft(this.stores, this.limitBytes, PRIMARY_SHARE) : 0,
    );
  }

  /** Returns the usage at which a store's overdraft begins. That is its target, unless its limit has been lowered. */
  overdraftBase({ share, overdraft, heldBytes, keepsAllInMemory }: StoreShards): number {
    return share.targetBytes + (keepsAllInMemory ? overdraft.excessBytes(heldBytes, this.budget.mostOf(share)) : 0);
  }

  /** Whether a store without eviction has used up its overdraft. For transactions, which lift the limit. */
  isOverdrawn(store: StoreShards): boolean {
    return !store.overdraft.allows(store.heldBytes, this.budget.mostOf(store.share));
  }

  /** Returns by how much the stores without eviction may grow within the node's overdraft. It can be negative. */
  overdraftRoom(): number {
    let keptBytes = 0;
    for (const each of this.stores) if (each.keepsAllInMemory) keptBytes += each.heldBytes;
    return this.limitBytes + nodeOverdraft(this.stores, this.limitBytes, PRIMARY_SHARE) - keptBytes;
  }

  private grant(store: StoreShards, bytes: number, nowMs: number, overdraftBytes = 0): boolean {
    const work = writeWork(bytes);
    for (const each of this.stores) {
      const missing = this.usedBytes + bytes - this.limitBytes;
      this.compressor.shrink(each, each.engine.usedBytes - missing, work * MICROS_PER_WORK, nowMs);
    }
    for (const each of this.stores) {
      const missing = this.usedBytes + bytes - this.limitBytes;
      if (missing <= 0) break;
      if (each.share.canShrink) this.evictTo(each, Math.max(0, each.engine.usedBytes - missing), work, nowMs);
    }
    if (this.usedBytes + bytes > this.limitBytes + overdraftBytes) return false;
    store.share.copiedBytes = bytes;
    this.balance();
    store.share.copiedBytes = 0;
    return true;
  }

  /** Returns how many bytes a store must request so that the entry fits below its backpressure level. */
  private asked(usedBytes: number, bytes: number): number {
    return Math.ceil(((usedBytes + bytes) * 100) / this.levels.backPressurePercent) - usedBytes;
  }

  /** Returns the largest entry for a store of this size. An entry above the eviction level would be evicted at once. */
  private largestEntry(memoryBytes: number): number {
    return memoryBytes * (this.levels.evictPercent / 100 - OVERHEAD_SHARE) - OVERHEAD_BYTES;
  }

  /**
   * Evicts from stores above their target and passes the freed bytes to the limit of `store`, until it can grow by
   * `bytes`. Returns false if that takes more work.
   */
  private callIn(store: StoreShards, bytes: number, work: number, nowMs: number): boolean {
    let missing = bytes;
    for (let tries = this.stores.size; tries > 0 && missing > 0; tries--) {
      const donor = this.largestDonor();
      if (donor === undefined) return true;
      const before = donor.engine.usedBytes;
      const goalBytes = Math.max(donor.share.targetBytes, before - FREED_PER_BYTE * missing - DEBT_STEP_BYTES);
      this.compressor.shrink(donor, goalBytes, work * MICROS_PER_WORK, nowMs);
      this.evictTo(donor, goalBytes, work, nowMs);
      if (this.evictor.isStuck) donor.share.canShrink = false;
      const freed = before - donor.engine.usedBytes;
      missing -= freed;
      this.limit(donor, donor.engine.usedBytes);
      this.limit(store, Math.min(store.share.limitBytes + freed, store.share.targetBytes));
    }
    return missing <= 0 || this.largestDonor() === undefined;
  }

  /** Returns the store that is furthest above its target and can shrink. */
  private largestDonor(): StoreShards | undefined {
    let found: StoreShards | undefined;
    let most = 0;
    for (const store of this.stores) {
      const aboveBytes = store.share.canShrink ? store.engine.usedBytes - store.share.targetBytes : 0;
      if (aboveBytes <= most) continue;
      most = aboveBytes;
      found = store;
    }
    return found;
  }

  private limit(store: StoreShards, limitBytes: number): void {
    const { share, engine, marks, copyRoomBytes } = store;
    share.limitBytes = limitBytes;
    engine.setLimit(limitBytes);
    // The store's own limit includes the room for copies. Where the node's limit decides, they use its reserve.
    marks.set(
      share.targetBytes + (share.targetBytes === share.ownLimitBytes ? 0 : copyRoomBytes),
      limitBytes,
      this.levels,
    );
    marks.largestEntryBytes = this.largestEntry(this.budget.mostOf(share));
    this.compressor.follow(store);
  }

  /** Runs one eviction step. Returns false if the store does not need to shrink, or cannot. */
  private shrink(store: StoreShards, maxEntries: number, nowMs: number): boolean {
    const { engine, marks, share } = store;
    if (engine.usedBytes <= marks.evictBytes) return false;
    if (this.compressor.shrink(store, marks.evictBytes, maxEntries * MICROS_PER_WORK, nowMs)) return true;
    const levelBytes = evictsEarly(store, 0)
      ? marks.evictBytes
      : Math.max(0, store.growth.settledBytes(share.targetBytes) - marks.reservedBytes);
    const goalBytes = Math.max(levelBytes, this.replayedFloor(store));
    if (goalBytes > levelBytes && engine.reclaim(1, REPACKING_GAIN_BYTES) > 0) return true;
    if (engine.usedBytes <= goalBytes) return false;
    const allowed = store.ownPart.excess(goalBytes);
    const evicted = this.evictTo(store, goalBytes, maxEntries, nowMs, allowed);
    if (!this.evictor.isStuck) return true;
    if (evicted === 0 && allowed > 0 && engine.usedBytes > share.targetBytes) share.canShrink = false;
    return evicted > 0;
  }

  private evictTo(
    store: StoreShards,
    goalBytes: number,
    maxEntries: number,
    nowMs: number,
    allowed = Infinity,
  ): number {
    return this.evictor.evictTo(store, goalBytes, maxEntries, nowMs, allowed, this.causeOf(store));
  }

  private causeOf({ engine, share }: StoreShards): EvictionCause {
    const { usedBytes } = engine;
    if (share.ownLimitBytes > 0 && usedBytes > share.ownLimitBytes) return 'limit';
    return usedBytes > share.targetBytes || share.targetBytes < this.budget.mostOf(share) ? 'node' : 'pressure';
  }
}

function writeWork(bytes: number): number {
  return MIN_WRITE_WORK + Math.ceil(bytes / BYTES_PER_WORK);
}

/** Runs steps for each store, one at least, until they return false or `isOver`. Returns true if work remains. */
function repeatSteps(
  stores: readonly StoreShards[],
  step: (store: StoreShards) => boolean,
  isOver: () => boolean,
): boolean {
  let unfinished = stores;
  do unfinished = unfinished.filter(step);
  while (unfinished.length > 0 && !isOver());
  return unfinished.length > 0;
}

/** Frees some nodes of removed collections. Returns true if more remain. */
function freeReleased(stores: readonly StoreShards[]): boolean {
  for (const { engine } of stores) {
    for (let pages = 0; pages < SLICE_RELEASED_PAGES && engine.hasReleased; pages++) engine.reclaim(1);
  }
  return stores.some(({ engine }) => engine.hasReleased);
}

function turnEvictions({ engine, marks, share }: StoreShards): number {
  if (engine.usedBytes > share.targetBytes) return DEBT_TURN_EVICTIONS;
  const level = (engine.usedBytes - marks.evictBytes) / (marks.backPressureBytes - marks.evictBytes);
  return Math.min(MIN_TURN_EVICTIONS + Math.ceil(TURN_EVICTIONS * Math.max(level, 0)), TURN_EVICTIONS);
}

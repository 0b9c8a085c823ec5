import { NodeBudget } from '#libs/data/engine';
import { AwaitedRoom, type Room } from './awaited-room.js';
import { DroppedStores } from '../stores/dropped-stores.js';
import type { EntryRemover } from '../stores/entry-remover.js';
import { Evictor } from './evictor.js';
import { checkLevels, type PressureLevels } from '../context/pressure-levels.js';
import { largestNow, planRoom } from './shared-room.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { EvictionCause } from '../stats/store-statistics.js';

/**
 * What one write may do in one store before it gives up, in evictions: a constant, and so much for each of its bytes that
 * the smallest entries, of 16 bytes and more, can make way for it.
 */
const LEAST_WRITE_WORK = 1_024;
const BYTES_PER_WORK = 16;
/** A write that needs room frees this many times what it needs, and so much more: what is above a limit becomes less. */
const FREED_PER_BYTE = 2;
const DEBT_STEP_BYTES = 2 * 1024;
/**
 * Entries evicted at most after a frame: from the first number, where evicting begins, to the second one at the next level.
 * So a single write does not wait for what a page or a table took at once, and many writes are kept up with. The third
 * one is for a store above its target: its writes pay for themselves, and slices do the rest.
 */
const LEAST_TURN_EVICTIONS = 8;
const TURN_EVICTIONS = 512;
const DEBT_TURN_EVICTIONS = 32;
/** The same per store and slice, and between two looks at the time. */
const SLICE_EVICTIONS = 1_024;
const STEP_EVICTIONS = 32;
/** Log pages cleaned per store and sweep from the first level on. */
const SWEEP_PAGES = 4;
/** What index, pages and segments take beside a store's only entry: a share of it, and so many bytes. */
const OVERHEAD_SHARE = 1 / 256;
const OVERHEAD_BYTES = 16 * 1024;
/**
 * What entries that get an expiry may take beyond the limit of a store that is full and may not evict, as a share of it: so entries
 * of 100 bytes and more can all be told to go.
 */
const EXPIRY_RESERVE_SHARE = 1 / 16;
/** Sweeps after a copy found no room until others are tried, and until it is believed that there is room for all. */
const SWEEPS_UNTIL_RETRY = 200;
const SWEEPS_UNTIL_BELIEVED = 800;

/**
 * The memory of a node's stores: who may use how much ({@link NodeBudget}), and evictions, which keep them there. In the
 * background entries go in bounded steps, after frames and in slices; a write that finds too little room makes it itself.
 * Only entries whose partition this node decides for are evicted, each as an event of its own.
 *
 * Invariant: the sum over the stores of max(limit, used) is at most the node's limit; or, where more is used already, it
 * does not grow. A store's engine stores nothing beyond its limit.
 *
 * A store's own limit bounds what this node decides. What its primaries on other nodes have stored is taken beyond it too
 * ({@link lend}): at most what they may hold together, and never more than the node has.
 *
 * Who pays for a write: up to the store's target the stores above theirs, which have borrowed what is asked for now, the
 * one with most to give back first; beyond it, the store itself. What a lender frees for a write is the writer's at once. A
 * store above its target (a limit was lowered) goes on writing as long as it evicts more than it takes. A write is
 * refused where none of them may evict, or where it is larger than its store's part of the node.
 */
export class NodeMemory {
  readonly budget: NodeBudget;
  /** Writes for which slices make room. */
  readonly awaited = new AwaitedRoom(this);
  /** Records of other nodes that found no room. */
  refusedCopies = 0;
  private sweepsSinceRefusal = Infinity;
  private readonly stores = new Set<StoreShards>();
  /** Those that were above their target and have not come down yet to where evicting begins. */
  private readonly shrinking = new Set<StoreShards>();
  private readonly dropped = new DroppedStores();
  /** Which store the next slice begins with. */
  private turn = 0;
  private readonly evictor: Evictor;

  constructor(
    memoryBytes: number,
    private levels: PressureLevels,
    remover: EntryRemover,
  ) {
    checkLevels(levels);
    this.evictor = new Evictor(remover);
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

  /** Whether other nodes should not begin to copy anything to this one: it has just been in vain. */
  get isPressed(): boolean {
    return this.sweepsSinceRefusal < SWEEPS_UNTIL_RETRY;
  }

  /** Whether copies of what other nodes store lack here for want of memory. */
  get lacksCopies(): boolean {
    return this.sweepsSinceRefusal < SWEEPS_UNTIL_BELIEVED;
  }

  /** Memory taken from the process, of which {@link usedBytes} are in use. */
  get takenBytes(): number {
    let sum = 0;
    for (const { engine } of this.stores) sum += engine.stats().segmentBytes;
    return sum;
  }

  /** Takes effect at once for what is stored from now on; what is above the new limit goes in steps. */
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

  /** The store's share is free for the others at once; its memory is given back by the slices that follow. */
  remove(store: StoreShards): void {
    this.dropped.add(store);
    this.stores.delete(store);
    this.shrinking.delete(store);
    this.budget.remove(store.share);
  }

  /** Gives every store the limit that is right as things are, while `asking` needs room for `bytes`. */
  balance(asking?: StoreShards, bytes = 0): void {
    for (const store of this.stores) {
      const { share, engine, definition, marks } = store;
      share.usedBytes = engine.usedBytes;
      const neededBytes = store === asking ? Math.max(marks.reservedBytes, bytes) : marks.reservedBytes;
      share.askedBytes = neededBytes === 0 ? 0 : this.asked(share.usedBytes, neededBytes);
      if (definition.policy === 'noeviction') share.canShrink = false;
    }
    this.budget.balance();
    for (const store of this.stores) this.limit(store, store.share.limitBytes);
  }

  /** After a frame that used `store`: where it is under pressure, a bounded step for all stores that should shrink. */
  relieve(store: StoreShards, nowMs: number): void {
    if (store.engine.usedBytes < store.marks.relieveBytes) return;
    this.balance();
    for (const each of this.stores) this.shrink(each, turnEvictions(each), nowMs);
  }

  /** Looks again at what every store may use and can give back, and cleans some; {@link shrinkSlice} follows. */
  sweep(): void {
    for (const { share } of this.stores) share.canShrink = true;
    this.balance();
    this.sweepsSinceRefusal++;
    for (const { engine, marks, share } of this.stores) {
      // What a log is read into may be packed less densely than it was, and a store that may not evict has no other way down.
      const minGainBytes = engine.usedBytes > share.targetBytes ? 1 : undefined;
      if (engine.usedBytes >= marks.cleanBytes) engine.reclaim(SWEEP_PAGES, minGainBytes);
    }
  }

  /**
   * Evicts where that should begin, a bounded number of entries and until `isOver`, and gives memory back that is free by now; true
   * where more is to follow at once. Not in the midst of an operation.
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
    const hasFree = this.compact(stores, isOver);
    return this.clearDropped(isOver) || hasFree || this.shrinking.size > 0;
  }

  /** At least a step; whether there is more to do. */
  private clearDropped(isOver: () => boolean): boolean {
    while (this.dropped.step()) if (isOver()) return true;
    return false;
  }

  /**
   * Gives the process back what stores have taken and use no more, a step each at least: what one store lends to another would
   * otherwise be taken twice. True where there is more to give back.
   */
  private compact(stores: readonly StoreShards[], isOver: () => boolean): boolean {
    let unfinished = stores;
    do unfinished = unfinished.filter(({ engine }) => engine.compact());
    while (unfinished.length > 0 && !isOver());
    return unfinished.length > 0;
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
   * Makes room for an entry of `bytes` by evictions, of stores that use more than their target and of this one. The work is
   * bounded, in proportion to the bytes, so there may be too little yet; or by `turnWork`, of a write that can wait for the rest.
   */
  makeRoom(store: StoreShards, bytes: number, nowMs: number, turnWork?: number): Room {
    const { engine, share, marks } = store;
    if (bytes > marks.largestEntryBytes) return 'too large';
    this.balance(store, bytes);
    if (bytes * 100 > share.targetBytes * this.levels.backPressurePercent) return 'none';
    const work = turnWork ?? LEAST_WRITE_WORK + Math.ceil(bytes / BYTES_PER_WORK);
    const borrowed = Math.min(engine.usedBytes + bytes, share.targetBytes) - engine.limitBytes;
    const isLent = !this.callIn(store, borrowed, work, nowMs);
    if (isLent && turnWork !== undefined) return 'some';
    const goalBytes = Math.max(0, Math.min(marks.backPressureBytes, engine.limitBytes) - bytes);
    if (engine.usedBytes <= goalBytes) return 'made';
    const plan = planRoom(store, bytes, this.limitBytes - this.usedBytes);
    if (plan === 'shared') return this.grant(store, bytes, nowMs) ? 'made' : 'none';
    if (plan === 'later') return turnWork === undefined ? 'none' : 'some';
    if (plan === 'too large') return plan;
    const wantedBytes = Math.max(goalBytes, engine.usedBytes - FREED_PER_BYTE * bytes - DEBT_STEP_BYTES);
    const evicted = this.evictTo(store, wantedBytes, work, nowMs);
    if (engine.usedBytes <= wantedBytes) return 'made';
    return evicted > 0 || !this.evictor.isStuck ? 'some' : 'none';
  }

  /** The largest entry that `store` takes as things are. */
  largestNow(store: StoreShards): number {
    return Math.floor(largestNow(store, this.limitBytes - this.usedBytes));
  }

  /**
   * Lets a store have `bytes` for what other nodes have decided, also beyond its own limit: every store may evict for it. False where
   * the node has no room all the same.
   */
  lend(store: StoreShards, bytes: number, nowMs: number): boolean {
    if (this.grant(store, bytes, nowMs)) return true;
    this.refusedCopies++;
    this.sweepsSinceRefusal = 0;
    return false;
  }

  /** The same for an entry that gets an expiry: of a small reserve. */
  lendForExpiry(store: StoreShards, bytes: number, nowMs: number): boolean {
    const mostBytes = this.budget.mostOf(store.share) * (1 + EXPIRY_RESERVE_SHARE);
    return store.engine.usedBytes + bytes <= mostBytes && this.grant(store, bytes, nowMs);
  }

  private grant(store: StoreShards, bytes: number, nowMs: number): boolean {
    const work = LEAST_WRITE_WORK + Math.ceil(bytes / BYTES_PER_WORK);
    for (const each of this.stores) {
      const missing = this.usedBytes + bytes - this.limitBytes;
      if (missing <= 0) break;
      if (each.share.canShrink) this.evictTo(each, Math.max(0, each.engine.usedBytes - missing), work, nowMs);
    }
    if (this.usedBytes + bytes > this.limitBytes) return false;
    store.share.copiedBytes = bytes;
    this.balance();
    store.share.copiedBytes = 0;
    return true;
  }

  /** What a store that uses so much must ask for, so that its target has room for the entry below back-pressure. */
  private asked(usedBytes: number, bytes: number): number {
    return Math.ceil(((usedBytes + bytes) * 100) / this.levels.backPressurePercent) - usedBytes;
  }

  /** The largest entry that stays in a store of so many bytes: one above the level where evicting begins would go at once. */
  private largestEntry(memoryBytes: number): number {
    return memoryBytes * (this.levels.evictPercent / 100 - OVERHEAD_SHARE) - OVERHEAD_BYTES;
  }

  /**
   * Lets stores above their target free what `store` needs to grow by `bytes`, and gives it that: limits go over with the bytes.
   * False where some of them have more to give back.
   */
  private callIn(store: StoreShards, bytes: number, work: number, nowMs: number): boolean {
    let missing = bytes;
    for (let tries = this.stores.size; tries > 0 && missing > 0; tries--) {
      const lender = this.largestLender();
      if (lender === undefined) return true;
      const before = lender.engine.usedBytes;
      const goalBytes = before - FREED_PER_BYTE * missing - DEBT_STEP_BYTES;
      this.evictTo(lender, Math.max(lender.share.targetBytes, goalBytes), work, nowMs);
      if (this.evictor.isStuck) lender.share.canShrink = false;
      const freed = before - lender.engine.usedBytes;
      missing -= freed;
      this.limit(lender, lender.engine.usedBytes);
      this.limit(store, Math.min(store.share.limitBytes + freed, store.share.targetBytes));
    }
    return missing <= 0 || this.largestLender() === undefined;
  }

  /** The store that is furthest above its target and can shrink. */
  private largestLender(): StoreShards | undefined {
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

  private limit({ share, engine, marks }: StoreShards, limitBytes: number): void {
    share.limitBytes = limitBytes;
    engine.setLimit(limitBytes);
    marks.set(share.targetBytes, limitBytes, this.levels);
    marks.largestEntryBytes = this.largestEntry(this.budget.mostOf(share));
  }

  /** A step of a store that should evict; false where there is nothing to do, or nothing that can be done. */
  private shrink(store: StoreShards, maxEntries: number, nowMs: number): boolean {
    const { engine, marks, share } = store;
    if (engine.usedBytes <= marks.evictBytes) return false;
    const allowed = store.ownPart.excess(marks.evictBytes);
    const evicted = this.evictTo(store, marks.evictBytes, maxEntries, nowMs, allowed);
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

function turnEvictions({ engine, marks, share }: StoreShards): number {
  if (engine.usedBytes > share.targetBytes) return DEBT_TURN_EVICTIONS;
  const level = (engine.usedBytes - marks.evictBytes) / (marks.backPressureBytes - marks.evictBytes);
  return Math.min(LEAST_TURN_EVICTIONS + Math.ceil(TURN_EVICTIONS * Math.max(level, 0)), TURN_EVICTIONS);
}

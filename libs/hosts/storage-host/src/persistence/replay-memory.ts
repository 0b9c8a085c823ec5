/**
 * Decides how much memory the stores get while the log is replayed, and measures what they need.
 *
 * A cache, whose policy may evict any entry, evicts only at the node's limit, because the log has its earlier evictions.
 * The other stores *keep* their entries, also beyond that limit, and the end of the log decides whether they fit. Until then
 * they evict nothing, because a later record may remove a key's expiry.
 *
 * If the process cannot hold them either, whole groups are deferred. The start then fails, and further passes over the
 * log measure those groups.
 */
import { partitionOf } from '#libs/durability/replication';
import { Evictor } from '../memory/evictor.js';
import { DECIDED_SHARE, nodeOverdraft } from '../memory/overdraft.js';
import { PressuredWrite } from '../memory/pressured-write.js';
import type { NodeStores } from '../node/node-stores.js';
import type { StoreShards } from '../stores/store-shards.js';

/**
 * The share of its limit by which a starting node may exceed its overdraft. A node that was full must start again,
 * although a checkpoint has entries of different moments, and they may be packed less densely.
 */
const TOLERANCE_SHARE = 1 / 16;
/** The multiple of the measured memory that the operator is asked for. */
const HEADROOM = 9 / 8;
const STEP_EVICTIONS = 1_024;

export interface ReplayLimits {
  /** The memory that the process can give to its stores, if that exceeds the node's limit. */
  readonly replayBytes: number;
  /** If true, no store exceeds the node's limit, and records that do not fit are refused. */
  readonly acceptsLoss: boolean;
}

export class ReplayMemory extends PressuredWrite {
  /** The groups whose data this pass has discarded. */
  readonly deferred = new Set<number>();
  /** The groups that this pass reads. Undefined in the first pass, which reads all. */
  private wanted: ReadonlySet<number> | undefined;
  /** A later pass never defers this group, so the passes end. */
  private pinned = -1;
  /** The highest usage of this pass, and the sum of those of the earlier passes. */
  private peakBytes = 0;
  private earlierBytes = 0;
  private readonly keeping: readonly StoreShards[];

  constructor(
    private readonly stores: NodeStores,
    private readonly limits: ReplayLimits,
  ) {
    super(stores.events, stores.memory);
    this.keeping = limits.acceptsLoss ? [] : [...stores.byId.values()].filter((store) => !isCache(store));
    this.setEvictable(false);
  }

  /** Whether every entry that must be kept is in memory. Call {@link shrink} first. */
  get fits(): boolean {
    return this.wanted === undefined && this.deferred.size === 0 && this.isTolerated;
  }

  /** A node limit with which all data fits, and leaves room for writes. Valid after the last pass. */
  get neededBytes(): number {
    return HEADROOM * (this.wanted === undefined ? this.keptBytes : this.earlierBytes + this.peakBytes);
  }

  /** The largest of the stores that keep their entries. */
  get largest(): StoreShards {
    return this.keeping.reduce((a, b) => (b.engine.usedBytes > a.engine.usedBytes ? b : a));
  }

  /** Whether this pass ignores the store's records in a partition. */
  skips(store: StoreShards, partition: number): boolean {
    const { wanted, deferred } = this;
    if (wanted === undefined && deferred.size === 0) return false;
    const group = store.groupIn(partition);
    return deferred.has(group) || (wanted !== undefined && (!wanted.has(group) || isCache(store)));
  }

  /** Call this after a record has made the store larger. */
  onGrown(store: StoreShards, partition: number): void {
    this.peakBytes = Math.max(this.peakBytes, this.keptBytes);
    if (isCache(store) || this.canHold) return;
    this.freeReleased();
    const group = store.groupIn(partition);
    if (this.canHold || group === this.pinned) return;
    this.deferred.add(group);
    for (const each of this.stores.ofGroup(group)) each.discard(partitionOf(group));
    this.freeReleased();
  }

  /** Selects the deferred groups for another pass. */
  beginNextPass(): void {
    this.wanted = new Set(this.deferred);
    [this.pinned] = this.wanted;
    this.deferred.clear();
    this.earlierBytes += this.peakBytes;
    this.peakBytes = 0;
  }

  /** Call this at the end of the log. Cleans pages and evicts what the policies allow, if the stores do not fit. */
  shrink(nowMs: number): void {
    const { memory, remover } = this.stores;
    // No primary's record was refused, so other nodes need not postpone their transfers.
    if (!this.limits.acceptsLoss) memory.forgetRefusals();
    if (this.wanted !== undefined || this.deferred.size > 0) return;
    this.setEvictable(true);
    if (this.fits) return;
    const evictor = new Evictor(remover);
    for (const store of this.keeping) {
      const { engine } = store;
      const goalBytes = Math.max(0, engine.usedBytes - (this.keptBytes - memory.limitBytes));
      for (let hasShrunk = true; hasShrunk;) {
        const { usedBytes } = engine;
        const evicted = evictor.evictTo(store, goalBytes, STEP_EVICTIONS, nowMs, Infinity, 'node');
        hasShrunk = evicted > 0 || engine.usedBytes < usedBytes;
      }
    }
  }

  override applyDecided(store: StoreShards, bytes: number, nowMs: number, apply: () => boolean): boolean {
    if (this.applyWithoutEviction(store, bytes, nowMs, apply) || super.applyDecided(store, bytes, nowMs, apply))
      return true;
    if (!this.keeps(store)) return false;
    const { engine } = store;
    const { limitBytes } = engine;
    engine.setLimit(Infinity);
    const isApplied = apply();
    engine.setLimit(limitBytes);
    return isApplied;
  }

  override freeMemoryForDecided(store: StoreShards, bytes: number, nowMs: number): boolean {
    if (store.hasCapacityFor(bytes)) return true;
    const fits = (): boolean => store.engine.usedBytes + bytes <= store.engine.limitBytes;
    if (this.applyWithoutEviction(store, bytes, nowMs, fits)) return true;
    return super.freeMemoryForDecided(store, bytes, nowMs) || this.keeps(store);
  }

  /** A tiered store moves values to disk instead, which loses nothing. */
  private applyWithoutEviction(store: StoreShards, bytes: number, nowMs: number, apply: () => boolean): boolean {
    if (store.tier !== undefined) return false;
    const { memory } = this.stores;
    memory.repack(store, bytes, nowMs);
    return apply() || (memory.grantFree(store, bytes, nowMs) && apply());
  }

  private keeps(store: StoreShards): boolean {
    return !this.limits.acceptsLoss && !isCache(store);
  }

  /** Whether the node may start with the present usage. */
  private get isTolerated(): boolean {
    const { limitBytes } = this.stores.memory;
    const excessBytes = this.keptBytes - limitBytes * (1 + TOLERANCE_SHARE);
    return excessBytes <= 0 || excessBytes <= nodeOverdraft(this.keeping, limitBytes, DECIDED_SHARE);
  }

  /** Whether the process can bear the present usage during replay. */
  private get canHold(): boolean {
    return this.keptBytes <= this.limits.replayBytes || this.isTolerated;
  }

  private get keptBytes(): number {
    let sum = 0;
    for (const { engine } of this.keeping) sum += engine.usedBytes;
    return sum;
  }

  /** Discarded collections count as used until their nodes are freed. */
  private freeReleased(): void {
    for (const { engine } of this.keeping) while (engine.hasReleased) engine.reclaim(1);
  }

  /** A tiered store may always move values to disk. */
  private setEvictable(isEvictable: boolean): void {
    for (const { engine, tier } of this.keeping) {
      for (let partition = 0; tier === undefined && partition < engine.partitionCount; partition++)
        engine.setEvictable(partition, isEvictable);
    }
  }
}

/** Whether the store's policy may evict any of its entries. */
export function isCache({ definition: { policy, evictionScope } }: StoreShards): boolean {
  return policy !== 'noeviction' && policy !== 'ttl-only' && evictionScope === 'all';
}

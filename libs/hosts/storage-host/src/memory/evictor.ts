import type { EntryRef, StoreEngine } from '#libs/data/engine';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { EvictionCause } from '../stats/store-statistics.js';
import type { StoreTier } from '../tier/store-tier.js';

/**
 * The entries offered for eviction per batch. Usage is checked between batches, so that one write does not evict for
 * many others.
 */
const BATCH_ENTRIES = 4;
/**
 * With entries of this size, one eviction may suffice. A batch stops once usage is this far below the goal. After a
 * batch that freed this much, the next has a single entry.
 */
const LONG_BYTES = 64 * 1024;
/** Cleaning one log page counts as this many evictions. */
const PAGE_WORK = 16;
/** A tiered store counts as full after this many batches in a row that hold only entries that must stay. */
const MAX_PINNED_BATCHES = 256;
/** The same while the disk takes no values, so that only unchanged entries can leave. */
const MAX_FULL_DISK_BATCHES = 16;

/** Shrinks stores to their allowed size. It removes expired entries first, then evicts by each store's policy. */
export class Evictor {
  /** The total work so far: evictions, plus {@link PAGE_WORK} for each cleaned page. */
  work = 0;
  /** Whether the last {@link evictTo} found nothing more to evict or to clean. */
  isStuck = false;
  private store!: StoreShards;
  private cause: EvictionCause = 'pressure';
  private goalBytes = 0;
  private batchEntries = BATCH_ENTRIES;
  private readonly visit = (partition: number, ref: EntryRef): void => {
    const { engine } = this.store;
    // An evicted collection counts as used until its trees are freed, which may make further evictions unnecessary.
    if (!engine.hasReleased && engine.usedBytes > this.goalBytes - LONG_BYTES)
      this.remover.evict(this.store, partition, ref, this.cause);
  };

  constructor(private readonly remover: EntryRemover) {}

  /**
   * Removes expired entries, evicts and cleans until at most `goalBytes` are used. `maxEntries` bounds the work, and
   * `allowed` bounds the evictions of live entries. Returns the number of entries removed.
   */
  evictTo(
    store: StoreShards,
    goalBytes: number,
    maxEntries: number,
    nowMs: number,
    allowed: number,
    cause: EvictionCause,
  ): number {
    const { engine } = store;
    const { collector } = engine;
    this.store = store;
    this.goalBytes = goalBytes;
    this.cause = cause;
    this.isStuck = false;
    let expired = 0;
    let evicted = 0;
    let work = 0;
    for (; work < maxEntries && engine.usedBytes > goalBytes; work++) {
      const isEnough = engine.usedBytes - engine.reclaimableBytes <= goalBytes;
      const usedBefore = engine.usedBytes;
      let cleaned = isEnough || engine.hasReleased ? engine.reclaim(1) : 0;
      // Converting pages to another policy frees no memory.
      if (engine.usedBytes === usedBefore && !engine.hasReleased) {
        const isDue = collector.isDue(nowMs);
        const overdue = isDue ? this.remover.collectExpired(store, BATCH_ENTRIES, nowMs) : 0;
        // Evict if no expired entry was found, so that a slow search for them does not cause a write to be refused.
        const gone = overdue > 0 ? 0 : this.evictAlive(store, Math.min(maxEntries - work, allowed - evicted), nowMs);
        expired += overdue;
        evicted += gone;
        work += isDue ? BATCH_ENTRIES + gone : gone;
        if (overdue + gone + cleaned === 0) cleaned = engine.reclaim(1);
        this.isStuck = overdue + gone + cleaned === 0 && !collector.isDue(nowMs);
        if (this.isStuck) break;
      }
      work += cleaned * PAGE_WORK;
    }
    this.work += work;
    return expired + evicted;
  }

  /** Evicts one batch. In a tiered store, entries that the disk cannot take now stay in memory. */
  private evictAlive({ engine, tier }: StoreShards, maxEntries: number, nowMs: number): number {
    const batch = Math.min(this.batchEntries, maxEntries);
    if (batch === 0) return 0;
    const before = engine.usedBytes;
    const { leasedOffers } = this.remover;
    const gone = tier === undefined ? engine.evict(batch, nowMs, this.visit) : this.demote(engine, tier, batch, nowMs);
    this.batchEntries = before - engine.usedBytes > LONG_BYTES ? 1 : BATCH_ENTRIES;
    // Leased entries are no progress. Only time or an acknowledgement frees them.
    return Math.max(0, gone - (this.remover.leasedOffers - leasedOffers));
  }

  /** Offering an entry that stays in the memory of a tiered store is no progress. */
  private demote(engine: StoreEngine, tier: StoreTier, batch: number, nowMs: number): number {
    const attempts = tier.disk.isFull ? MAX_FULL_DISK_BATCHES : MAX_PINNED_BATCHES;
    for (let attempt = 0; attempt < attempts; attempt++) {
      const pinnedBefore = tier.pinnedOffers;
      const offered = engine.evict(batch, nowMs, this.visit);
      const gone = offered - (tier.pinnedOffers - pinnedBefore);
      if (gone > 0 || offered === 0) return gone;
    }
    return 0;
  }
}

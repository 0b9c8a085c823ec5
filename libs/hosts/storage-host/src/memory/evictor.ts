import type { EntryRef, StoreEngine } from '#libs/data/engine';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { EvictionCause } from '../stats/store-statistics.js';
import type { StoreTier } from '../tier/store-tier.js';

/** Entries offered for eviction at a time; memory is looked at in between, so that one write does not pay for many others. */
const BATCH_ENTRIES = 4;
/** Where evicting has just freed so much, one entry may be enough: the others of a batch stay, and the next batch has a single one. */
const LONG_BYTES = 64 * 1024;
/** How many evictions cleaning a log page counts for. */
const PAGE_WORK = 16;
/** A tiered store counts as full after this many batches in a row that hold only large collections. */
const MAX_PINNED_BATCHES = 256;

/** Brings stores down to what they may use: by what has expired first, then by what their policies give up. */
export class Evictor {
  /** Evictions so far, and pages cleaned for them, each counted as several. */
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
   * Removes what has expired, evicts and cleans until no more than `goalBytes` are used; the work is bounded by `maxEntries`. Answers how
   * many entries went, `allowed` at most of those that are alive.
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
      // Pages that were taken over for another policy have given nothing back.
      if (engine.usedBytes === usedBefore && !engine.hasReleased) {
        const isDue = collector.isDue(nowMs);
        const overdue = isDue ? this.remover.collectExpired(store, BATCH_ENTRIES, nowMs) : 0;
        // Where looking for expired entries takes long, it is no reason to refuse a write.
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

  /** A batch. What the disk of a tiered store cannot take now stays in memory. */
  private evictAlive({ engine, tier }: StoreShards, maxEntries: number, nowMs: number): number {
    const batch = tier?.disk.isFull === true ? 0 : Math.min(this.batchEntries, maxEntries);
    if (batch === 0) return 0;
    const before = engine.usedBytes;
    const gone = tier === undefined ? engine.evict(batch, nowMs, this.visit) : this.demote(engine, tier, batch, nowMs);
    this.batchEntries = before - engine.usedBytes > LONG_BYTES ? 1 : BATCH_ENTRIES;
    return gone;
  }

  /** Large collections stay in the memory of a tiered store, so offering one is no progress. */
  private demote(engine: StoreEngine, tier: StoreTier, batch: number, nowMs: number): number {
    for (let attempt = 0; attempt < MAX_PINNED_BATCHES; attempt++) {
      const pinnedBefore = tier.pinnedOffers;
      const offered = engine.evict(batch, nowMs, this.visit);
      const gone = offered - (tier.pinnedOffers - pinnedBefore);
      if (gone > 0 || offered === 0) return gone;
    }
    return 0;
  }
}

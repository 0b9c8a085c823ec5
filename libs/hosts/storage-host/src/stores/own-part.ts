/**
 * Decides how much of a full store this node evicts if other nodes are the primaries of the rest. Each shrinks only its
 * own part to its share of the store's allowance. If each evicted for all, the store would be empty before they
 * received each other's evictions.
 *
 * A share follows the number of partitions, unless some are much larger than the rest. The primaries then keep their
 * ordinary partitions equally large (ordinary-partitions.ts), and the policy decides how much a large partition keeps.
 */
import type { StoreEngine } from '#libs/data/engine';
import { OrdinaryPartitions } from './ordinary-partitions.js';

/** Nodes hold parts of different sizes, so each keeps at least this much of its share. */
const KEPT_SHARE = 0.9;
/**
 * Below this count, entries are evicted one at a time, oldest first, because all primaries together would evict too
 * many. Fewer entries also say too little about the ordinary partitions.
 */
const FEW_ENTRIES = 64;
/**
 * If this node holds only some partitions, the other primaries may not be full, and then evict nothing. So it returns
 * to its plain share once the goal is less than this share of its usage, which by default is above the limit.
 */
const PARTIAL_GOAL_SHARE = 0.9;
/** Times within one such step are ordered by partition number, because nodes record them slightly differently. */
const AGE_STEP_MS = 128;
/** For records of other primaries, the excess is recomputed once per this many calls. */
const CHECK_EVERY = 32;

/** The part of a store's engine that this class uses. */
type HeldEntries = Pick<StoreEngine, 'partitionCount' | 'usedBytes' | 'policy' | 'count' | 'expiringCount'> & {
  readonly collector: Pick<StoreEngine['collector'], 'isOwn'>;
};

export class OwnPart {
  private asked = 0;
  private hadExcess = false;
  /**
   * The results of {@link tally}: the counted entries here, those that this node leads, and the partitions that have any of
   * each.
   */
  private entries = 0;
  private ownEntries = 0;
  private held = 0;
  private led = 0;
  /** The counted entries by partition. */
  private readonly counts: Float64Array;
  private readonly ordinary: OrdinaryPartitions;

  constructor(
    private readonly engine: HeldEntries,
    /** By partition, when its last long entry was stored. */
    private readonly storedAtMs: Float64Array,
    /** By partition, 1 if this node holds a replica. */
    private readonly heldPartitions: Uint8Array,
    public hasOtherPrimaries: boolean,
  ) {
    this.counts = new Float64Array(engine.partitionCount);
    this.ordinary = new OrdinaryPartitions(heldPartitions, engine.collector);
  }

  /** Estimates the memory of the entries that this node leads, assuming that all entries have the same size. */
  get usedBytes(): number {
    const { usedBytes } = this.engine;
    if (!this.hasOtherPrimaries) return usedBytes;
    this.tally(false);
    return this.ownEntries === this.entries ? usedBytes : (usedBytes * this.ownEntries) / this.entries;
  }

  /** Estimates the memory of the partitions in which other primaries have something to evict. */
  get evictableElsewhereBytes(): number {
    if (!this.hasOtherPrimaries) return 0;
    const { engine, evictsOnlyExpiring } = this;
    let entries = 0;
    let elsewhere = 0;
    for (let partition = 0; partition < engine.partitionCount; partition++) {
      const count = engine.count(partition);
      entries += count;
      if (!engine.collector.isOwn(partition) && this.count(partition, evictsOnlyExpiring) > 0) elsewhere += count;
    }
    return (engine.usedBytes * elsewhere) / Math.max(entries, 1);
  }

  /** Returns how many entries this node may evict to reduce usage to `goalBytes`. */
  excess(goalBytes: number): number {
    if (!this.hasOtherPrimaries) return Infinity;
    this.tally(this.evictsOnlyExpiring);
    const { entries, ownEntries, held, led } = this;
    const { usedBytes } = this.engine;
    if (entries < FEW_ENTRIES) return usedBytes > goalBytes && this.hasOldest() ? 1 : 0;
    const kept = (goalBytes / Math.max(usedBytes, 1)) * KEPT_SHARE;
    const aboveShare = ownEntries - entries * (led / held) * kept;
    const isUneven = this.ordinary.measure(this.counts) && this.ordinary.entries >= FEW_ENTRIES;
    const mayWait = goalBytes >= usedBytes * PARTIAL_GOAL_SHARE || !this.heldPartitions.includes(0);
    return Math.max(0, Math.ceil(isUneven && mayWait ? this.unevenExcess(aboveShare, kept) : aboveShare));
  }

  /**
   * A primary above its share evicts only until its ordinary partitions fall behind the others'. A primary below its
   * share evicts too while they are ahead. The tolerance favors the primaries with the fewest entries.
   *
   * Invariant: some primary has an excess, because `ahead` adds up to 0 over all primaries.
   */
  private unevenExcess(aboveShare: number, kept: number): number {
    const { ownEntries, entries, ordinary } = this;
    const ownShare = ordinary.evenEntries / ordinary.entries;
    const ahead = ordinary.ownEntries - ordinary.evenEntries + ordinary.tolerance * (ownEntries / entries - ownShare);
    const aboveKept = ahead + ordinary.evenEntries * (1 - kept);
    // The policy also takes victims from the large partitions.
    const victims = (aboveKept * ownEntries) / Math.max(ordinary.ownEntries, 1);
    return Math.min(ownEntries, Math.max(ahead, Math.min(aboveShare, victims)));
  }

  /** A cheap, cached check of {@link excess}, for a record of another primary. */
  hasExcess(goalBytes: number): boolean {
    if (this.asked++ % CHECK_EVERY === 0) this.hadExcess = this.excess(goalBytes) > 0;
    return this.hadExcess;
  }

  private get evictsOnlyExpiring(): boolean {
    const { name, scope } = this.engine.policy;
    return scope === 'volatile' || name === 'ttl-only';
  }

  private count(partition: number, onlyExpiring: boolean): number {
    return onlyExpiring ? this.engine.expiringCount(partition) : this.engine.count(partition);
  }

  private tally(onlyExpiring: boolean): void {
    const { engine } = this;
    this.entries = this.ownEntries = this.held = this.led = 0;
    for (let partition = 0; partition < engine.partitionCount; partition++) {
      const count = this.count(partition, onlyExpiring);
      this.counts[partition] = count;
      if (count === 0) continue;
      this.entries += count;
      this.held++;
      if (!engine.collector.isOwn(partition)) continue;
      this.ownEntries += count;
      this.led++;
    }
  }

  /** Whether this node leads the least recently written partition among those with evictable entries. */
  private hasOldest(): boolean {
    const { engine, storedAtMs, evictsOnlyExpiring } = this;
    let [oldest, oldestStep] = [-1, Infinity];
    for (let partition = 0; partition < engine.partitionCount; partition++) {
      const count = this.count(partition, evictsOnlyExpiring);
      const step = Math.floor(storedAtMs[partition] / AGE_STEP_MS);
      if (count === 0 || step >= oldestStep) continue;
      [oldest, oldestStep] = [partition, step];
    }
    return oldest >= 0 && engine.collector.isOwn(oldest);
  }
}

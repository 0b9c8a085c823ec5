/**
 * How much of a full store this node is to evict, where other nodes are primaries of the rest: each brings its own part down to its share of what
 * the store may use, and leaves the others theirs. If each of them evicted for all, nothing would be left before they heard of each other.
 */
import type { StoreEngine } from '#libs/data/engine';

/** Nodes hold parts of different sizes: so much of its share each keeps at least. */
const KEPT_SHARE = 0.9;
/** Fewer entries go one after the other, the oldest first, since all primaries together would take too many. */
const FEW_ENTRIES = 64;
/** Entries that were stored at the same time but for this go by the number of their partition: nodes note it a little differently. */
const AGE_STEP_MS = 128;
/** For records of other primaries it is looked at again after so many. */
const CHECK_EVERY = 32;

/** What it needs to know of a store. */
type HeldEntries = Pick<StoreEngine, 'partitionCount' | 'usedBytes' | 'policy' | 'count' | 'expiringCount'> & {
  readonly collector: Pick<StoreEngine['collector'], 'isOwn'>;
};

export class OwnPart {
  private asked = 0;
  private hadExcess = false;
  /** What {@link tally} has found: entries here, those that this node decides about, and partitions with any of either. */
  private entries = 0;
  private ownEntries = 0;
  private held = 0;
  private led = 0;

  constructor(
    private readonly engine: HeldEntries,
    /** By partition, when its last long entry was stored. */
    private readonly storedAtMs: Float64Array,
    private readonly hasOtherPrimaries: boolean,
  ) {}

  /** What the entries that this node decides about use, as if all were of one length. */
  get usedBytes(): number {
    const { usedBytes } = this.engine;
    if (!this.hasOtherPrimaries) return usedBytes;
    this.tally();
    return this.ownEntries === this.entries ? usedBytes : (usedBytes * this.ownEntries) / this.entries;
  }

  /** Entries that this node may evict so that no more than `goalBytes` are used. */
  excess(goalBytes: number): number {
    if (!this.hasOtherPrimaries) return Infinity;
    this.tally();
    const { entries, ownEntries, held, led } = this;
    const { usedBytes } = this.engine;
    if (entries < FEW_ENTRIES) return usedBytes > goalBytes && this.hasOldest() ? 1 : 0;
    const share = (goalBytes / Math.max(usedBytes, 1)) * (led / Math.max(held, 1));
    return Math.max(0, Math.ceil(ownEntries - entries * share * KEPT_SHARE));
  }

  /** The same for a record of another primary, in short. */
  hasExcess(goalBytes: number): boolean {
    if (this.asked++ % CHECK_EVERY === 0) this.hadExcess = this.excess(goalBytes) > 0;
    return this.hadExcess;
  }

  private tally(): void {
    const { engine } = this;
    this.entries = this.ownEntries = this.held = this.led = 0;
    for (let partition = 0; partition < engine.partitionCount; partition++) {
      const count = engine.count(partition);
      if (count === 0) continue;
      this.entries += count;
      this.held++;
      if (!engine.collector.isOwn(partition)) continue;
      this.ownEntries += count;
      this.led++;
    }
  }

  /** Whether this node decides about the partition that has been given nothing for the longest time, of those with something that may go. */
  private hasOldest(): boolean {
    const { engine, storedAtMs } = this;
    const { name, scope } = engine.policy;
    const onlyExpiring = scope === 'volatile' || name === 'ttl-only';
    let [oldest, oldestStep] = [-1, Infinity];
    for (let partition = 0; partition < engine.partitionCount; partition++) {
      const count = onlyExpiring ? engine.expiringCount(partition) : engine.count(partition);
      const step = Math.floor(storedAtMs[partition] / AGE_STEP_MS);
      if (count === 0 || step >= oldestStep) continue;
      [oldest, oldestStep] = [partition, step];
    }
    return oldest >= 0 && engine.collector.isOwn(oldest);
  }
}

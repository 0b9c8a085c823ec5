/**
 * Compares the primaries of a store by their ordinary partitions: those that a prefix or a hash tag has not made much
 * larger than the rest. Hashing gives all ordinary partitions the same kind of keys, so their size shows how long a
 * primary keeps its entries. A primary whose ordinary partitions are smaller than the others' evicts more useful entries
 * than they do. That holds under every policy, and needs no messages, because a replica knows the sizes.
 */

/** A partition is large if it exceeds a multiple of the mean of the ordinary ones, plus a margin for chance. */
const LARGE_FACTOR = 3;
const LARGE_MARGIN_ENTRIES = 8;
/** Very large partitions raise the mean and hide smaller ones, so the mean is recomputed up to this many times. */
const MAX_PASSES = 4;
/** The tolerance of a comparison: a share of the ordinary entries, plus a multiple of its square root for chance. */
const TOLERATED_SHARE = 0.1;
const TOLERATED_DEVIATIONS = 3;

export class OrdinaryPartitions {
  /** The results of {@link measure}: the entries of the ordinary partitions, and those that this node leads. */
  entries = 0;
  ownEntries = 0;
  /** The part of {@link entries} that this node would lead if all ordinary partitions had the same size. */
  evenEntries = 0;

  constructor(
    /** By partition, 1 if this node holds a replica. An empty partition counts too. */
    private readonly held: Uint8Array,
    private readonly roles: { isOwn(partition: number): boolean },
  ) {}

  /** The difference in entries that chance can explain. */
  get tolerance(): number {
    return TOLERATED_SHARE * this.entries + TOLERATED_DEVIATIONS * Math.sqrt(this.entries);
  }

  /** `counts` has the entries of each partition. Returns false if no partition is large. */
  measure(counts: Float64Array): boolean {
    const { held, roles } = this;
    let mostEntries = Infinity;
    for (let pass = 0; pass < MAX_PASSES; pass++) {
      let partitions = 0;
      let led = 0;
      let largest = 0;
      this.entries = this.ownEntries = 0;
      for (let partition = 0; partition < counts.length; partition++) {
        const count = counts[partition];
        if (count > mostEntries || (count === 0 && held[partition] === 0)) continue;
        partitions++;
        this.entries += count;
        largest = Math.max(largest, count);
        if (!roles.isOwn(partition)) continue;
        led++;
        this.ownEntries += count;
      }
      this.evenEntries = (this.entries * led) / partitions;
      mostEntries = (LARGE_FACTOR * this.entries) / partitions + LARGE_MARGIN_ENTRIES;
      if (largest <= mostEntries) return pass > 0;
    }
    return true;
  }
}

/** Counts durations in buckets that grow exponentially, without keeping samples (the simplest form of HdrHistogram). */

/** Nodes exchange the buckets of these scales, so a scale must not change. */
const SCALES = {
  /** One bucket for each power of two, from half a microsecond to four seconds. */
  coarse: { unitMicros: 0.5, unitBits: 23, subBits: 0 },
  /** Eight buckets for each power of two, from a microsecond to 18 minutes. */
  fine: { unitMicros: 1, unitBits: 30, subBits: 3 },
} as const;

export class LatencyHistogram {
  readonly counts: Float64Array;
  isEmpty = true;
  private readonly unitsPerMs: number;
  private readonly maxUnits: number;
  private readonly subBits: number;

  constructor(scale: keyof typeof SCALES) {
    const { unitMicros, unitBits, subBits } = SCALES[scale];
    this.unitsPerMs = 1000 / unitMicros;
    this.maxUnits = 2 ** unitBits - 1;
    this.subBits = subBits;
    this.counts = new Float64Array((unitBits - subBits + 1) << subBits);
  }

  /** Records that `count` operations took `ms` each. */
  record(ms: number, count: number): void {
    const units = Math.min(Math.max(ms * this.unitsPerMs, 0), this.maxUnits) | 0;
    const shift = Math.max(0, 31 - Math.clz32(units) - this.subBits);
    this.counts[(shift << this.subBits) + (units >>> shift)] += count;
    this.isEmpty = false;
  }

  /** Moves all durations to `target`, multiplied by `factor`. Each is taken to be in the middle of its bucket. */
  moveTo(target: LatencyHistogram, factor: number): void {
    const { counts } = this;
    for (let bucket = 0; bucket < counts.length; bucket++) {
      if (counts[bucket] === 0) continue;
      const middleMs = (this.limitMicros(bucket - 1) + this.limitMicros(bucket)) / 2000;
      target.record(factor * middleMs, counts[bucket]);
    }
    counts.fill(0);
    this.isEmpty = true;
  }

  /** Returns the exclusive upper limit and the count of each bucket that is not empty. */
  buckets(): (readonly [limitMicros: number, count: number])[] {
    return [...this.counts].flatMap((count, bucket) =>
      count === 0 ? [] : [[this.limitMicros(bucket), count] as const],
    );
  }

  /** Returns the duration that a share `quantile` (0 to 1) of the operations did not exceed, or 0 if there were none. */
  quantileMicros(quantile: number): number {
    let rank = Math.max(1, Math.ceil(quantile * this.counts.reduce((sum, count) => sum + count)));
    const bucket = this.counts.findIndex((count) => (rank -= count) <= 0);
    return bucket < 0 ? 0 : this.limitMicros(bucket);
  }

  private limitMicros(bucket: number): number {
    const shift = Math.max(0, (bucket >> this.subBits) - 1);
    return ((bucket - (shift << this.subBits) + 1) * 2 ** shift * 1000) / this.unitsPerMs;
  }
}

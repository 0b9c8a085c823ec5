/** A histogram of durations with a fixed size. It is exact to 1 µs below 256 µs, and to 1 % above. Recording allocates nothing. */

const PRECISION_BITS = 7;
const BUCKETS_PER_DOUBLING = 2 ** PRECISION_BITS;
const MAX_MICROS = 2 ** 31 - 1;

function bucketOf(micros: number): number {
  const shift = Math.max(31 - Math.clz32(micros) - PRECISION_BITS, 0);
  return shift * BUCKETS_PER_DOUBLING + (micros >>> shift);
}

function highestMicrosIn(bucket: number): number {
  const shift = Math.max(Math.floor(bucket / BUCKETS_PER_DOUBLING) - 1, 0);
  return (bucket - shift * BUCKETS_PER_DOUBLING + 1) * 2 ** shift - 1;
}

export class Histogram {
  /** Pass the `counts` of another histogram to restore it, for example in another thread. */
  constructor(readonly counts: Uint32Array = new Uint32Array(bucketOf(MAX_MICROS) + 1)) {}

  get count(): number {
    return this.counts.reduce((sum, count) => sum + count, 0);
  }

  record(ms: number): void {
    this.counts[bucketOf(Math.min(Math.max(Math.round(ms * 1_000), 0), MAX_MICROS))]++;
  }

  add(other: Histogram): void {
    for (const [bucket, count] of other.counts.entries()) this.counts[bucket] += count;
  }

  /** The duration that `percent` per cent of the recorded ones do not exceed (nearest rank). Throws if there are none. */
  percentileMs(percent: number): number {
    // The small term keeps a rounding error, as in 99.9 % of 1,000, from raising the rank.
    let remaining = Math.max(Math.ceil((percent * this.count) / 100 - 1e-6), 1);
    for (const [bucket, count] of this.counts.entries()) {
      remaining -= count;
      if (remaining <= 0) return highestMicrosIn(bucket) / 1_000;
    }
    throw new RangeError('percentile of no values');
  }
}

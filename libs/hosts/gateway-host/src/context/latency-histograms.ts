/** A latency histogram per command, with eight buckets for each power of two microseconds. */

const SUB_BITS = 3;
const SUB_BUCKETS = 1 << SUB_BITS;
const MAX_MICROS = 2 ** 30 - 1;
const BUCKETS = bucketOf(MAX_MICROS) + 1;

export class LatencyHistograms {
  /** By command id. A command gets its histogram when it is first used. */
  private readonly counts: (Float64Array | undefined)[];

  constructor(commandIds: number) {
    this.counts = new Array<Float64Array | undefined>(commandIds).fill(undefined);
  }

  add(commandId: number, ms: number, calls: number): void {
    const counts = (this.counts[commandId] ??= new Float64Array(BUCKETS));
    counts[bucketOf(Math.min(Math.max(ms * 1000, 0), MAX_MICROS) | 0)] += calls;
  }

  /** Returns the exclusive upper limit in microseconds and the count of each bucket that is not empty. */
  bucketsOf(commandId: number): (readonly [limitMicros: number, count: number])[] {
    return [...(this.counts[commandId] ?? [])].flatMap((count, bucket) =>
      count === 0 ? [] : [[limitOf(bucket), count] as const],
    );
  }

  reset(): void {
    this.counts.fill(undefined);
  }
}

function bucketOf(micros: number): number {
  if (micros < SUB_BUCKETS) return micros;
  const shift = 31 - Math.clz32(micros) - SUB_BITS;
  return shift * SUB_BUCKETS + (micros >>> shift);
}

function limitOf(bucket: number): number {
  const shift = Math.max(0, (bucket >>> SUB_BITS) - 1);
  return (bucket - shift * SUB_BUCKETS + 1) * 2 ** shift;
}

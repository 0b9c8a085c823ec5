/** Time buckets, and the functions that turn the samples of one into a value. */
import type { Samples } from './chunk-codec.js';

/** Rules store the indexes, so only append to this list. */
export const AGGREGATORS = [
  'avg',
  'sum',
  'min',
  'max',
  'range',
  'count',
  'countnan',
  'countall',
  'std.p',
  'std.s',
  'var.p',
  'var.s',
  'first',
  'last',
  'twa',
] as const;
export type Aggregator = (typeof AGGREGATORS)[number];

export interface BucketGrid {
  readonly bucketMs: number;
  /** A time at which a bucket starts. */
  readonly alignment: number;
}

export interface Sample {
  readonly time: number;
  readonly value: number;
}

export function aggregatorNamed(name: string | undefined): Aggregator | undefined {
  return AGGREGATORS.find((aggregator) => aggregator === name?.toLowerCase());
}

/** The first bucket may start before 0. */
export function bucketStart({ bucketMs, alignment }: BucketGrid, time: number): number {
  const rest = (time - alignment) % bucketMs;
  return time - (rest < 0 ? rest + bucketMs : rest);
}

/** Takes the samples of a bucket in ascending or descending order. Only `nanCount` counts those that are NaN. */
export class Bucket {
  count = 0;
  nanCount = 0;
  private sum = 0;
  private min = 0;
  private max = 0;
  /** Welford's running mean, and the sum of the squared distances from it. */
  private mean = 0;
  private squares = 0;
  private firstTime = 0;
  private first = 0;
  private lastTime = 0;
  private last = 0;
  /** The area under the line through the samples. */
  private area = 0;
  /** Whether an aggregator needs more than the sum and the counts. */
  private readonly isDetailed: boolean;

  constructor(aggregators: readonly Aggregator[]) {
    this.isDetailed = aggregators.some((name) => name !== 'avg' && name !== 'sum' && !name.startsWith('count'));
  }

  clear(): void {
    this.count = this.nanCount = this.sum = this.mean = this.squares = this.area = 0;
  }

  /** Adds the samples from index `start` up or down to `end`, which is excluded. */
  add({ times, values }: Samples, start: number, end: number): void {
    const step = start < end ? 1 : -1;
    // Only a run with NaN, or an aggregator that needs more than the sum, takes the samples one by one.
    let sum = this.isDetailed ? Number.NaN : +this.sum;
    for (let i = start; i !== end; i += step) sum += values[i];
    if (Number.isNaN(sum)) for (let i = start; i !== end; i += step) this.addSample(times[i], values[i]);
    else {
      this.sum = sum;
      this.count += step * (end - start);
    }
  }

  /** Whether the bucket has a sample that the aggregator counts. */
  hasSamplesFor(aggregator: Aggregator): boolean {
    if (aggregator === 'countnan') return this.nanCount > 0;
    return this.count > 0 || (aggregator === 'countall' && this.nanCount > 0);
  }

  valueOf(aggregator: Exclude<Aggregator, 'twa'>): number {
    const { count } = this;
    if (aggregator === 'countnan') return this.nanCount;
    if (aggregator === 'countall') return count + this.nanCount;
    if (count === 0) return aggregator === 'sum' || aggregator === 'count' ? 0 : Number.NaN;
    switch (aggregator) {
      case 'avg':
        return this.sum / count;
      case 'range':
        return this.max - this.min;
      case 'var.p':
        return this.squares / count;
      case 'var.s':
        return this.squares / Math.max(1, count - 1);
      case 'std.p':
        return Math.sqrt(this.valueOf('var.p'));
      case 'std.s':
        return Math.sqrt(this.valueOf('var.s'));
      default:
        return this[aggregator];
    }
  }

  /** Averages the line through the samples over a period. Without a neighbour on one side, the period ends at the outermost sample. */
  timeWeighted(from: number, to: number, before: Sample | undefined, after: Sample | undefined): number {
    if (this.count === 0) return before && after ? interpolate(before, after, (from + to) / 2) : Number.NaN;
    const { firstTime, first, lastTime, last } = this;
    let { area } = this;
    if (before)
      area += ((interpolate(before, { time: firstTime, value: first }, from) + first) / 2) * (firstTime - from);
    if (after) area += ((last + interpolate({ time: lastTime, value: last }, after, to)) / 2) * (to - lastTime);
    const width = (after ? to : lastTime) - (before ? from : firstTime);
    return width === 0 ? last : area / width;
  }

  addSample(time: number, value: number): void {
    if (Number.isNaN(value)) return void this.nanCount++;
    const count = ++this.count;
    this.sum += value;
    const distance = value - this.mean;
    this.mean += distance / count;
    this.squares += distance * (value - this.mean);
    if (count === 1) {
      this.firstTime = this.lastTime = time;
      this.first = this.last = this.min = this.max = value;
    } else if (time > this.lastTime) {
      this.area += ((this.last + value) / 2) * (time - this.lastTime);
      this.lastTime = time;
      this.last = value;
    } else {
      this.area += ((this.first + value) / 2) * (this.firstTime - time);
      this.firstTime = time;
      this.first = value;
    }
    if (value < this.min) this.min = value;
    if (value > this.max) this.max = value;
  }
}

function interpolate(a: Sample, b: Sample, time: number): number {
  return a.value + ((b.value - a.value) * (time - a.time)) / (b.time - a.time);
}

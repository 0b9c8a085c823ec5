/** Evaluates a range query on one series. */
import { errorText } from '#libs/foundation/kernel';
import { refuse } from '../module-types/refusing-command.js';
import { type Aggregator, Bucket, type BucketGrid, bucketStart, type Sample } from './aggregators.js';
import { cursor, type Direction, SampleCursor } from './sample-cursor.js';
import { MAX_TIME, refuseTsdb } from './series-type.js';
import { series } from './series.js';

/** Bounds the memory of one command's results, which several aggregators can make far larger than the series. */
export const MAX_RESULT_NUMBERS = 2 ** 25;
/** Bounds the work of one command for EMPTY, which does not depend on the size of its series. */
const MAX_EMPTY_VALUES = 2 ** 20;
const TOO_MANY_EMPTY = `the reply would have more than ${MAX_EMPTY_VALUES} values of empty buckets: use COUNT, a shorter period or longer buckets`;
const GAP_NUMBERS = 6;

export interface Aggregation extends BucketGrid {
  readonly aggregators: readonly Aggregator[];
  /** What is added to a bucket's start to give its timestamp. */
  readonly offsetMs: number;
  readonly reportsEmpty: boolean;
}

export interface RangeQuery {
  readonly from: number;
  readonly to: number;
  readonly direction: Direction;
  readonly count: number;
  readonly times?: ReadonlySet<number> | undefined;
  readonly values?: readonly [min: number, max: number] | undefined;
  readonly aggregation?: Aggregation | undefined;
}

/**
 * The rows of a result, one after another. Each has a timestamp, and a value for each aggregator or else one.
 * Until {@link fillGaps}, a gap stands for consecutive buckets without samples. It has their negated count, the start of the
 * first one, and the time and value of the numbers before and after them. A missing number has the value NaN.
 */
export type Rows = number[];
type Neighbours = readonly [before: Sample | undefined, after: Sample | undefined];

const neighbours = new SampleCursor();

/** Rows travel between the nodes of a cluster in this form. */
export function bytesOfRows(rows: Rows): Uint8Array {
  return new Uint8Array(Float64Array.from(rows).buffer);
}

export function rowsOfBytes(bytes: Uint8Array): Float64Array {
  return new Float64Array(new Uint8Array(bytes).buffer, 0, bytes.length >>> 3);
}

export function rowWidth({ aggregation }: RangeQuery): number {
  return 1 + (aggregation?.aggregators.length ?? 1);
}

/**
 * Reads the open series from `earliest` on. `latest` is the row of a compaction's open bucket. Refuses a result of more than
 * `maxNumbers`.
 */
export function readRange(
  query: RangeQuery,
  earliest: number,
  latest?: ArrayLike<number>,
  maxNumbers = MAX_RESULT_NUMBERS,
): Rows {
  const isNewest = latest?.length === 2 && (series.count === 0 || latest[0] > series.lastTime);
  for (const each of [cursor, neighbours]) each.open(isNewest ? latest : undefined);
  const read = new RangeRead(query, earliest, maxNumbers);
  if (query.aggregation === undefined) read.addSamples();
  else read.addBuckets(query.aggregation);
  return read.rows;
}

/** Builds the empty buckets of all results of a command. Refuses too many before it builds any. */
export function fillGaps(results: readonly ArrayLike<number>[], query: RangeQuery): readonly ArrayLike<number>[] {
  const { aggregation, direction } = query;
  if (aggregation?.reportsEmpty !== true) return results;
  const { aggregators, bucketMs, offsetMs } = aggregation;
  const width = rowWidth(query);
  let count = 0;
  for (const rows of results)
    for (let at = 0; at < rows.length; at += rows[at] < 0 ? GAP_NUMBERS : width) count -= Math.min(0, rows[at]);
  if (count * aggregators.length > MAX_EMPTY_VALUES) refuseTsdb(TOO_MANY_EMPTY);
  const empty = new Bucket(aggregators);
  return results.map((rows) => {
    const filled: Rows = [];
    for (let at = 0; at < rows.length; at += rows[at] < 0 ? GAP_NUMBERS : width) {
      if (rows[at] >= 0) {
        for (let i = at; i < at + width; i++) filled.push(rows[i]);
        continue;
      }
      const [before, after] = [at + 2, at + 4].map((i) => ({ time: rows[i], value: rows[i + 1] }));
      for (let nth = 0, start = rows[at + 1]; nth < -rows[at]; nth++, start += direction * bucketMs) {
        filled.push(start + offsetMs);
        for (const aggregator of aggregators) {
          if (aggregator === 'twa') filled.push(empty.timeWeighted(start, start + bucketMs, before, after));
          else filled.push(aggregator === 'last' ? before.value : empty.valueOf(aggregator));
        }
      }
    }
    return filled;
  });
}

class RangeRead {
  readonly rows: Rows = [];
  private rowCount = 0;
  /** The part of the query's period between the first and the last visible sample. */
  private readonly from: number;
  private readonly to: number;
  private readonly isFiltered: boolean;
  /** Whether the cursor stands at a sample. */
  private hasSample: boolean;
  /** The last result of {@link around}. It keeps each bucket of a long run of NaN from searching the whole run. */
  private near: Neighbours | undefined;

  constructor(
    private readonly query: RangeQuery,
    private readonly earliest: number,
    private readonly maxNumbers: number,
  ) {
    const { from, to, direction, aggregation } = query;
    const needsEnds = aggregation?.reportsEmpty === true;
    this.from = Math.max(from, needsEnds ? (cursor.sampleFrom(earliest, 1)?.time ?? Infinity) : earliest);
    this.to = Math.min(to, needsEnds ? (cursor.sampleFrom(MAX_TIME, -1)?.time ?? -1) : MAX_TIME);
    this.isFiltered = query.times !== undefined || query.values !== undefined;
    this.hasSample = this.from <= this.to && cursor.seek(direction === 1 ? this.from : this.to, direction);
  }

  addSamples(): void {
    const { direction, count } = this.query;
    for (; this.isInRange() && this.rowCount < count; this.hasSample = cursor.settle(direction)) {
      const time = cursor.samples.times[cursor.index];
      const value = cursor.samples.values[cursor.index];
      if (!this.isFiltered || this.accepts(time, value)) this.beginRow(time).push(value);
      cursor.index += direction;
    }
  }

  addBuckets(aggregation: Aggregation): void {
    const { aggregators, bucketMs, offsetMs, reportsEmpty } = aggregation;
    const { direction, count } = this.query;
    const bucket = new Bucket(aggregators);
    let start = bucketStart(aggregation, direction === 1 ? this.from : this.to);
    for (; this.from <= this.to && this.rowCount < count; start += direction * bucketMs) {
      if (reportsEmpty ? start > this.to || start + bucketMs <= this.from : !this.isInRange()) return;
      if (!reportsEmpty) start = bucketStart(aggregation, cursor.samples.times[cursor.index]);
      this.fill(bucket, Math.max(start, this.from), Math.min(start + bucketMs - 1, this.to));
      if (!reportsEmpty && !aggregators.some((aggregator) => bucket.hasSamplesFor(aggregator))) continue;
      const row = this.beginRow(Math.max(0, start + offsetMs));
      for (const aggregator of aggregators) row.push(this.valueOf(bucket, aggregator, start, start + bucketMs));
      if (reportsEmpty) start += direction * bucketMs * this.addGap(aggregation, start + direction * bucketMs);
    }
  }

  /** Adds the buckets from `start` until that of the next sample, or the last one of the period. Returns their number. */
  private addGap(aggregation: Aggregation, start: number): number {
    const { aggregators, bucketMs } = aggregation;
    const { direction } = this.query;
    const next = this.isInRange() ? cursor.samples.times[cursor.index] : direction === 1 ? this.to : this.from;
    const distance = direction * (bucketStart(aggregation, next) - start);
    const count = Math.min(Math.round(distance / bucketMs), this.query.count - this.rowCount);
    if (count <= 0) return 0;
    const isNeeded = aggregators.includes('last') || aggregators.includes('twa');
    this.rows.push(-count, start);
    for (const sample of isNeeded ? this.around(start) : [undefined, undefined])
      this.rows.push(sample?.time ?? 0, sample?.value ?? Number.NaN);
    this.rowCount += count;
    return count;
  }

  private isInRange(): boolean {
    const time = cursor.samples.times[cursor.index];
    return this.hasSample && time >= this.from && time <= this.to;
  }

  /** Moves the cursor over the samples of a period. */
  private fill(bucket: Bucket, from: number, to: number): void {
    const { direction } = this.query;
    const { samples } = cursor;
    bucket.clear();
    for (; this.hasSample; this.hasSample = cursor.settle(direction)) {
      const start = cursor.index;
      const end = (cursor.index = direction === 1 ? samples.countBelow(to + 1) : samples.countBelow(from) - 1);
      if (direction * (end - start) <= 0) return void (cursor.index = start);
      if (!this.isFiltered) bucket.add(samples, start, end);
      else {
        for (let i = start; i !== end; i += direction)
          if (this.accepts(samples.times[i], samples.values[i])) bucket.addSample(samples.times[i], samples.values[i]);
      }
      if (end >= 0 && end < samples.count) return;
    }
  }

  private accepts(time: number, value: number): boolean {
    const { times, values } = this.query;
    return times?.has(time) !== false && (values === undefined || (value >= values[0] && value <= values[1]));
  }

  private valueOf(bucket: Bucket, aggregator: Aggregator, start: number, end: number): number {
    if (aggregator === 'last' && bucket.count === 0) return this.around(start)[0]?.value ?? Number.NaN;
    if (aggregator !== 'twa') return bucket.valueOf(aggregator);
    const from = Math.max(start, this.query.from);
    const [before] = this.around(from);
    const [, after] = this.around(Math.min(end, this.query.to + 1));
    return bucket.timeWeighted(from, Math.min(end, this.query.to), before, after);
  }

  /** Returns the last visible number before a time, and the first number from that time on. */
  private around(time: number): Neighbours {
    const { near } = this;
    if (near === undefined || time <= (near[0]?.time ?? -Infinity) || time > (near[1]?.time ?? Infinity))
      this.near = [neighbours.sampleFrom(time - 1, -1, true), neighbours.sampleFrom(time, 1, true)];
    const [before, after] = this.near!;
    return [before !== undefined && before.time >= this.earliest ? before : undefined, after];
  }

  private beginRow(time: number): Rows {
    if (this.rows.length >= this.maxNumbers) refuse(errorText('REPLY_OVER_LIMIT'));
    this.rowCount++;
    this.rows.push(time);
    return this.rows;
  }
}

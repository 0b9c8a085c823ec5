/** A plain model of a time series: a sorted list of samples, and aggregators as their definitions give them. */
export type Sample = readonly [time: number, value: number];

export const AGGREGATORS = 'avg sum min max range count countNaN countAll first last std.p std.s var.p var.s twa'.split(
  ' ',
);

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
const isNumber = ([, value]: Sample): boolean => !Number.isNaN(value);
const squares = (values: readonly number[]): number =>
  sum(values.map((value) => (value - sum(values) / values.length) ** 2));

export class ModelSeries {
  private stored: Sample[] = [];

  constructor(readonly retentionMs = 0) {}

  get lastTime(): number {
    return this.stored.at(-1)?.[0] ?? 0;
  }

  /** Includes those beyond the retention. */
  get all(): readonly Sample[] {
    return this.stored;
  }

  get samples(): Sample[] {
    return this.stored.filter(([time]) => this.isRetained(time));
  }

  /** Returns false if the sample is refused. */
  add(time: number, given: number, policy: string): boolean {
    const old = this.stored.find((sample) => sample[0] === time)?.[1];
    if (!this.isRetained(time)) return false;
    let value = given;
    if (old !== undefined) {
      const numbers = [old, given].filter((each) => !Number.isNaN(each));
      if (policy === 'block' || (numbers.length === 1 && policy !== 'first' && policy !== 'last')) return false;
      const results = { first: numbers[0], last: numbers.at(-1), sum: old + given };
      value = { ...results, min: Math.min(old, given), max: Math.max(old, given) }[policy] ?? Number.NaN;
    }
    const before = this.stored.filter((sample) => sample[0] < time);
    this.stored = [...before, [time, value], ...this.stored.filter((sample) => sample[0] > time)];
    return true;
  }

  remove(from: number, to: number): number {
    const count = this.samples.filter(([time]) => time >= from && time <= to).length;
    this.stored = this.stored.filter(([time]) => time < from || time > to);
    return count;
  }

  private isRetained(time: number): boolean {
    return this.retentionMs === 0 || time >= this.lastTime - this.retentionMs;
  }
}

export interface Buckets {
  readonly aggregator: string;
  readonly bucketMs: number;
  readonly alignment: number;
  readonly from?: number;
  readonly to?: number;
  readonly isEmptyShown?: boolean;
}

/** Returns each bucket's start and value. */
export function aggregate(samples: readonly Sample[], buckets: Buckets): Sample[] {
  const { aggregator, bucketMs, alignment, from = 0, to = Infinity, isEmptyShown = false } = buckets;
  const startOf = (time: number): number => Math.floor((time - alignment) / bucketMs) * bucketMs + alignment;
  const asked = samples.filter(([time]) => time >= from && time <= to);
  const starts = new Set(asked.map(([time]) => startOf(time)));
  const [first, last] = [Math.max(from, samples[0]?.[0]), Math.min(to, samples.at(-1)?.[0])];
  if (isEmptyShown && first <= last)
    for (let start = startOf(first); start <= last; start += bucketMs) starts.add(start);
  return [...starts]
    .sort((a, b) => a - b)
    .flatMap((start) => {
      const own = asked.filter(([time]) => startOf(time) === start);
      const counted =
        { countAll: own, countNaN: own.filter((each) => !isNumber(each)) }[aggregator] ?? own.filter(isNumber);
      if (counted.length === 0 && !isEmptyShown) return [];
      const numbers = samples.filter(isNumber);
      const before = numbers.findLast(([time]) => time < Math.max(start, from));
      if (aggregator === 'last' && counted.length === 0)
        return [[start, numbers.findLast(([time]) => time < start)?.[1] ?? Number.NaN]];
      if (aggregator !== 'twa')
        return [
          [
            start,
            valueOf(
              aggregator,
              counted.map(([, value]) => value),
            ),
          ],
        ];
      const after = numbers.find(([time]) => time >= start + bucketMs || time > to);
      return [[start, timeWeighted(counted, before, after, Math.max(start, from), Math.min(start + bucketMs, to))]];
    });
}

export function valueOf(aggregator: string, values: readonly number[]): number {
  if (aggregator.startsWith('count')) return values.length;
  if (values.length === 0) return aggregator === 'sum' ? 0 : Number.NaN;
  const variances = { p: squares(values) / values.length, s: squares(values) / Math.max(1, values.length - 1) };
  const [min, max] = [Math.min(...values), Math.max(...values)];
  return {
    ...{ avg: sum(values) / values.length, sum: sum(values), min, max, range: max - min },
    ...{ first: values[0], last: values.at(-1), 'var.p': variances.p, 'var.s': variances.s },
    ...{ 'std.p': Math.sqrt(variances.p), 'std.s': Math.sqrt(variances.s) },
  }[aggregator];
}

function timeWeighted(own: readonly Sample[], before: Sample, after: Sample, from: number, to: number): number {
  if (own.length === 0 && !(before && after)) return Number.NaN;
  const line = [before, ...own, after].filter(Boolean);
  const at = (time: number): number => {
    const next = line.findIndex((sample) => sample[0] >= time);
    if (line[next][0] === time) return line[next][1];
    const [[t0, v0], [t1, v1]] = [line[next - 1], line[next]];
    return v0 + ((v1 - v0) * (time - t0)) / (t1 - t0);
  };
  const times = [...(before ? [from] : []), ...own.map(([time]) => time), ...(after ? [to] : [])];
  const area = sum(times.slice(1).map((time, i) => ((at(time) + at(times[i])) / 2) * (time - times[i])));
  return times[0] === times.at(-1) ? at(times[0]) : area / (times.at(-1) - times[0]);
}

export function samplesOf(reply: readonly [number, string][]): Sample[] {
  return reply.map(([time, value]) => [time, Number(value)]);
}

/** Sums in another order may differ in their last digits. */
export function expectClose(actual: readonly Sample[], expected: readonly Sample[]): void {
  const isClose = (a: number, b: number): boolean => Math.abs(a - b) <= 1e-7 * (1 + Math.abs(b));
  const rounded = actual.map(([time, value], i) => [time, isClose(value, expected[i]?.[1]) ? expected[i][1] : value]);
  expect(rounded).toEqual(expected);
}

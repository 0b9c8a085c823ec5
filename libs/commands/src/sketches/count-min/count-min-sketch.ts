/** A count-min sketch (Cormode and Muthukrishnan, 2005) with little-endian u32 counters, which stop at their maximum. */
import { ByteWriter, viewFor } from '#libs/foundation/kernel';
import type { Request } from '../../arguments/request.js';
import { Grid, GRID_FIELDS } from '../base/grid.js';
import { integerIn, numberInKey } from '../base/sketch.js';

/** `count` is the sum of all increments. */
const FIELDS = { ...GRID_FIELDS, count: integerIn(0) };
export const MAX_COUNTER = 2 ** 32 - 1;
const COUNTER_BYTES = 4;

class CountMinSketch extends Grid<'count'> {
  protected readonly cellBytes = COUNTER_BYTES;

  /** Adds to the count of the item in an argument, and returns its estimate. An increment of 0 changes nothing. */
  increment(request: Request, index: number, increment: number): number {
    let estimate = MAX_COUNTER;
    this.beginItem(request, index);
    for (let row = 0; row < this.head.depth; row++) {
      const at = this.nextCell();
      const { view } = this.copies;
      const counter = Math.min(view.getUint32(at, true) + increment, MAX_COUNTER);
      estimate = Math.min(estimate, counter);
      if (increment === 0) continue;
      view.setUint32(at, counter, true);
      this.touch(at);
    }
    if (increment > 0) this.head.count = Math.min(this.head.count + increment, Number.MAX_SAFE_INTEGER);
    return estimate;
  }
}

export const sketch = new CountMinSketch(FIELDS);
export const source = new CountMinSketch(FIELDS);

/**
 * Replaces `sketch` with a weighted sum. `source` must be open while its weight is current. Weights may be negative, so only
 * the final counters have to be in range. Returns false if one is not.
 */
export function storeSum(weights: Iterable<number>): boolean {
  // Each sum is an f64, which is twice as long as its counter.
  const [sums, offsets, { pageBytes }] = [new ByteWriter(), new Map<number, number>(), sketch];
  let count = 0;
  for (const weight of weights) {
    count = exactSum(count, weight * source.head.count);
    for (const { keyBuffer, keyOffset, valueBuffer, valueOffset } of source.storedPages(0)) {
      const [number, counters] = [numberInKey(keyBuffer, keyOffset), viewFor(valueBuffer)];
      if (!offsets.has(number)) {
        offsets.set(number, sums.length);
        sums.reserve(2 * pageBytes);
        sums.length += 2 * pageBytes;
      }
      for (let i = 0, at = offsets.get(number)!; i < pageBytes; i += COUNTER_BYTES, at += 2 * COUNTER_BYTES)
        sums.view.setFloat64(
          at,
          exactSum(sums.view.getFloat64(at), weight * counters.getUint32(valueOffset + i, true)),
        );
    }
  }
  sketch.create({ width: sketch.head.width, depth: sketch.head.depth, count });
  for (const [number, sumsAt] of offsets) {
    const at = sketch.page(number);
    sketch.touch(at);
    for (let i = 0; i < pageBytes; i += COUNTER_BYTES) {
      const sum = sums.view.getFloat64(sumsAt + 2 * i);
      if (!(sum >= 0 && sum <= MAX_COUNTER)) return false;
      sketch.copies.view.setUint32(at + i, sum, true);
    }
  }
  return count >= 0;
}

/** Returns NaN if the sum may have been rounded. */
function exactSum(first: number, second: number): number {
  return Number.isSafeInteger(second) && Number.isSafeInteger(first + second) ? first + second : Number.NaN;
}

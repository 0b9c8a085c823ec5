/** A count-min sketch (Cormode and Muthukrishnan, 2005) with little-endian u32 counters, which stop at their maximum. */
import { ByteWriter, viewFor } from '#libs/foundation/kernel';
import type { Request } from '../../arguments/request.js';
import { DEPTH, Grid, WIDTH } from '../base/grid.js';
import { appendZeros, numberInKey } from '../base/sketch.js';

/** The sum of all increments. */
export const TOTAL = 2;
export const MAX_COUNTER = 2 ** 32 - 1;
const COUNTER_BYTES = 4;
const SUM_BYTES = 8;

export class CountMinSketch extends Grid {
  constructor() {
    super(TOTAL + 1, COUNTER_BYTES);
  }

  /** Adds to the count of the item in an argument, and returns its estimate. An increment of 0 changes nothing. */
  increment(request: Request, index: number, increment: number): number {
    let estimate = MAX_COUNTER;
    this.beginItem(request, index);
    for (let row = 0; row < this.depth; row++) {
      const at = this.nextCell();
      const { view } = this.copies;
      const counter = Math.min(view.getUint32(at, true) + increment, MAX_COUNTER);
      estimate = Math.min(estimate, counter);
      if (increment === 0) continue;
      view.setUint32(at, counter, true);
      this.touch(at);
    }
    if (increment > 0) this.set(TOTAL, Math.min(this.get(TOTAL) + increment, Number.MAX_SAFE_INTEGER));
    return estimate;
  }

  protected override hasValidHeader(): boolean {
    return super.hasValidHeader() && this.isInteger(TOTAL, 0);
  }
}

/** A weighted sum of sketches of one size. Weights may be negative, so only the final counters have to be in range. */
export class WeightedSum {
  private total = 0;
  private isExact = true;
  /** The sums as f64, and the offset of each page's among them. */
  private readonly sums = new ByteWriter();
  private readonly offsets = new Map<number, number>();

  add(source: CountMinSketch, weight: number): void {
    this.total = this.sum(this.total, weight * source.get(TOTAL));
    for (const { keyBuffer, keyOffset, valueBuffer, valueOffset, valueLength } of source.storedPages(0)) {
      let sumAt = this.offsetOf(numberInKey(keyBuffer, keyOffset), valueLength / COUNTER_BYTES);
      const [counters, sums] = [viewFor(valueBuffer), this.sums.view];
      for (let at = valueOffset; at < valueOffset + valueLength; at += COUNTER_BYTES, sumAt += SUM_BYTES)
        sums.setFloat64(sumAt, this.sum(sums.getFloat64(sumAt), weight * counters.getUint32(at, true)));
    }
  }

  /** Replaces an open sketch with the sum. Returns false if a number is out of range. */
  replace(target: CountMinSketch): boolean {
    if (!this.isExact || this.total < 0) return false;
    target.create([target.get(WIDTH), target.get(DEPTH), this.total]);
    for (const [number, sumsAt] of this.offsets) {
      const pageAt = target.page(number);
      target.touch(pageAt);
      for (let i = 0; i < target.pageBytes / COUNTER_BYTES; i++) {
        const sum = this.sums.view.getFloat64(sumsAt + i * SUM_BYTES);
        if (sum < 0 || sum > MAX_COUNTER) return false;
        target.copies.view.setUint32(pageAt + i * COUNTER_BYTES, sum, true);
      }
    }
    return true;
  }

  private offsetOf(page: number, counters: number): number {
    const { sums, offsets } = this;
    if (offsets.has(page)) return offsets.get(page)!;
    offsets.set(page, sums.length);
    return appendZeros(sums, counters * SUM_BYTES);
  }

  private sum(first: number, second: number): number {
    this.isExact &&= Number.isSafeInteger(second) && Number.isSafeInteger(first + second);
    return first + second;
  }
}

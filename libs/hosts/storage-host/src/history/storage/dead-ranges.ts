import type { OrderedRange } from '#libs/foundation/ports';
import { compareKeys } from './layers/merged-rows.js';

/** At this number, neighbours are joined, together with the keys between them. */
const MAX_RANGES = 16_384;

/** Covers the deleted keys whose values may still be in the files. */
export class DeadRanges {
  private readonly ranges: OrderedRange[] = [];

  get isEmpty(): boolean {
    return this.ranges.length === 0;
  }

  add(range: OrderedRange): void {
    if (this.ranges.push(range) < MAX_RANGES) return;
    const all = this.take();
    const step = all.length > MAX_RANGES / 2 ? 2 : 1;
    for (let i = 0; i < all.length; i += step)
      this.ranges.push({ from: all[i].from, to: all[Math.min(i + step, all.length) - 1].to });
  }

  /** Removes the ranges, and returns them in order and without overlaps. */
  take(): OrderedRange[] {
    const joined: OrderedRange[] = [];
    for (const range of this.ranges.splice(0).sort((a, b) => compareKeys(a.from, b.from))) {
      const last = joined.at(-1);
      if (last === undefined || compareKeys(last.to, range.from) < 0) joined.push(range);
      else if (compareKeys(last.to, range.to) < 0) joined[joined.length - 1] = { from: last.from, to: range.to };
    }
    return joined;
  }
}

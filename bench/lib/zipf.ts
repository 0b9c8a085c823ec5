import type { Xorshift } from './xorshift.js';

/** Returns a function that draws integers below `count`. It draws n with a probability proportional to 1 / (n + 1)^exponent. */
export function zipf(count: number, exponent: number, rng: Xorshift): () => number {
  const cumulated = new Float64Array(count);
  let sum = 0;
  for (let n = 0; n < count; n++) cumulated[n] = sum += (n + 1) ** -exponent;
  return () => {
    const wanted = rng.next() * sum;
    let low = 0;
    for (let high = count - 1; low < high;) {
      const middle = (low + high) >>> 1;
      if (cumulated[middle] > wanted) high = middle;
      else low = middle + 1;
    }
    return low;
  };
}

/** Sequences of key numbers. They are drawn before a run, and are the same for every subject. */
import { Xorshift } from '../../lib/xorshift.js';
import { zipf } from '../../lib/zipf.js';

export type Distribution = 'uniform' | 'Zipf';

/** The exponent that YCSB uses. */
export const ZIPF_EXPONENT = 0.99;
const SEED = 0x2545f491;

/** The keys from `first` up to, but not including, `end`. */
export const keyRange = (first: number, end: number): Uint32Array =>
  new Uint32Array(end - first).map((_, index) => first + index);

/** Every key below `count` once, in random order. */
export function shuffledKeys(count: number): Uint32Array {
  const rng = new Xorshift(SEED);
  const keys = keyRange(0, count);
  for (let last = count - 1; last > 0; last--) {
    const other = rng.below(last + 1);
    [keys[last], keys[other]] = [keys[other], keys[last]];
  }
  return keys;
}

/** Draws `length` keys below `count`. Zipf's popular keys are scattered, so that they are not neighbours in memory. */
export function drawKeys(distribution: Distribution, count: number, length: number): Uint32Array {
  const rng = new Xorshift(SEED);
  if (distribution === 'uniform') return new Uint32Array(length).map(() => rng.below(count));
  const byRank = shuffledKeys(count);
  const rank = zipf(count, ZIPF_EXPONENT, rng);
  return new Uint32Array(length).map(() => byRank[rank()]);
}

/**
 * The improved raw estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches", which Redis also
 * uses. The order of the floating-point operations matters: another order could round to a different count.
 */
import { INT64_MAX } from '#libs/foundation/kernel';
import { INDEX_BITS, RANK_MASK, REGISTER_COUNT } from './format.js';

const MAX_RANK = 64 - INDEX_BITS + 1;
/** 1 / (2 ln 2) */
const ALPHA = 0.5 / Math.LN2;

const histogram = new Int32Array(RANK_MASK + 1);

export function estimateCount(registers: Uint8Array): bigint {
  const m = REGISTER_COUNT;
  histogram.fill(0);
  for (let i = 0; i < m; i++) histogram[registers[i]]++;
  let denominator = m * tau((m - histogram[MAX_RANK]) / m);
  for (let rank = MAX_RANK - 1; rank > 0; rank--) denominator = (denominator + histogram[rank]) * 0.5;
  denominator += m * sigma(histogram[0] / m);
  const count = Math.round((ALPHA * m * m) / denominator);
  // Only a value that was not built by PFADD can exceed 63 bits.
  return count < 2 ** 63 ? BigInt(count) : INT64_MAX;
}

/** The correction for the fraction of registers that are empty. */
function sigma(fraction: number): number {
  if (fraction === 1) return Infinity;
  let sum = fraction;
  for (let power = fraction * fraction, weight = 1; ; power *= power, weight *= 2) {
    const next = sum + power * weight;
    if (next === sum) return sum;
    sum = next;
  }
}

/** The correction for saturated registers, given the fraction that are not. */
function tau(fraction: number): number {
  if (fraction === 0 || fraction === 1) return 0;
  let sum = 1 - fraction;
  for (let root = Math.sqrt(fraction), weight = 0.5; ; root = Math.sqrt(root), weight /= 2) {
    const next = sum - (1 - root) * (1 - root) * weight;
    if (next === sum) return sum / 3;
    sum = next;
  }
}

/** A number if the value is a safe integer, and a bigint otherwise. Each value has one form, so `===` works on any two. */
export type Int64 = number | bigint;

export const UINT64_MAX = 2n ** 64n - 1n;

export function narrowed(value: bigint): Int64 {
  return value >= Number.MIN_SAFE_INTEGER && value <= Number.MAX_SAFE_INTEGER ? Number(value) : value;
}

/** Adds a signed difference to an unsigned integer, modulo 2^64. */
export function wrappingSum(base: Int64, difference: Int64): Int64 {
  if (typeof base === 'number' && typeof difference === 'number') {
    const sum = base + difference;
    if (sum >= 0 && Number.isSafeInteger(sum)) return sum;
  }
  return narrowed(BigInt.asUintN(64, BigInt(base) + BigInt(difference)));
}

/** The inverse of {@link wrappingSum}. */
export function wrappingDifference(value: Int64, base: Int64): Int64 {
  if (typeof value === 'number' && typeof base === 'number') return value - base;
  return narrowed(BigInt.asIntN(64, BigInt(value) - BigInt(base)));
}

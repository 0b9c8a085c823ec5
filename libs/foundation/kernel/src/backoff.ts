/** Keeps the product finite, and is enough to take 1 ms beyond any limit in use. */
const MAX_DOUBLINGS = 40;

/** Returns the delay of an exponential backoff. `retries` counts the earlier delays, so 0 gives `firstMs`. */
export function backoffMs(retries: number, firstMs: number, maxMs: number): number {
  return Math.min(firstMs * 2 ** Math.min(retries, MAX_DOUBLINGS), maxMs);
}

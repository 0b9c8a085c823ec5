import { performance } from 'node:perf_hooks';

/** The wall clock has a resolution of 1 ms, so only a larger difference means that it was adjusted. */
const MAX_DRIFT_MS = 3;

let originMs = performance.timeOrigin;

/**
 * Returns the Unix time at which the monotonic clock was 0. The SDK derives it for each span from the wall clock, which
 * shifts the spans of one request against each other by up to 1 ms.
 */
export function monotonicOriginMs(): number {
  const measuredMs = Date.now() - performance.now();
  if (Math.abs(measuredMs - originMs) > MAX_DRIFT_MS) originMs = measuredMs;
  return originMs;
}

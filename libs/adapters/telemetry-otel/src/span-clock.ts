import { performance } from 'node:perf_hooks';
import type { HrTime } from '@opentelemetry/api';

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

/** Rounds a Unix time to microseconds. The Zipkin exporter sends fractions as they are, and receivers reject them. */
export function wholeMicroseconds(timeMs: number): HrTime {
  const microseconds = Math.round(timeMs * 1000);
  const fraction = microseconds % 1e6;
  return [(microseconds - fraction) / 1e6, fraction * 1000];
}

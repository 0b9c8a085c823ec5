import { performance } from 'node:perf_hooks';
import type { Clock } from '#libs/foundation/ports';

/** The system clocks. The wall clock follows NTP and may jump. The monotonic clock counts from process start. */
export class SystemClock implements Clock {
  wallMs(): number {
    return Date.now();
  }

  monotonicMs(): number {
    return performance.now();
  }

  idleMs(): number {
    return performance.nodeTiming.idleTime;
  }
}

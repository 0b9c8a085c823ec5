import { backoffMs } from '#libs/foundation/kernel';
import { EVENT_LOG_BOUNDS } from '../bounds.js';

/** Exponential backoff for a failed step: the delay doubles with each failure. Times come from the host's ticks. */
export class RetryClock {
  private failures = 0;
  private waitMs = 0;
  private atMs = 0;

  isDue(nowMs: number): boolean {
    return nowMs >= this.atMs;
  }

  /** Records a failure. `minWaitMs` is the minimum delay of this retry and the further ones. */
  failed(nowMs: number, minWaitMs = 0): void {
    const { firstRetryMs, lastRetryMs } = EVENT_LOG_BOUNDS;
    this.waitMs = Math.max(minWaitMs, this.waitMs, backoffMs(this.failures++, firstRetryMs, lastRetryMs));
    this.atMs = nowMs + this.waitMs;
  }

  /** Call this on the first tick. A failure from before the time was known counts as having happened now. */
  clockBegins(nowMs: number): void {
    if (this.waitMs > 0) this.atMs = nowMs + this.waitMs;
  }

  succeeded(): void {
    this.failures = 0;
    this.waitMs = 0;
    this.atMs = 0;
  }
}

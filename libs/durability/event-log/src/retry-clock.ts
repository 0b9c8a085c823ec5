import { EVENT_LOG_BOUNDS } from './bounds.js';

/** When a failed step may be tried again: after a wait that doubles with each failure. Times are the host's ticks. */
export class RetryClock {
  private waitMs = 0;
  private atMs = 0;

  isDue(nowMs: number): boolean {
    return nowMs >= this.atMs;
  }

  /** `waitMs`: at the least. */
  failed(nowMs: number, waitMs: number = EVENT_LOG_BOUNDS.firstRetryMs): void {
    this.waitMs = Math.max(waitMs, Math.min(2 * this.waitMs, EVENT_LOG_BOUNDS.lastRetryMs));
    this.atMs = nowMs + this.waitMs;
  }

  /** What failed before anybody knew the time failed now. */
  clockBegins(nowMs: number): void {
    if (this.waitMs > 0) this.atMs = nowMs + this.waitMs;
  }

  succeeded(): void {
    this.waitMs = 0;
    this.atMs = 0;
  }
}

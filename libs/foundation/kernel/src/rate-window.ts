/** Allows a number of actions per second, counted in fixed windows. */
export class RateWindow {
  private endMs = -Infinity;
  private taken = 0;

  /** Counts an action at a monotonic time, and returns whether it is allowed. */
  take(nowMs: number, perSecond: number): boolean {
    if (nowMs >= this.endMs) {
      this.endMs = nowMs + 1_000;
      this.taken = 0;
    }
    return this.taken++ < perSecond;
  }
}

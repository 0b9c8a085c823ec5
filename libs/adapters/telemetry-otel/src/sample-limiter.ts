/**
 * Decides which operations are traced. A token bucket refills at `samplesPerSecond` and holds one second of tokens (at
 * least one), so a quiet system traces everything and a busy one a bounded number. `ratio` is applied first.
 */
export class SampleLimiter {
  private samplesPerSecond = 0;
  private capacity = 0;
  private tokens: number;
  private lastMs = Number.NaN;
  /** Grows by `ratio` per call, and shrinks by 1 per candidate. */
  private share = 0;
  /** The share at which the next candidate is chosen. It is random, so that a periodic workload is sampled evenly. */
  private threshold = Math.random();

  constructor(
    samplesPerSecond: number,
    private readonly ratio = 1,
  ) {
    this.setRate(samplesPerSecond);
    this.tokens = this.capacity;
  }

  /** Changes the rate, effective from the next operation. */
  setRate(samplesPerSecond: number): void {
    this.samplesPerSecond = samplesPerSecond;
    this.capacity = samplesPerSecond > 0 ? Math.max(1, samplesPerSecond) : 0;
  }

  take(nowMs: number): boolean {
    this.share += this.ratio;
    if (this.share <= this.threshold) return false;
    this.share--;
    // A ratio of 1 selects every operation with any threshold.
    if (this.ratio < 1) this.threshold = Math.random();
    return this.takeToken(nowMs);
  }

  /** Applies only the rate limit. */
  takeToken(nowMs: number): boolean {
    this.refill(nowMs);
    if (this.tokens < 1) return false;
    this.tokens--;
    return true;
  }

  private refill(nowMs: number): void {
    const elapsedMs = nowMs - this.lastMs;
    const gained = elapsedMs > 0 ? (elapsedMs * this.samplesPerSecond) / 1_000 : 0;
    this.tokens = Math.min(this.capacity, this.tokens + gained);
    this.lastMs = nowMs;
  }
}

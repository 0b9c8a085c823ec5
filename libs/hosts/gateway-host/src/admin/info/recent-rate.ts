const SAMPLE_MS = 400;
const MAX_SAMPLES = 5;

/** The growth of a counter per second, averaged over the last 1.6 to 2 seconds. */
export class RecentRate {
  private readonly samples: { readonly atMs: number; readonly total: number }[] = [];

  constructor(private readonly read: () => number) {}

  /** Call this at least every {@link SAMPLE_MS}. */
  tick(nowMs: number): void {
    const { samples } = this;
    if (samples.length > 0 && nowMs - samples[samples.length - 1].atMs < SAMPLE_MS) return;
    samples.push({ atMs: nowMs, total: this.read() });
    if (samples.length > MAX_SAMPLES) samples.shift();
  }

  perSecond(nowMs: number): number {
    const oldest = this.samples.at(0);
    if (oldest === undefined) return 0;
    return (1000 * (this.read() - oldest.total)) / Math.max(SAMPLE_MS, nowMs - oldest.atMs);
  }
}

import type { Clock } from '#libs/foundation/ports';

/** Of real time, while the wall clock is behind: an hour is caught up in ten. */
const SLEWED_RATE = 0.9;

interface Slew {
  readonly fromMs: number;
  /** On the monotonic clock. */
  readonly sinceMs: number;
}

/**
 * The node's time, which expiry and versions go by: that of the wall clock, and never back. Where the wall clock was set back, the time is slewed, as
 * ntpd and chrony do it: it goes on a little more slowly until the wall clock has caught up, since one that stood still would let nothing expire and
 * hide changes from their readers for as long.
 */
export class ShardClock implements Clock {
  /** By how much the time last told was later than the wall clock. */
  aheadMs = 0;
  private lastMs = 0;
  private slew: Slew | undefined;

  constructor(private readonly clock: Clock) {}

  nowMs(): number {
    const wallMs = Math.floor(this.clock.wallMs());
    if (wallMs < this.lastMs) this.slew ??= this.slewFrom(this.lastMs);
    this.lastMs = this.slew === undefined ? wallMs : Math.max(wallMs, this.slewedMs(this.slew));
    this.aheadMs = this.lastMs - wallMs;
    if (this.aheadMs === 0) this.slew = undefined;
    return this.lastMs;
  }

  /** The same for those who know clocks alone. */
  wallMs(): number {
    return this.nowMs();
  }

  monotonicMs(): number {
    return this.clock.monotonicMs();
  }

  /** An earlier process of this node has been there already. */
  resumeFrom(ms: number): void {
    if (ms <= this.nowMs()) return;
    this.lastMs = ms;
    this.slew = this.slewFrom(ms);
  }

  private slewFrom(fromMs: number): Slew {
    return { fromMs, sinceMs: this.clock.monotonicMs() };
  }

  private slewedMs({ fromMs, sinceMs }: Slew): number {
    return fromMs + Math.floor((this.clock.monotonicMs() - sinceMs) * SLEWED_RATE);
  }
}

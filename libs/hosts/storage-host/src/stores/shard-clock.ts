import type { Clock } from '#libs/foundation/ports';

/** The rate relative to real time while the wall clock is behind. One hour is made up in ten hours. */
const SLEWED_RATE = 0.9;

/** A wall clock that gains more than this on the monotonic one has jumped. */
const JUMP_MS = 20;

interface Slew {
  readonly fromMs: number;
  /** On the monotonic clock. */
  readonly sinceMs: number;
}

/**
 * The node's time, which expiry and versions use. It follows the wall clock but never goes back. If the wall clock was
 * set back, the time is slewed as in ntpd and chrony: it advances slightly slower until the wall clock has caught up. A
 * time that stood still would stop expiry and hide changes from feed readers all that time.
 */
export class ShardClock implements Clock {
  /** How far the last returned time was ahead of the wall clock. */
  aheadMs = 0;
  /** Asked before the time follows a jump of the wall clock that would break a promise. It calls back once none is left. */
  beforeJump: (allow: () => void) => void = (allow) => allow();
  /** The time is at most this far ahead of the monotonic clock. */
  private maxOffsetMs = Infinity;
  private isJumping = false;
  private lastMs = 0;
  private slew: Slew | undefined;

  constructor(private readonly clock: Clock) {}

  nowMs(): number {
    let wallMs = Math.floor(this.clock.wallMs());
    if (this.maxOffsetMs < Infinity) wallMs = this.withoutJump(wallMs);
    if (wallMs < this.lastMs) this.slew ??= this.slewFrom(this.lastMs);
    this.lastMs = this.slew === undefined ? wallMs : Math.max(wallMs, this.slewedMs(this.slew));
    this.aheadMs = this.lastMs - wallMs;
    if (this.aheadMs === 0) this.slew = undefined;
    return this.lastMs;
  }

  /** The same time, for users of the {@link Clock} interface. */
  wallMs(): number {
    return this.nowMs();
  }

  monotonicMs(): number {
    return this.clock.monotonicMs();
  }

  /** Continues from a time that an earlier process of this node had reached. */
  resumeFrom(ms: number): void {
    if (ms <= this.nowMs()) return;
    this.lastMs = ms;
    this.slew = this.slewFrom(ms);
  }

  /** Returns a duration within which the time will not reach `ms`, whatever happens to the wall clock. */
  promiseNotBefore(ms: number): number {
    const monotonicMs = this.clock.monotonicMs();
    if (this.maxOffsetMs === Infinity) this.maxOffsetMs = this.nowMs() - monotonicMs + JUMP_MS;
    return ms - this.maxOffsetMs - monotonicMs;
  }

  private withoutJump(wallMs: number): number {
    const latestMs = Math.floor(this.clock.monotonicMs() + this.maxOffsetMs);
    if (wallMs <= latestMs) return wallMs;
    if (!this.isJumping) {
      this.isJumping = true;
      this.beforeJump(() => {
        this.isJumping = false;
        this.maxOffsetMs = Infinity;
      });
    }
    return this.isJumping ? latestMs : wallMs;
  }

  private slewFrom(fromMs: number): Slew {
    return { fromMs, sinceMs: this.clock.monotonicMs() };
  }

  private slewedMs({ fromMs, sinceMs }: Slew): number {
    return fromMs + Math.floor((this.clock.monotonicMs() - sinceMs) * SLEWED_RATE);
  }
}

/**
 * Makes a transaction across partitions act at one time. Its steps run at the times of their nodes, which is the same unless
 * something expires between them. The next attempt then runs all steps at one time just ahead, and commits once that has come.
 */
import { BOUNDS } from '#libs/foundation/kernel';
import type { StepTimes } from '#libs/protocol/wire';

const MAX_REPEATS = 4;
/** A repeat starts within this time. */
const MAX_DELAY_MS = 10;
/** The chosen time is at least this far ahead of the fastest clock, and at most that. */
const LEAD_MS = { min: 2, max: BOUNDS.maxDraftLeadMs / 2 } as const;
/** No time is chosen for clocks that differ by more, because it would change the lifetimes of keys. */
const MAX_SKEW_MS = BOUNDS.maxDraftLeadMs / 4;

/** A `nowMs` is on the gateway's monotonic clock, and an offset is what a node's time exceeds that by. */
export class TransactionTime {
  /** The time of the attempt's commands, or 0 for that of their nodes. */
  timeMs = 0;
  private repeats = 0;
  private leadMs = 0;
  /** The offset of the next attempt's time, if it has one. */
  private chosenOffsetMs: number | undefined = undefined;
  private beganMs = 0;
  private latestMs = 0;
  private nextExpiryMs = Infinity;
  private minOffsetMs = Infinity;
  private maxOffsetMs = -Infinity;

  beginAttempt(nowMs: number): void {
    this.timeMs = this.chosenOffsetMs === undefined ? 0 : Math.ceil(nowMs + this.chosenOffsetMs);
    this.beganMs = nowMs;
    this.latestMs = 0;
    this.nextExpiryMs = this.minOffsetMs = Infinity;
    this.maxOffsetMs = -Infinity;
  }

  onStep({ nodeMs, nextExpiryMs }: StepTimes, nowMs: number): void {
    this.latestMs = Math.max(this.latestMs, nodeMs);
    this.nextExpiryMs = Math.min(this.nextExpiryMs, nextExpiryMs);
    this.minOffsetMs = Math.min(this.minOffsetMs, nodeMs - nowMs);
    this.maxOffsetMs = Math.max(this.maxOffsetMs, nodeMs - nowMs);
  }

  /** Whether one step has found a key or a field that had expired by the time of another. */
  get straddlesExpiry(): boolean {
    return this.nextExpiryMs <= this.latestMs;
  }

  /** After the last step, returns whether the attempt must and can be repeated. If so, it chooses the time for that. */
  planRepeat(nowMs: number, isExpired: (atMs: number) => boolean): boolean {
    if (!this.straddlesExpiry || this.repeats === MAX_REPEATS || this.leadMs === LEAD_MS.max) return false;
    const isSkewed = this.maxOffsetMs - this.minOffsetMs > MAX_SKEW_MS;
    const leadMs = Math.min(LEAD_MS.min + 2 * Math.max(nowMs - this.beganMs, this.leadMs), LEAD_MS.max);
    if ((isSkewed && this.repeats > 0) || isExpired(nowMs + leadMs + MAX_DELAY_MS)) return false;
    this.repeats++;
    this.leadMs = isSkewed ? 0 : leadMs;
    this.chosenOffsetMs = isSkewed ? undefined : this.maxOffsetMs + leadMs;
    return true;
  }

  /** Returns how long the slowest node still needs to reach the attempt's time. An earlier commit would expire keys early. */
  waitMs(nowMs: number): number {
    return this.timeMs === 0 ? 0 : Math.min(Math.ceil(this.timeMs - this.minOffsetMs - nowMs), BOUNDS.maxDraftLeadMs);
  }
}

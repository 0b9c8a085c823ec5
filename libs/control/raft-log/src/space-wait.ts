/**
 * Repeats writes that fail for lack of space, one at a time, until they succeed or the member stops. To Raft this is a slow
 * disk. A failed sync is never repeated.
 */
import {
  type DiskError,
  type DiskFile,
  type DiskStep,
  inTurn,
  type TimerHandle,
  type Timers,
} from '#libs/foundation/ports';
import { RAFT_LOG_BOUNDS } from './bounds.js';

export class SpaceWait {
  isWaiting = false;
  private host: { readonly timers: Timers; onWaiting(error: DiskError): void } | undefined;
  private pause: { readonly timer: TimerHandle; fail(): void } | undefined;

  /** Until this is called, a lack of space is an error like any other. `onWaiting` is called once per write. */
  enable(timers: Timers, onWaiting: (error: DiskError) => void): void {
    this.host = { timers, onWaiting };
  }

  /** Fails the waiting write, and repeats no later one. */
  giveUp(): void {
    const { pause } = this;
    this.host = this.pause = undefined;
    pause?.timer.cancel();
    pause?.fail();
  }

  /** Runs `step`, and `again` after each lack of space. */
  retrying(step: DiskStep, again: DiskStep = step): DiskStep {
    return (next) =>
      step((error) => {
        const { host } = this;
        if (error?.code !== 'no-space' || host === undefined) {
          this.isWaiting = false;
          return next(error);
        }
        if (!this.isWaiting) host.onWaiting(error);
        this.isWaiting = true;
        const timer = host.timers.after(RAFT_LOG_BOUNDS.spaceRetryMs, () => {
          this.pause = undefined;
          this.retrying(again)(next);
        });
        this.pause = { timer, fail: () => next(error) };
      });
  }

  /** Appends to a file of `length` bytes. What a failed attempt wrote is cut off before the next. */
  appending(file: DiskFile, length: number, bytes: Uint8Array): DiskStep {
    const append: DiskStep = (next) => file.append(bytes, next);
    return this.retrying(append, (next) => inTurn([(cut) => file.truncate(length, cut), append], next));
  }
}

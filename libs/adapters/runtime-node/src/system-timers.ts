import { assert } from '#libs/foundation/kernel';
import type { TimerHandle, Timers } from '#libs/foundation/ports';
import { LoopTurns } from './loop-turns.js';

/** The longest delay of setTimeout, which treats anything longer as 1 ms. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/**
 * Timers on the Node.js event loop.
 *
 * No timer keeps the process alive: `every` is for housekeeping, and `after` is mostly the deadline of something that
 * keeps the loop alive itself (a socket, a NATS connection, a listener). A process that has closed those exits
 * immediately instead of waiting for obsolete deadlines.
 *
 * Intervals do not catch up: if the loop was blocked for several periods, the callback runs once.
 */
export class SystemTimers implements Timers {
  readonly turns = new LoopTurns();

  after(delayMs: number, callback: () => void): TimerHandle {
    return new TimeoutHandle(delayMs, callback);
  }

  every(intervalMs: number, callback: () => void): TimerHandle {
    assert(intervalMs >= 1 && intervalMs <= MAX_TIMEOUT_MS, `an interval of ${intervalMs} ms is out of range`);
    const interval = setInterval(callback, intervalMs);
    interval.unref();
    return { cancel: () => clearInterval(interval) };
  }

  endOfTurn(callback: () => void): void {
    this.turns.endOfTurn(callback);
  }
}

/** One setTimeout, or a chain of them for a long delay. */
class TimeoutHandle implements TimerHandle {
  private timeout: NodeJS.Timeout;

  constructor(
    private remainingMs: number,
    private readonly callback: () => void,
  ) {
    this.timeout = this.arm();
  }

  cancel(): void {
    clearTimeout(this.timeout);
  }

  private arm(): NodeJS.Timeout {
    const delayMs = Math.min(this.remainingMs, MAX_TIMEOUT_MS);
    this.remainingMs -= delayMs;
    return setTimeout(this.expire, delayMs).unref();
  }

  private readonly expire = (): void => {
    if (this.remainingMs > 0) this.timeout = this.arm();
    else this.callback();
  };
}

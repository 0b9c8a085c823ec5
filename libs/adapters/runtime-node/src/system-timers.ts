import { assert, emptyList } from '#libs/foundation/kernel';
import type { TimerHandle, Timers } from '#libs/foundation/ports';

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
  private pending: (() => void)[] = [];
  private running: (() => void)[] = [];
  /** A full garbage collection that finds no Immediate discards all the code that V8 has compiled to schedule a turn. */
  protected keptImmediate: NodeJS.Immediate | undefined;

  after(delayMs: number, callback: () => void): TimerHandle {
    return new TimeoutHandle(delayMs, callback);
  }

  every(intervalMs: number, callback: () => void): TimerHandle {
    assert(intervalMs >= 1 && intervalMs <= MAX_TIMEOUT_MS, `an interval of ${intervalMs} ms is out of range`);
    const interval = setInterval(callback, intervalMs);
    interval.unref();
    return { cancel: () => clearInterval(interval) };
  }

  /**
   * Uses one setImmediate for all calls of a turn, because the check phase runs after all ready sockets have been read.
   * A callback that another callback schedules runs at the end of the next turn, so input is never starved.
   */
  endOfTurn(callback: () => void): void {
    if (this.pending.push(callback) === 1) this.keptImmediate = setImmediate(this.runTurn);
  }

  get isTurnPending(): boolean {
    return this.pending.length > 0;
  }

  private readonly runTurn = (): void => {
    const callbacks = this.pending;
    this.pending = this.running;
    this.running = callbacks;
    let done = 0;
    try {
      while (done < callbacks.length) callbacks[done++]();
    } finally {
      // A callback that throws must not prevent the other callbacks of its turn.
      if (done < callbacks.length) {
        if (this.pending.length === 0) setImmediate(this.runTurn);
        this.pending.unshift(...callbacks.slice(done));
      }
      emptyList(callbacks);
    }
  };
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

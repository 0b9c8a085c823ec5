import type { Clock, TimerHandle, Timers } from '#libs/foundation/ports';

interface Alarm {
  atMs: number;
  readonly run: () => void;
}

/** A clock and timers that advance only when the test asks. */
export class ManualTime implements Clock, Timers {
  /** Added to the wall clock only, to simulate clock jumps. */
  wallOffsetMs = 0;
  /** Called after each timer, so that the work it started finishes before time advances. */
  afterEach: () => void = () => this.runTurn();
  private nowMs = 1000;
  private readonly alarms: Alarm[] = [];
  private turn: (() => void)[] = [];

  wallMs(): number {
    return 1_700_000_000_000 + this.nowMs + this.wallOffsetMs;
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  after(delayMs: number, callback: () => void): TimerHandle {
    const alarm: Alarm = { atMs: this.nowMs + delayMs, run: callback };
    this.alarms.push(alarm);
    return { cancel: () => this.remove(alarm) };
  }

  every(intervalMs: number, callback: () => void): TimerHandle {
    let isCancelled = false;
    let handle: TimerHandle | undefined;
    const arm = (): void => {
      if (isCancelled) return;
      handle = this.after(intervalMs, () => {
        arm();
        callback();
      });
    };
    arm();
    return {
      cancel: () => {
        isCancelled = true;
        handle?.cancel();
      },
    };
  }

  endOfTurn(callback: () => void): void {
    this.turn.push(callback);
  }

  get pendingTimers(): number {
    return this.alarms.length;
  }

  /** Runs the end-of-turn callbacks. Returns false if there were none. */
  runTurn(): boolean {
    if (this.turn.length === 0) return false;
    const callbacks = this.turn.splice(0);
    for (const callback of callbacks) callback();
    return true;
  }

  /** Advances the clock by `ms` and runs the timers that become due, in order. */
  advance(ms: number): void {
    const endMs = this.nowMs + ms;
    this.afterEach();
    for (;;) {
      const next = this.nextAlarm();
      if (next === undefined || next.atMs > endMs) break;
      this.remove(next);
      this.nowMs = Math.max(this.nowMs, next.atMs);
      next.run();
      this.afterEach();
    }
    this.nowMs = endMs;
  }

  /**
   * Advances the clock without running timers, as if the process were paused. The next {@link advance} runs them late.
   */
  freeze(ms: number): void {
    this.nowMs += ms;
  }

  private nextAlarm(): Alarm | undefined {
    // Alarms are in the order of their creation, so the first of several with the same time wins.
    let next: Alarm | undefined;
    for (const alarm of this.alarms) if (next === undefined || alarm.atMs < next.atMs) next = alarm;
    return next;
  }

  private remove(alarm: Alarm): void {
    const index = this.alarms.indexOf(alarm);
    if (index >= 0) this.alarms.splice(index, 1);
  }
}

/**
 * Runs a host's periodic tasks, and slows them down while the host is quiet. Waking up is most of what an idle process
 * costs. A task that the host fails to count as work is only late, by at most {@link BUSY_TIMES.quietTickMs}.
 */
import type { Bus, Clock, TimerHandle, Timers } from '#libs/foundation/ports';
import { BUSY_TIMES } from './bounds.js';

/** A host is quiet after this long without work, without a message on its data bus and without a late tick. */
const QUIET_AFTER_MS = 2_000;

export interface QuietTimersPorts {
  readonly timers: Timers;
  readonly clock: Clock;
  readonly data: Pick<Bus, 'traffic'>;
}

export interface PeriodicTask {
  readonly intervalMs: number;
  /** See {@link Timers.every}. */
  readonly idleIntervalMs?: number;
  /** `intervalMs` is the time after the last call at which this one was due. */
  run(nowMs: number, intervalMs: number): void;
}

export class QuietTimers {
  isQuiet = false;
  private tasks: readonly PeriodicTask[] = [];
  private handles: readonly TimerHandle[] = [];
  private isWoken = false;
  private workedAtMs = 0;
  private tickedAtMs = 0;
  /** The part of the tick's current interval that passed before the host was woken. */
  private sleptMs = 0;
  private messages = 0;

  /** `hasWork` returns whether something in progress depends on the tasks. */
  constructor(
    private readonly ports: QuietTimersPorts,
    private readonly hasWork: () => boolean,
  ) {}

  /** Whether the host is quiet is decided before each call of `tick`. */
  start(tick: PeriodicTask, ...others: readonly PeriodicTask[]): void {
    const run = (nowMs: number, intervalMs: number): void => {
      const dueMs = intervalMs + this.sleptMs;
      this.sleptMs = 0;
      this.review(nowMs, dueMs);
      tick.run(nowMs, dueMs);
    };
    this.tasks = [...others, { ...tick, run }];
    this.workedAtMs = this.tickedAtMs = this.ports.clock.monotonicMs();
    this.schedule();
  }

  stop(): void {
    this.tasks = [];
    this.schedule();
  }

  /** Call this when work arrives that must not wait for a quiet tick. */
  wake(): void {
    this.isWoken = true;
    if (!this.isQuiet) return;
    this.isQuiet = false;
    this.sleptMs = Math.min(this.ports.clock.monotonicMs() - this.tickedAtMs, BUSY_TIMES.quietTickMs);
    this.schedule();
  }

  private review(nowMs: number, dueMs: number): void {
    const { messagesIn, messagesOut } = this.ports.data.traffic;
    const isLate = nowMs - this.tickedAtMs >= dueMs + BUSY_TIMES.tickMs;
    if (this.isWoken || isLate || messagesIn + messagesOut !== this.messages || this.hasWork()) this.workedAtMs = nowMs;
    this.isWoken = false;
    this.messages = messagesIn + messagesOut;
    this.tickedAtMs = nowMs;
    const isQuiet = nowMs - this.workedAtMs >= QUIET_AFTER_MS;
    if (isQuiet === this.isQuiet) return;
    this.isQuiet = isQuiet;
    this.schedule();
  }

  private schedule(): void {
    const { timers, clock } = this.ports;
    for (const handle of this.handles) handle.cancel();
    this.handles = this.tasks.map((task) => {
      const intervalMs = this.isQuiet ? Math.max(task.intervalMs, BUSY_TIMES.quietTickMs) : task.intervalMs;
      const idleMs = Math.max(intervalMs, task.idleIntervalMs ?? 0);
      return timers.every(
        intervalMs,
        (wasIdle) => task.run(clock.monotonicMs(), wasIdle === true ? idleMs : intervalMs),
        idleMs,
      );
    });
  }
}

/** Runs periodic tasks from one timer. Waking up is most of what an idle process costs, and each timer wakes it separately. */
import { performance } from 'node:perf_hooks';
import type { TimerHandle } from '#libs/foundation/ports';
import { SystemTimers } from './system-timers.js';

/** The shortest interval of the hosts. An interval that is not a multiple of it gets a timer of its own. */
const MIN_BEAT_MS = 25;
/** The process is idle if its event loop has worked for at most this share of the last beat. */
const IDLE_SHARE = 0.1;

interface Task {
  readonly intervalMs: number;
  readonly idleIntervalMs: number;
  readonly callback: (wasIdle?: boolean) => void;
  ranAtMs: number;
}

export class CoalescedTimers extends SystemTimers {
  private readonly tasks = new Set<Task>();
  private beat: TimerHandle | undefined;
  /** The greatest common divisor of the tasks' current intervals. It is 0 without tasks. */
  private beatMs = 0;
  private isIdle = false;
  private usage = performance.eventLoopUtilization();

  override every(intervalMs: number, callback: (wasIdle?: boolean) => void, idleIntervalMs = intervalMs): TimerHandle {
    if (intervalMs < MIN_BEAT_MS || intervalMs % MIN_BEAT_MS !== 0) return super.every(intervalMs, callback);
    const task = { intervalMs, idleIntervalMs, callback, ranAtMs: performance.now() };
    this.tasks.add(task);
    this.adjustBeat();
    return {
      cancel: () => {
        this.tasks.delete(task);
        this.adjustBeat();
      },
    };
  }

  /** A task runs at the beat that is nearest to its time. */
  private runDue(): void {
    const nowMs = performance.now();
    const { usage: before, isIdle: wasIdle } = this;
    this.usage = performance.eventLoopUtilization();
    this.isIdle = performance.eventLoopUtilization(this.usage, before).utilization <= IDLE_SHARE;
    this.adjustBeat();
    for (const task of this.tasks) {
      const intervalMs = wasIdle ? this.intervalOf(task) : task.intervalMs;
      if (task.ranAtMs + intervalMs <= nowMs + this.beatMs / 2) run(task, nowMs, wasIdle);
    }
    // The beat may just have become longer. A task that needs every beat, such as a heartbeat, would then be late.
    for (const task of this.tasks)
      if (this.intervalOf(task) <= this.beatMs && task.ranAtMs < nowMs) run(task, nowMs, wasIdle);
  }

  private adjustBeat(): void {
    let beatMs = 0;
    for (const task of this.tasks) beatMs = commonDivisor(beatMs, this.intervalOf(task));
    if (beatMs === this.beatMs) return;
    this.beatMs = beatMs;
    this.beat?.cancel();
    this.beat = beatMs === 0 ? undefined : super.every(beatMs, () => this.runDue());
  }

  private intervalOf(task: Task): number {
    return this.isIdle ? task.idleIntervalMs : task.intervalMs;
  }
}

function run(task: Task, nowMs: number, wasIdle: boolean): void {
  task.ranAtMs = nowMs;
  task.callback(wasIdle);
}

function commonDivisor(a: number, b: number): number {
  return b === 0 ? a : commonDivisor(b, a % b);
}

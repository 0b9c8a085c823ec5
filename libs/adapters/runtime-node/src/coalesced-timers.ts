/** Runs periodic tasks from one timer. Waking up is most of what an idle process costs, and each timer wakes it separately. */
import { performance } from 'node:perf_hooks';
import type { TimerHandle } from '#libs/foundation/ports';
import { SystemTimers } from './system-timers.js';

/** The shortest interval of the hosts. An interval that is not a multiple of it gets a timer of its own. */
const BEAT_MS = 25;

interface Task {
  readonly intervalMs: number;
  readonly callback: () => void;
  dueMs: number;
}

export class CoalescedTimers extends SystemTimers {
  private readonly tasks = new Set<Task>();
  private beat: TimerHandle | undefined;

  override every(intervalMs: number, callback: () => void): TimerHandle {
    if (intervalMs < BEAT_MS || intervalMs % BEAT_MS !== 0) return super.every(intervalMs, callback);
    const task = { intervalMs, callback, dueMs: performance.now() + intervalMs };
    if (this.tasks.size === 0) this.beat = super.every(BEAT_MS, () => this.runDue());
    this.tasks.add(task);
    return {
      cancel: () => {
        if (this.tasks.delete(task) && this.tasks.size === 0) this.beat?.cancel();
      },
    };
  }

  /** A task runs at the beat that is nearest to its time. */
  private runDue(): void {
    const nowMs = performance.now();
    for (const task of this.tasks) {
      if (task.dueMs > nowMs + BEAT_MS / 2) continue;
      task.dueMs = nowMs + task.intervalMs;
      task.callback();
    }
  }
}

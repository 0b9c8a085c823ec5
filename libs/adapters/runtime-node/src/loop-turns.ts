/**
 * The work that follows a callback of the event loop. Each immediate and each microtask passes through Node's native code,
 * which is slow when the caches are cold, so a read or a turn runs what it has caused before it returns.
 */
import { emptyList } from '#libs/foundation/kernel';
import type { Turns } from '#libs/foundation/ports';

/** Schedules microtasks without the async resource that `queueMicrotask` creates for each. */
const RESOLVED = Promise.resolve();

export class LoopTurns implements Turns {
  private pending: (() => void)[] = [];
  private running: (() => void)[] = [];
  private readonly jobs: (() => void)[] = [];
  private doneJobs = 0;
  private isScheduled = false;
  /** Whether a read or a turn is in progress. It ends with {@link leave}. */
  private isEntered = false;
  /** A full garbage collection that finds no Immediate discards all the code that V8 has compiled to schedule a turn. */
  protected keptImmediate: NodeJS.Immediate | undefined;

  get isPending(): boolean {
    return this.pending.length > 0;
  }

  /**
   * Uses one setImmediate for all calls of a turn, because the check phase runs after all ready sockets have been read.
   * A callback that another callback schedules runs at the end of the next turn, so input is never starved.
   */
  endOfTurn(callback: () => void): void {
    this.pending.push(callback);
    if (!this.isEntered) this.schedule();
  }

  soon(callback: () => void): void {
    if (this.isEntered) this.jobs.push(callback);
    else void RESOLVED.then(callback);
  }

  beginRead(): void {
    this.isEntered = true;
  }

  endRead(mayEndTurn: boolean): void {
    try {
      this.runJobs();
      if (mayEndTurn && !this.isScheduled && this.pending.length > 0) this.runTurn();
    } finally {
      this.leave();
    }
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.keptImmediate = setImmediate(this.onImmediate);
  }

  private readonly onImmediate = (): void => {
    this.isScheduled = false;
    this.isEntered = true;
    try {
      this.runTurn();
    } finally {
      this.leave();
    }
  };

  private runTurn(): void {
    const callbacks = this.pending;
    this.pending = this.running;
    this.running = callbacks;
    let done = 0;
    try {
      while (done < callbacks.length) callbacks[done++]();
    } finally {
      // A callback that throws must not prevent the other callbacks of its turn.
      if (done < callbacks.length) this.pending.unshift(...callbacks.slice(done));
      emptyList(callbacks);
    }
    this.runJobs();
  }

  private runJobs(): void {
    const { jobs } = this;
    while (this.doneJobs < jobs.length) jobs[this.doneJobs++]();
  }

  /** Jobs remain only if something has thrown. */
  private leave(): void {
    const { jobs } = this;
    this.isEntered = false;
    while (this.doneJobs < jobs.length) this.soon(jobs[this.doneJobs++]);
    emptyList(jobs);
    this.doneJobs = 0;
    if (this.pending.length > 0) this.schedule();
  }
}

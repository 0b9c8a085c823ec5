/** Starts of processes while faults last, which may hit them too. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterProcess } from '#libs/server/launcher';

const READY_LIMIT_MS = 90_000;
const RETRY_MS = 500;

export class Starts {
  private readonly underWay = new Set<string>();

  /** Whoever starts a process hears from the start how it ended. */
  isUnderWay({ id }: ClusterProcess): boolean {
    return this.underWay.has(id);
  }

  /** Settles once it is ready. Throws where it ends before, or is not in time. */
  async start(one: ClusterProcess): Promise<void> {
    this.underWay.add(one.id);
    try {
      one.start();
      await one.whenReady(READY_LIMIT_MS);
    } finally {
      this.underWay.delete(one.id);
    }
  }

  /**
   * Starts what is down, again and again until it is ready: while other faults last a start may fail. Answers how the failed
   * ones ended, but for those that the run itself has killed or stopped. Throws when the time is over.
   */
  async bringUp(one: ClusterProcess): Promise<readonly string[]> {
    const deadlineMs = performance.now() + READY_LIMIT_MS;
    const failures: string[] = [];
    while (one.state !== 'ready') {
      try {
        // Two faults that overlap may both want it back.
        if (one.isRunning) await one.whenReady(READY_LIMIT_MS);
        else await this.start(one);
      } catch (error) {
        if (!one.stopping) failures.push((error as Error).message);
        if (performance.now() > deadlineMs) throw error;
        await sleep(RETRY_MS);
      }
    }
    return failures;
  }
}

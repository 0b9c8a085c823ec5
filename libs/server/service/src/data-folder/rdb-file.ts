/** Watches the data folder for an RDB file that Redis has left there. Its name can be any `dbfilename`. */
import { readdir } from 'node:fs/promises';
import type { TimerHandle, Timers } from '#libs/foundation/ports';

const CHECK_INTERVAL_MS = 5_000;

export class RdbFileWatch {
  name: string | undefined;
  private isChecking = false;
  private timer: TimerHandle | undefined;

  constructor(private readonly dataDir: string) {}

  start(timers: Timers): Promise<void> {
    this.timer = timers.every(CHECK_INTERVAL_MS, () => void this.check());
    return this.check();
  }

  stop(): void {
    this.timer?.cancel();
  }

  /** Checks do not overlap, so that a hung disk blocks only one thread. */
  private async check(): Promise<void> {
    if (this.isChecking) return;
    this.isChecking = true;
    const names = await readdir(this.dataDir).catch(() => []);
    this.name = names.find((name) => name.endsWith('.rdb'));
    this.isChecking = false;
  }
}

/** Watches the data folder for an RDB file that Redis has left there. Its name can be any `dbfilename`. */
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { TimerHandle, Timers } from '#libs/foundation/ports';
import { DEFAULT_REDIS_FILES } from '#libs/server/config';
import type { ServiceContext } from '../service-context.js';

const CHECK_INTERVAL_MS = 5_000;

/** Returns the name of the file that Redis would save to, if a standalone server's data folder has it now. */
export function staleRdbFile({ role, config }: ServiceContext): string | undefined {
  const { rdbFile } = config.origin.redisFiles ?? DEFAULT_REDIS_FILES;
  return role === 'standalone' && existsSync(join(config.persistence.dataDir, rdbFile)) ? rdbFile : undefined;
}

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

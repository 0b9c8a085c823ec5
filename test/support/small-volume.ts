// Small tmpfs volumes that a spec can fill. Mounting needs a privilege that no installation can provide.
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, rmdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from './hypercache.js';
import { describeIfPermitted } from './prerequisites.js';

export class SmallVolume {
  private readonly filler: string;

  constructor(
    readonly folder: string,
    bytes: number,
  ) {
    this.filler = join(folder, 'filler');
    mkdirSync(folder, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', folder], { stdio: 'pipe' });
  }

  /** Takes all free space except `leftBytes`, as another program would. */
  fill(leftBytes = 0): void {
    const { bavail, bsize } = statfsSync(this.folder);
    try {
      appendFileSync(this.filler, new Uint8Array(Math.max(0, bavail * bsize - leftBytes)));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
  }

  free(): void {
    rmSync(this.filler, { force: true });
  }

  /** Processes may still have files open. */
  unmount(): void {
    execFileSync('umount', ['--lazy', this.folder]);
  }
}

/** Like `describe`, but skips the suite and prints the reason if volumes cannot be mounted. */
export function describeWithVolumes(title: string, suite: () => void): void {
  describeIfPermitted({ name: 'the permission to mount a tmpfs', isPresent: canMount() }, title, suite);
}

function canMount(): boolean {
  const folder = temporaryFolder();
  try {
    new SmallVolume(folder, 4096).unmount();
    return true;
  } catch {
    return false;
  } finally {
    rmdirSync(folder);
  }
}

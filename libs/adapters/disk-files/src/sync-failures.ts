import { dirname } from 'node:path';
import type { DiskCallback, DiskError } from '#libs/foundation/ports';
import { diskErrorOf } from './disk-errors.js';
import type { FileSystemCalls } from './file-system-calls.js';
import { canSyncFolders } from './folder-sync.js';

/**
 * Remembers every path whose fsync has failed. After such a failure the kernel may have dropped the dirty pages and
 * marked them clean, so the next fsync could report success for lost data. Every later sync of that path therefore
 * returns the first error, even if the file is reopened. A removed or replaced file starts without failures.
 *
 * A folder cannot be replaced. Its failure applies to all earlier changes in it, and only a change that began
 * afterwards, which the kernel must write again, gets a new sync.
 */
export class SyncFailures {
  private readonly failures = new Map<string, DiskError>();

  constructor(private readonly calls: FileSystemCalls) {}

  /** Call this when the file at this path is removed or replaced. */
  forget(path: string): void {
    this.failures.delete(path);
  }

  /** Moves a file's failure to its new name. */
  move(from: string, to: string): void {
    const failure = this.failures.get(from);
    this.failures.delete(from);
    if (failure) this.failures.set(to, failure);
    else this.failures.delete(to);
  }

  /**
   * Returns a folder's last failure. Call it before changing a name in the folder, and pass the result as `lastFailure`
   * to that change's sync.
   */
  lastFailureOf(folder: string): DiskError | undefined {
    return this.failures.get(folder);
  }

  /** Syncs an open file or folder. `path` is relative to the disk, and '' for the root. */
  sync(fd: number, path: string, done: DiskCallback, lastFailure?: DiskError): void {
    const failed = this.failureSince(path, lastFailure);
    if (failed) return queueMicrotask(() => done(failed));
    this.calls.fsync(fd, (error) => {
      if (!error) return done(this.failureSince(path, lastFailure));
      const failure = diskErrorOf(error, path);
      this.failures.set(path, failure);
      done(failure);
    });
  }

  /** Syncs a folder by path, which makes a created, renamed or removed name durable. */
  syncFolder(root: string, folder: string, done: DiskCallback, lastFailure?: DiskError): void {
    if (!canSyncFolders()) return queueMicrotask(() => done(undefined));
    this.calls.open(folder === '' ? root : `${root}/${folder}`, 'r', (error, fd) => {
      if (error) return done(diskErrorOf(error, folder));
      this.sync(fd, folder, (failure) => this.calls.close(fd, () => done(failure)), lastFailure);
    });
  }

  /** Syncs `folder` and every folder above it, up to the root. */
  syncFoldersUp(root: string, folder: string, done: DiskCallback): void {
    this.syncFolder(root, folder, (failure) => {
      if (failure || folder === '') return done(failure);
      this.syncFoldersUp(root, parentOf(folder), done);
    });
  }

  private failureSince(path: string, lastFailure: DiskError | undefined): DiskError | undefined {
    const failure = this.failures.get(path);
    return failure === lastFailure ? undefined : failure;
  }
}

/** Returns the folder of a relative path, or '' for the root. */
export function parentOf(path: string): string {
  const parent = dirname(path);
  return parent === '.' ? '' : parent;
}

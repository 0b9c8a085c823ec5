import fs from 'node:fs';
import { resolve } from 'node:path';
import {
  checkDiskPath,
  type Disk,
  type DiskCallback,
  type DiskError,
  type DiskFile,
  type DiskOpenOptions,
  failWith,
  type Turns,
} from '#libs/foundation/ports';
import { failLater, diskErrorOf, tooManyWaiting } from './disk-errors.js';
import type { FileSystemCalls } from './file-system-calls.js';
import { FilesFile } from './files-file.js';
import { OperationQueue } from './operation-queue.js';
import { parentOf, SyncFailures } from './sync-failures.js';
import { rewriteAll } from './rewrite-in-place.js';
import { readUpTo, writeAll } from './whole-buffers.js';

export type { FileSystemCalls } from './file-system-calls.js';

export interface FilesDiskOptions {
  /** Maximum queued operations per file, or per path for whole-file operations. Further ones fail with `io`. */
  readonly maxQueuedOperations?: number;
  readonly calls?: FileSystemCalls;
  /** Runs the callbacks of inline appends. By default, they are microtasks. */
  readonly turns?: Pick<Turns, 'soon'>;
}

const DEFAULT_MAX_QUEUED_OPERATIONS = 65_536;
/** A replacement is written under this suffix first. The next one overwrites any file that a crash left behind. */
const TEMPORARY_SUFFIX = '.hc-tmp';
/** O_APPEND makes the kernel write at the end of the file, regardless of reads. */
const OPEN_FLAGS = fs.constants.O_RDWR | fs.constants.O_APPEND;

/**
 * The disk port over real files under one folder. It uses the callback API of node:fs, because a log append is the hot
 * path of a durable store and the promise API allocates several objects per call.
 *
 * Whole-file operations on one path (`writeFileAtomic`, `remove`, `rename` to it) run sequentially.
 */
export class FilesDisk implements Disk {
  private readonly root: string;
  private readonly calls: FileSystemCalls;
  private readonly failures: SyncFailures;
  private readonly maxQueuedOperations: number;
  private readonly turns: Pick<Turns, 'soon'>;
  private readonly durableFolders = new Set<string>();
  private readonly pathQueues = new Map<string, OperationQueue>();

  /** The root folder is created together with its first file. */
  constructor(rootFolder: string, options: FilesDiskOptions = {}) {
    this.root = resolve(rootFolder);
    this.calls = options.calls ?? fs;
    this.turns = options.turns ?? { soon: (callback) => queueMicrotask(callback) };
    this.failures = new SyncFailures(this.calls);
    this.maxQueuedOperations = options.maxQueuedOperations ?? DEFAULT_MAX_QUEUED_OPERATIONS;
  }

  open(path: string, options: DiskOpenOptions, done: DiskCallback<DiskFile>): void {
    const invalid = checkDiskPath(path);
    if (invalid) return failLater(done, invalid);
    const appendsInline = options.appends === 'inline';
    if (!options.create) return this.openExisting(path, OPEN_FLAGS, appendsInline, done);
    this.makeFolderOf(path, (error) => {
      if (error) return failWith(done, error);
      const lastFailure = this.failures.lastFailureOf(parentOf(path));
      // After a sync failure only a new name can be made durable, because an existing one may be the one that was lost.
      const flags = OPEN_FLAGS | fs.constants.O_CREAT | (lastFailure ? fs.constants.O_EXCL : 0);
      this.openExisting(path, flags, appendsInline, (openError, file) => {
        if (openError) return failWith(done, lastFailure && openError.code === 'exists' ? lastFailure : openError);
        const finish: DiskCallback = (syncError) => {
          if (syncError) file.close(() => failWith(done, syncError));
          else done(undefined, file);
        };
        this.failures.syncFolder(this.root, parentOf(path), finish, lastFailure);
      });
    });
  }

  readFile(path: string, done: DiskCallback<Uint8Array>): void {
    const invalid = checkDiskPath(path);
    if (invalid) return failLater(done, invalid);
    this.calls.open(this.absolute(path), 'r', (error, fd) => {
      if (error) return failWith(done, diskErrorOf(error, path));
      this.readOpened(fd, path, (readError, bytes) => this.calls.close(fd, () => done(readError, bytes)));
    });
  }

  writeFileAtomic(path: string, bytes: Uint8Array, done: DiskCallback): void {
    const invalid = checkDiskPath(path);
    if (invalid) return failLater(done, invalid);
    this.enqueue(path, done, (finish) => {
      this.makeFolderOf(path, (error) => {
        if (error) finish(error);
        else this.replace(path, bytes, finish);
      });
    });
  }

  list(folder: string, done: DiskCallback<readonly string[]>): void {
    const invalid = checkDiskPath(folder, true);
    if (invalid) return failLater(done, invalid);
    this.calls.readdir(this.absolute(folder), (error, names) => {
      if (error?.code === 'ENOENT') return done(undefined, []);
      if (error) return failWith(done, diskErrorOf(error, folder));
      done(undefined, names.filter((name) => !name.endsWith(TEMPORARY_SUFFIX)).sort());
    });
  }

  remove(path: string, done: DiskCallback): void {
    const invalid = checkDiskPath(path);
    if (invalid) return failLater(done, invalid);
    this.enqueue(path, done, (finish) => {
      const lastFailure = this.failures.lastFailureOf(parentOf(path));
      this.calls.unlink(this.absolute(path), (error) => {
        if (error?.code === 'ENOENT') return finish(undefined);
        if (error) return finish(diskErrorOf(error, path));
        this.failures.forget(path);
        this.failures.syncFolder(this.root, parentOf(path), finish, lastFailure);
      });
    });
  }

  rename(from: string, to: string, done: DiskCallback): void {
    const invalid = checkDiskPath(from) ?? checkDiskPath(to);
    if (invalid) return failLater(done, invalid);
    this.enqueue(to, done, (finish) => {
      this.makeFolderOf(to, (error) => {
        if (error) return finish(error);
        const lastFailure = this.failures.lastFailureOf(parentOf(to));
        this.calls.rename(this.absolute(from), this.absolute(to), (renameError) => {
          if (renameError) return finish(diskErrorOf(renameError, from));
          this.failures.move(from, to);
          this.syncFoldersOf(from, to, lastFailure, finish);
        });
      });
    });
  }

  rewriteInPlace(path: string, length: number, done: DiskCallback): void {
    const invalid = checkDiskPath(path);
    if (invalid) return failLater(done, invalid);
    const { calls, failures } = this;
    this.enqueue(path, done, (finish) => {
      calls.open(this.absolute(path), 'r+', (error, fd) => {
        if (error) return finish(diskErrorOf(error, path));
        const close = (failure?: DiskError): void => calls.close(fd, () => finish(failure));
        calls.ftruncate(fd, length, (cutError) => {
          if (cutError) return close(diskErrorOf(cutError, path));
          rewriteAll(calls, fd, path, length, (writeError) => {
            if (writeError) return close(writeError);
            failures.forget(path);
            failures.sync(fd, path, close);
          });
        });
      });
    });
  }

  /** Makes the new name durable before the removal of the old one. */
  private syncFoldersOf(from: string, to: string, lastFailure: DiskError | undefined, done: DiskCallback): void {
    const [source, target] = [parentOf(from), parentOf(to)];
    const next: DiskCallback = (error) => {
      if (error || source === target) done(error);
      else this.failures.syncFolder(this.root, source, done);
    };
    this.failures.syncFolder(this.root, target, next, lastFailure);
  }

  private absolute(path: string): string {
    return path === '' ? this.root : `${this.root}/${path}`;
  }

  private openExisting(path: string, flags: number, appendsInline: boolean, done: DiskCallback<DiskFile>): void {
    const { calls, failures, maxQueuedOperations, turns } = this;
    const absolutePath = this.absolute(path);
    const options = { absolutePath, maxQueuedOperations, appendsInline, turns };
    calls.open(absolutePath, flags, 0o644, (error, fd) => {
      if (error) failWith(done, diskErrorOf(error, path));
      else done(undefined, new FilesFile(path, fd, calls, failures, options));
    });
  }

  /**
   * Creates missing folders and makes their names durable up to the root. It does so once per folder and process,
   * because an existing folder may have been created just before a crash. The root itself is the operator's
   * responsibility.
   */
  private makeFolderOf(path: string, done: DiskCallback): void {
    const folder = parentOf(path);
    if (this.durableFolders.has(folder)) return done(undefined);
    this.calls.mkdir(this.absolute(folder), { recursive: true }, (error) => {
      if (error) return done(diskErrorOf(error, path));
      const finish: DiskCallback = (failure) => {
        if (!failure) this.durableFolders.add(folder);
        done(failure);
      };
      if (folder === '') finish(undefined);
      else this.failures.syncFoldersUp(this.root, parentOf(folder), finish);
    });
  }

  /**
   * Writes a temporary file, syncs it, renames it and syncs the folder. A crash leaves the complete old or new file.
   */
  private replace(path: string, bytes: Uint8Array, done: DiskCallback): void {
    const temporary = path + TEMPORARY_SUFFIX;
    this.failures.forget(temporary);
    this.writeSynced(temporary, bytes, (error) => {
      if (error) return this.calls.unlink(this.absolute(temporary), () => done(error));
      const lastFailure = this.failures.lastFailureOf(parentOf(path));
      this.calls.rename(this.absolute(temporary), this.absolute(path), (renameError) => {
        if (renameError) return done(diskErrorOf(renameError, path));
        this.failures.forget(path);
        this.failures.syncFolder(this.root, parentOf(path), done, lastFailure);
      });
    });
  }

  private writeSynced(path: string, bytes: Uint8Array, done: DiskCallback): void {
    this.calls.open(this.absolute(path), 'w', (error, fd) => {
      if (error) return done(diskErrorOf(error, path));
      const finish = (failure?: DiskError): void => this.calls.close(fd, () => done(failure));
      writeAll(this.calls, fd, path, bytes, 0, (writeError) => {
        if (writeError) finish(writeError);
        else this.failures.sync(fd, path, finish);
      });
    });
  }

  private readOpened(fd: number, path: string, done: DiskCallback<Uint8Array>): void {
    this.calls.fstat(fd, (error, stats) => {
      if (error) return failWith(done, diskErrorOf(error, path));
      readUpTo(this.calls, fd, path, new Uint8Array(stats.size), 0, 0, done);
    });
  }

  private enqueue(path: string, done: DiskCallback, operation: (finish: DiskCallback) => void): void {
    let queue = this.pathQueues.get(path);
    if (!queue) {
      queue = new OperationQueue(this.maxQueuedOperations, () => this.pathQueues.delete(path));
      this.pathQueues.set(path, queue);
    }
    const queued = queue.add((next) =>
      operation((error) => {
        next();
        done(error);
      }),
    );
    if (!queued) failLater(done, tooManyWaiting(path));
  }
}

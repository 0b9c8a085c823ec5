/**
 * The disk port over some files of a folder that another process may be changing. The files are opened at once and keep their
 * lengths, so later appends and removals are not seen. Nothing can be written.
 */
import fs from 'node:fs';
import { join, posix } from 'node:path';
import { type Disk, type DiskCallback, DiskError, type DiskFile } from '#libs/foundation/ports';
import { failLater } from './disk-errors.js';
import { readUpTo } from './whole-buffers.js';

export class FrozenFolder implements Disk {
  private readonly files = new Map<string, { readonly fd: number; readonly bytes: number }>();

  constructor(readonly root: string) {}

  /**
   * Opens a file, or those of a folder from the last name to the first. Of numbered files that are written in turn, only the last one
   * can then be incomplete. Missing ones are skipped. Throws the system's other errors.
   */
  add(path: string): void {
    const absolute = join(this.root, path);
    try {
      if (fs.statSync(absolute).isDirectory()) {
        for (const name of fs.readdirSync(absolute).sort().reverse()) this.add(`${path}/${name}`);
        return;
      }
      const fd = fs.openSync(absolute, 'r');
      this.files.set(path, { fd, bytes: fs.fstatSync(fd).size });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }

  close(): void {
    for (const { fd } of this.files.values()) fs.closeSync(fd);
    this.files.clear();
  }

  open(path: string, _options: unknown, done: DiskCallback<DiskFile>): void {
    const found = this.files.get(path);
    if (found === undefined) return failLater(done, new DiskError('not-found', path, `${path} is missing`));
    const { fd, bytes } = found;
    succeedLater(done, {
      path,
      read: (offset, length, finish) =>
        readUpTo(fs, fd, path, new Uint8Array(Math.max(0, Math.min(length, bytes - offset))), 0, offset, finish),
      size: (finish) => succeedLater(finish, bytes),
      close: (finish) => succeedLater(finish, undefined),
      append: (_bytes, finish) => refuse(path, finish),
      truncate: (_length, finish) => refuse(path, finish),
      sync: (finish) => refuse(path, finish),
    });
  }

  readFile(path: string, done: DiskCallback<Uint8Array>): void {
    this.open(path, {}, (error, file) => (error === undefined ? file.read(0, Infinity, done) : failLater(done, error)));
  }

  list(folder: string, done: DiskCallback<readonly string[]>): void {
    const paths = [...this.files.keys()].filter((path) => posix.dirname(path) === folder);
    succeedLater(done, paths.map((path) => posix.basename(path)).sort());
  }

  readonly writeFileAtomic = (path: string, _bytes: unknown, done: DiskCallback): void => refuse(path, done);
  readonly rename = this.writeFileAtomic;
  readonly rewriteInPlace = this.writeFileAtomic;
  readonly remove = refuse;
}

function succeedLater<T>(done: DiskCallback<T>, value: T): void {
  queueMicrotask(() => done(undefined, value));
}

function refuse(path: string, done: DiskCallback): void {
  failLater(done, new DiskError('io', path, `${path} is open only for reading`));
}

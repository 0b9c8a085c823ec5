/** Base classes for wrappers that change only some operations of a disk or a file. */
import type { Disk, DiskCallback, DiskFile, DiskOpenOptions } from './disk.js';

export abstract class ForwardingDisk implements Disk {
  constructor(protected readonly disk: Disk) {}

  abstract open(path: string, options: DiskOpenOptions, done: DiskCallback<DiskFile>): void;

  readFile(path: string, done: DiskCallback<Uint8Array>): void {
    this.disk.readFile(path, done);
  }

  writeFileAtomic(path: string, bytes: Uint8Array, done: DiskCallback): void {
    this.disk.writeFileAtomic(path, bytes, done);
  }

  list(folder: string, done: DiskCallback<readonly string[]>): void {
    this.disk.list(folder, done);
  }

  remove(path: string, done: DiskCallback): void {
    this.disk.remove(path, done);
  }

  rename(from: string, to: string, done: DiskCallback): void {
    this.disk.rename(from, to, done);
  }

  rewriteInPlace(path: string, length: number, done: DiskCallback): void {
    this.disk.rewriteInPlace(path, length, done);
  }
}

export abstract class ForwardingFile implements DiskFile {
  constructor(protected readonly file: DiskFile) {}

  get path(): string {
    return this.file.path;
  }

  append(bytes: Uint8Array, done: DiskCallback): void {
    this.file.append(bytes, done);
  }

  read(offset: number, length: number, done: DiskCallback<Uint8Array>): void {
    this.file.read(offset, length, done);
  }

  sync(done: DiskCallback): void {
    this.file.sync(done);
  }

  truncate(length: number, done: DiskCallback): void {
    this.file.truncate(length, done);
  }

  size(done: DiskCallback<number>): void {
    this.file.size(done);
  }

  close(done: DiskCallback): void {
    this.file.close(done);
  }
}

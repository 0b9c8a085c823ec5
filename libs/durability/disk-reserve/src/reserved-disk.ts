/** A disk that asks a {@link DiskReserve} before each write. A write that is not granted fails with `no-space`. */
import {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskFile,
  type DiskOpenOptions,
  ForwardingDisk,
  ForwardingFile,
} from '#libs/foundation/ports';
import type { DiskReserve } from './disk-reserve.js';
import { priorityOf, type WritePriority } from './write-priority.js';

export class ReservedDisk extends ForwardingDisk {
  constructor(
    disk: Disk,
    private readonly reserve: DiskReserve,
  ) {
    super(disk);
  }

  open(path: string, options: DiskOpenOptions, done: DiskCallback<DiskFile>): void {
    const priority = priorityOf(path);
    if (options.create) this.reserve.grant(priority, 0);
    this.disk.open(path, options, (error, file) =>
      done(error, error ? file : new ReservedFile(file, priority, this.reserve)),
    );
  }

  /** Always tries, because the only files that are replaced and may be refused space are empty log segments. */
  override writeFileAtomic(path: string, bytes: Uint8Array, done: DiskCallback): void {
    const priority = priorityOf(path);
    this.reserve.grant(priority, bytes.length);
    this.disk.writeFileAtomic(path, bytes, (error) => {
      if (error?.code === 'no-space') this.reserve.onNoSpace(priority, bytes.length);
      done(error);
    });
  }
}

class ReservedFile extends ForwardingFile {
  /** Once an append has been refused, all later ones are, so that the file has no gap. */
  private isRefused = false;

  constructor(
    file: DiskFile,
    private readonly priority: WritePriority,
    private readonly reserve: DiskReserve,
  ) {
    super(file);
  }

  override append(bytes: Uint8Array, done: DiskCallback): void {
    this.isRefused ||= !this.reserve.grant(this.priority, bytes.length);
    if (this.isRefused) this.refuse(done);
    else this.file.append(bytes, this.priority === 'vital' ? this.reportingNoSpace(bytes.length, done) : done);
  }

  /** Asking for the size puts the callback in order with the file's other operations. */
  private refuse(done: DiskCallback): void {
    const { path } = this;
    const message = `${path}: no space left on the disk, except what is reserved for failovers`;
    this.file.size(() => done(new DiskError('no-space', path, message)));
  }

  private reportingNoSpace(bytes: number, done: DiskCallback): DiskCallback {
    return (error) => {
      if (error?.code === 'no-space') this.reserve.onNoSpace(this.priority, bytes);
      done(error);
    };
  }
}

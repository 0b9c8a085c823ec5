import {
  type Disk,
  type DiskCallback,
  type DiskFile,
  type DiskOpenOptions,
  ForwardingDisk,
  ForwardingFile,
} from '#libs/foundation/ports';

/** Calls back when reading may continue. */
type Pace = (resume: () => void) => void;

/**
 * Wraps a node's disk so that files are read no faster than tiered stores can demote entries, because a replayed log
 * may hold many times the memory. If values cannot be written, reading waits.
 */
export class PacedDisk extends ForwardingDisk {
  constructor(
    disk: Disk,
    private readonly pace: Pace,
  ) {
    super(disk);
  }

  open(path: string, options: DiskOpenOptions, done: DiskCallback<DiskFile>): void {
    this.disk.open(path, options, (error, file) => done(error, error ? file : new PacedFile(file, this.pace)));
  }
}

class PacedFile extends ForwardingFile {
  constructor(
    file: DiskFile,
    private readonly pace: Pace,
  ) {
    super(file);
  }

  override read(offset: number, length: number, done: DiskCallback<Uint8Array>): void {
    this.file.read(offset, length, (error, bytes) => this.pace(() => done(error, bytes)));
  }
}

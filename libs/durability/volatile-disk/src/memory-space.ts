import { DiskError } from '#libs/foundation/ports';

/** Tracks the total size of a disk's files against its capacity. */
export class MemorySpace {
  usedBytes = 0;

  constructor(private readonly capacityBytes: number) {}

  /** Throws `no-space` if the bytes do not fit. A negative number frees bytes. */
  claim(path: string, bytes: number): void {
    if (this.usedBytes + bytes > this.capacityBytes) {
      throw new DiskError('no-space', path, `${path} does not fit the disk's ${this.capacityBytes} bytes`);
    }
    this.usedBytes += bytes;
  }
}

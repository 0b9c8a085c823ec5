import { DiskError } from '#libs/foundation/ports';
import type { MemorySpace } from './memory-space.js';

const MIN_CAPACITY_BYTES = 256;

/** The content of a file, separate from its name. An open file keeps it when the name is removed or replaced. */
export class MemoryInode {
  private buffer = new Uint8Array(MIN_CAPACITY_BYTES);
  private linked = true;
  length = 0;
  /** The error of the first failed sync. All later syncs report it too. */
  syncError: DiskError | undefined;

  constructor(
    private readonly path: string,
    private readonly space: MemorySpace,
  ) {}

  append(bytes: Uint8Array): void {
    const start = this.length;
    this.resize(start + bytes.length);
    this.buffer.set(bytes, start);
  }

  /** Returns a copy, so that later changes of the file do not affect it. */
  read(offset: number, length: number): Uint8Array {
    return this.buffer.slice(Math.min(offset, this.length), Math.min(offset + length, this.length));
  }

  /** A length beyond the end pads the file with zeros, as ftruncate(2) does. */
  truncate(length: number): void {
    const before = this.length;
    this.resize(length);
    if (length > before) this.buffer.fill(0, before, length);
  }

  /** Called when the name is removed. The file's bytes no longer count towards the capacity. */
  unlink(): void {
    this.space.claim(this.path, -this.length);
    this.linked = false;
  }

  private resize(length: number): void {
    if (this.linked) this.space.claim(this.path, length - this.length);
    if (length > this.buffer.length) {
      const grown = new Uint8Array(Math.max(length, this.buffer.length * 2));
      grown.set(this.buffer.subarray(0, this.length));
      this.buffer = grown;
    }
    this.length = length;
  }
}

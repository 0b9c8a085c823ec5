/** The space of a simulated disk. It is unlimited until another program fills it. */
import { DiskError, type Volume, type VolumeSize } from '#libs/foundation/ports';
import type { SimInode } from './sim-inode.js';

export class SimVolume implements Volume {
  ballastBytes = 0;
  /** What the files and the ballast may take together. */
  private limitBytes = Infinity;

  constructor(
    private readonly files: ReadonlyMap<string, SimInode>,
    private readonly capacityBytes: number,
  ) {}

  /** Another program takes all space except `leftBytes`. */
  fill(leftBytes: number): void {
    this.limitBytes = this.usedBytes + leftBytes;
  }

  empty(): void {
    this.limitBytes = Infinity;
  }

  measure(): VolumeSize {
    return { freeBytes: Math.min(this.freeBytes, this.capacityBytes), capacityBytes: this.capacityBytes };
  }

  resizeBallast(bytes: number): void {
    this.ballastBytes = Math.min(bytes, this.ballastBytes + this.freeBytes);
  }

  /** Throws `no-space` if the bytes do not fit. */
  require(path: string, bytes: number): void {
    if (bytes > this.freeBytes) throw new DiskError('no-space', path, `no space for ${bytes} bytes of ${path}`);
  }

  get freeBytes(): number {
    return this.limitBytes === Infinity ? Infinity : Math.max(0, this.limitBytes - this.usedBytes);
  }

  private get usedBytes(): number {
    return [...this.files.values()].reduce((sum, { length }) => sum + length, this.ballastBytes);
  }
}

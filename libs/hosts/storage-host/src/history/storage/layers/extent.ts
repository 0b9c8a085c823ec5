/** The size and the period of one layer of a shard's versions. Trimming is planned from these alone. */
export class Extent {
  bytes = 0;
  /** The share of versions that are older than the history's start. Only a later change or flush makes them removable. */
  baseBytes = 0;
  /** The times of the other versions. */
  fromMs = Infinity;
  toMs = 0;

  /** A time of 0 adds to the base. */
  add(bytes: number, ms: number): void {
    this.bytes += bytes;
    if (ms === 0) {
      this.baseBytes += bytes;
      return;
    }
    if (ms < this.fromMs) this.fromMs = ms;
    if (ms > this.toMs) this.toMs = ms;
  }

  /** Estimates the bytes of the versions up to a time, without the base. It assumes an even rate of writes. */
  bytesUpTo(ms: number): number {
    if (ms < this.fromMs) return 0;
    return (this.bytes - this.baseBytes) * Math.min(1, (ms - this.fromMs + 1) / (this.toMs - this.fromMs + 1));
  }
}

/** An immutable, sorted sequence of a shard's versions on disk, in pages. */
export interface Run {
  readonly id: number;
  readonly extent: Extent;
}

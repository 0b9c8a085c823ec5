/**
 * Decides when a value that no entry uses may be deleted from disk.
 *
 * Invariant: no value is deleted while the current checkpoint, or the one being written, may refer to it. Such a value
 * stays until a checkpoint that began after its release is complete.
 */
import { IdSet } from './id-set.js';
import type { Stub } from './stub.js';

/** A checkpoint is due when it would free this many bytes, and this share of the bytes in use. */
const MIN_FREED_BYTES = 64 * 1024 * 1024;
const FREED_SHARE = 1 / 4;
/** The same for a compaction, which may rewrite all values in use. */
const MIN_GARBAGE_BYTES = 8 * 1024 * 1024;
const GARBAGE_SHARE = 1 / 2;

export class ValueRetention {
  /** The values that may be deleted. */
  readonly garbage = new IdSet();
  /** The values that were released since the last checkpoint began, and those released before. */
  private readonly retired = new IdSet();
  private readonly expiring = new IdSet();
  private retiredBytes = 0;
  private expiringBytes = 0;
  /** The bytes that have become garbage since the last compaction began. */
  private garbageBytes = 0;
  private usedBytes = 0;
  /** No checkpoint refers to a higher id. */
  private highestSavedId = 0;

  get wantsCheckpoint(): boolean {
    return this.retiredBytes > Math.max(MIN_FREED_BYTES, FREED_SHARE * this.usedBytes);
  }

  get wantsCompaction(): boolean {
    return this.garbageBytes > Math.max(MIN_GARBAGE_BYTES, GARBAGE_SHARE * this.usedBytes);
  }

  onAdded(length: number): void {
    this.usedBytes += length;
  }

  /** Call this when a checkpoint refers to a value. */
  onSaved(id: number): void {
    this.highestSavedId = Math.max(this.highestSavedId, id);
  }

  /** Recovery may start over with another checkpoint, and then uses values that it has released. */
  onRestored({ id, length }: Stub): void {
    this.onAdded(length);
    this.onSaved(id);
    this.retired.delete(id);
  }

  /** Returns true if the value must stay for now. */
  release({ id, length }: Stub): boolean {
    this.usedBytes -= length;
    if (id > this.highestSavedId) return false;
    this.retired.add(id);
    this.retiredBytes += length;
    return true;
  }

  /** Marks a value on disk for deletion. */
  discard(id: number, length: number): void {
    this.garbage.add(id);
    this.garbageBytes += length;
  }

  onCompactionBegun(): void {
    this.garbageBytes = 0;
  }

  onCheckpointBegun(): void {
    this.retired.moveTo(this.expiring);
    this.expiringBytes += this.retiredBytes;
    this.retiredBytes = 0;
  }

  onCheckpointComplete(): void {
    this.expiring.moveTo(this.garbage);
    this.garbageBytes += this.expiringBytes;
    this.expiringBytes = 0;
  }
}

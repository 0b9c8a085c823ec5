import { viewedBytes } from './view-copy.js';

/** Value lengths are often powers of two, so each size includes space for their headers. */
const MIN_BYTES = 17 * 64;
const SIZE_COUNT = 9;
const MAX_BYTES = MIN_BYTES << (SIZE_COUNT - 1);
/** Enough for the clients that are answered within one turn. */
const KEPT_BYTES_PER_SIZE = 256 * 17 * 1024;
/** Below this total, a size may keep more. Most replies of a pipeline wait for an earlier one, and often have one size. */
const SHARED_KEPT_BYTES = 16 * 1024 * 1024;

/** The index of the smallest size that holds `bytes`. */
const sizeIndexOf = (bytes: number): number =>
  bytes <= MIN_BYTES ? 0 : 32 - Math.clz32(Math.ceil(bytes / MIN_BYTES) - 1);

/**
 * Reusable buffers in sizes that double. V8 collects the whole heap after every 64 MB of newly allocated buffers, which
 * costs more than serving the values in them.
 */
export class BufferPool {
  static readonly MAX_BYTES = MAX_BYTES;
  private readonly kept: Uint8Array[][] = Array.from({ length: SIZE_COUNT }, () => []);
  private keptBytes = 0;

  /** The length of the buffer that {@link take} returns. */
  static capacityFor(bytes: number): number {
    return bytes > MAX_BYTES ? bytes : MIN_BYTES << sizeIndexOf(bytes);
  }

  /** Returns a buffer of at least `bytes`. It may still hold the bytes of its previous user. */
  take(bytes: number): Uint8Array {
    if (bytes > MAX_BYTES) return new Uint8Array(bytes);
    const buffer = this.kept[sizeIndexOf(bytes)].pop();
    if (buffer === undefined) return viewedBytes(BufferPool.capacityFor(bytes));
    this.keptBytes -= buffer.length;
    return buffer;
  }

  /** Nothing may refer to the buffer any more. It is dropped unless it has one of the pool's sizes. */
  giveBack(buffer: Uint8Array): void {
    const { length } = buffer;
    if (length > MAX_BYTES) return;
    const index = sizeIndexOf(length);
    const kept = this.kept[index];
    const isFull = kept.length * length >= KEPT_BYTES_PER_SIZE && this.keptBytes >= SHARED_KEPT_BYTES;
    if (length !== MIN_BYTES << index || isFull) return;
    kept.push(buffer);
    this.keptBytes += length;
  }
}

/**
 * Returns the memory of empty segments to the process. Garbage collection ignores limits, so much memory is released
 * explicitly. That happens in steps between operations, because the operation that freed it may still be reading it.
 *
 * Memory that fits the limit is left to garbage collection, which the service starts within about a minute. An explicit release detaches a
 * buffer, and from then on V8 checks every typed array of the process on each access, which costs 7 % of the CPU time.
 *
 * The memory is held weakly. If no steps are run, as during log replay, garbage collection still frees it.
 */
import type { MemoryBudget } from './memory-budget.js';

/** Bytes released per step, which takes a fraction of a millisecond. A larger buffer gets a step to itself. */
const STEP_BYTES = 4 * 1024 * 1024;
/** The minimum cost of releasing a small segment. */
const LEAST_STEP_BYTES = STEP_BYTES / 64;
/** Further buffers are left to garbage collection. */
const MAX_BUFFERS = 65_536;
/** The most that is left to garbage collection. */
const MAX_LEFT_BYTES = 256 * 1024 * 1024;
/** With what is left, a store may exceed its limit by this share, and by this many bytes at most. */
const MAX_EXCESS_SHARE = 1 / 16;
const MAX_EXCESS_BYTES = 64 * 1024 * 1024;

interface FreedBuffer {
  readonly memory: WeakRef<ArrayBuffer & { transfer?(length: number): ArrayBuffer }>;
  readonly residentBytes: number;
}

export class FreedMemory {
  private buffers: FreedBuffer[] = [];
  /** The resident bytes of the buffers, including those that have been collected since they were last counted. */
  private bytes = 0;
  private isReleasing = false;
  /** True until the first step after a buffer was added. */
  private mayBeRead = false;

  /** The buffer must not be read after the current operation. */
  add(buffer: ArrayBufferLike, residentBytes = buffer.byteLength): void {
    if (!(buffer instanceof ArrayBuffer) || this.buffers.length === MAX_BUFFERS) return;
    this.buffers.push({ memory: new WeakRef(buffer), residentBytes });
    this.bytes += residentBytes;
    this.mayBeRead = true;
  }

  /**
   * Takes back the buffer that was added last, if it has this length and still exists. Readers keep the last segment that they
   * have used, so a store that is often flushed would otherwise leave one behind for each of them.
   */
  reuse(byteLength: number): ArrayBuffer | undefined {
    const last = this.mayBeRead ? undefined : this.buffers.at(-1);
    const buffer = last?.memory.deref();
    if (last === undefined || buffer?.byteLength !== byteLength) return undefined;
    this.buffers.pop();
    this.bytes -= last.residentBytes;
    return buffer;
  }

  /** Releases some of the memory and returns whether more remains. Call only between operations. */
  step({ limitBytes, reservedBytes }: Pick<MemoryBudget, 'limitBytes' | 'reservedBytes'>): boolean {
    this.mayBeRead = false;
    const excessBytes = Math.min(MAX_EXCESS_BYTES, limitBytes * MAX_EXCESS_SHARE);
    this.isReleasing ||= this.exceeds(Math.min(MAX_LEFT_BYTES, Math.max(excessBytes, limitBytes - reservedBytes)));
    if (!this.isReleasing) return false;
    const { buffers } = this;
    for (let left = STEP_BYTES; left > 0 && buffers.length > 0;) {
      const buffer = buffers.pop()?.memory.deref();
      left -= Math.max(buffer?.byteLength ?? 0, LEAST_STEP_BYTES);
      // Transferring to an empty buffer frees the memory at once. Without `transfer` (Node 20), garbage collection frees it later.
      buffer?.transfer?.(0);
    }
    if (buffers.length > 0) return true;
    this.bytes = 0;
    this.isReleasing = false;
    return false;
  }

  private exceeds(maxBytes: number): boolean {
    if (this.bytes <= maxBytes) return false;
    this.buffers = this.buffers.filter(({ memory }) => memory.deref() !== undefined);
    this.bytes = this.buffers.reduce((sum, { residentBytes }) => sum + residentBytes, 0);
    return this.bytes > maxBytes;
  }
}

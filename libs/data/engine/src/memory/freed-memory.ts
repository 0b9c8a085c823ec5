/**
 * Memory of segments that hold nothing any more, on its way back to the process. An idle process collects no garbage, and
 * garbage collection knows nothing of limits, so it is given back in steps between operations: the one that has freed it may
 * still be reading it.
 *
 * It is held weakly. Where nobody asks for steps, as while a log is read again, the garbage collection takes it all the same.
 */

/** What one step gives back, a fraction of a millisecond; one that is larger goes alone. */
const STEP_BYTES = 4 * 1024 * 1024;
/** What giving back a small segment counts for at least. */
const LEAST_STEP_BYTES = STEP_BYTES / 64;
/** What comes beyond these is left to the garbage collection. */
const MAX_BUFFERS = 65_536;

export class FreedMemory {
  private readonly buffers: WeakRef<ArrayBuffer>[] = [];

  /** Nobody may read the buffer after the operation that is under way. */
  add(buffer: ArrayBufferLike): void {
    if (buffer instanceof ArrayBuffer && this.buffers.length < MAX_BUFFERS) this.buffers.push(new WeakRef(buffer));
  }

  /** Gives a part of it back; whether there is more. Only between operations. */
  step(): boolean {
    const { buffers } = this;
    for (let left = STEP_BYTES; left > 0;) {
      const last = buffers.pop();
      if (last === undefined) return false;
      const buffer = last.deref();
      left -= Math.max(buffer?.byteLength ?? 0, LEAST_STEP_BYTES);
      // Transferring to an empty buffer frees the memory at once. Without `transfer` (Node 20), garbage collection frees it later.
      buffer?.transfer?.(0);
    }
    return buffers.length > 0;
  }
}

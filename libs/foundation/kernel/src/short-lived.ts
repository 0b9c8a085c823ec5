import { copyBytes, NO_BYTES } from './bytes.js';

const SLAB_BYTES = 32 * 1024;
const MAX_SHARED_BYTES = SLAB_BYTES / 4;

let slab = NO_BYTES;
let usedBytes = 0;

/**
 * Returns a copy that shares its memory with those made before and after it, because a buffer of its own costs a malloc
 * and a finalizer. Use it for bytes that are dropped soon: a copy that stays keeps 32 KiB.
 */
export function shortLivedCopy(source: Uint8Array, offset: number, length: number): Uint8Array {
  if (length === 0) return NO_BYTES;
  if (length > MAX_SHARED_BYTES) return new Uint8Array(source.subarray(offset, offset + length));
  if (usedBytes + length > slab.length) [slab, usedBytes] = [new Uint8Array(SLAB_BYTES), 0];
  copyBytes(source, offset, slab, usedBytes, length);
  return slab.subarray(usedBytes, (usedBytes += length));
}

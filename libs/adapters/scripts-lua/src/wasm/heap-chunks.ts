// Reads the chunks of malloc's heap. No allocation may be in progress.

import { ADDRESS, CHUNK } from './lua-binary.js';

/** Visits the chunks in the order of their addresses, except the free one at the end of the heap. */
export function forEachChunk(
  integers: Int32Array,
  heapStart: number,
  visit: (start: number, end: number, isFree: boolean) => void,
): void {
  const top = integers[ADDRESS.topChunk >> 2];
  for (let start = heapStart; start < top;) {
    const end = chunkEnd(integers, start);
    if (end <= start || end > top) return;
    visit(start, end, (integers[(start + CHUNK.head) >> 2] & CHUNK.inUse) === 0);
    start = end;
  }
}

export function chunkEnd(integers: Int32Array, start: number): number {
  return start + (integers[(start + CHUNK.head) >> 2] & ~CHUNK.flagBits);
}

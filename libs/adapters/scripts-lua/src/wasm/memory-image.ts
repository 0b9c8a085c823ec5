// Copies of the interpreter's state. Every run begins by restoring one, so an image leaves out the large free chunks of
// the heap. Their contents are undefined, as are those of the memory after the heap.

import { ADDRESS, CHUNK } from './lua-binary.js';

/** Copying a smaller gap takes less time than starting another copy. */
const MIN_GAP_BYTES = 1024;

export interface MemoryRange {
  readonly start: number;
  readonly end: number;
}

/** An image is valid in every machine that was set up in the same way. */
export class MemoryImage {
  readonly bytes: number;
  private readonly parts: readonly { readonly address: number; readonly contents: Uint8Array }[];

  /** No allocation may be in progress in the memory. */
  constructor(memory: Uint8Array, heapStart: number) {
    const ranges = usedRanges(new Int32Array(memory.buffer), heapStart);
    this.parts = ranges.map(({ start, end }) => ({ address: start, contents: memory.slice(start, end) }));
    this.bytes = ranges.reduce((bytes, { start, end }) => bytes + end - start, 0);
  }

  restore(memory: Uint8Array): void {
    const { parts } = this;
    for (let i = 0; i < parts.length; i++) memory.set(parts[i].contents, parts[i].address);
  }
}

/** Returns the variables and the heap in order, without the large free chunks and the allocations at the `omitted` addresses. */
export function usedRanges(memory: Int32Array, heapStart: number, omitted?: ReadonlySet<number>): MemoryRange[] {
  const ranges: MemoryRange[] = [
    { start: ADDRESS.variablesStart, end: ADDRESS.fileBuffersStart },
    { start: ADDRESS.fileBuffersEnd, end: ADDRESS.variablesEnd },
  ];
  const top = memory[ADDRESS.topChunk >> 2];
  let start = heapStart;
  for (let chunk = heapStart, end; chunk < top; chunk = end) {
    const head = memory[(chunk + CHUNK.head) >> 2];
    end = chunk + (head & ~CHUNK.flagBits);
    if (end <= chunk || end > top) break;
    const isFree = (head & CHUNK.inUse) === 0;
    if (isFree ? end - chunk < MIN_GAP_BYTES : omitted?.has(chunk + CHUNK.contents) !== true) continue;
    // A chunk's head records whether the previous chunk is in use, so it is needed unless that one is omitted too.
    const isAfterOmitted = !isFree && start === chunk && (head & CHUNK.previousInUse) !== 0 && chunk > heapStart;
    if (!isAfterOmitted) ranges.push({ start, end: chunk + (isFree ? CHUNK.freeHeaderBytes : CHUNK.contents) });
    start = end;
  }
  ranges.push({ start, end: top + CHUNK.freeHeaderBytes });
  return ranges;
}

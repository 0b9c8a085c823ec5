// Copies of the interpreter's state. Every run begins by restoring one, so an image leaves out the large free chunks of
// the heap. Their contents are undefined, as are those of the memory after the heap.

import { ADDRESS, CHUNK } from './lua-binary.js';

/** Copying a smaller gap takes less time than starting another copy. */
const MIN_GAP_BYTES = 1024;

/** An image is valid in every machine that was set up in the same way. */
export class MemoryImage {
  readonly bytes: number;
  private readonly parts: { readonly address: number; readonly contents: Uint8Array }[] = [];

  /** No allocation may be in progress in the memory. */
  constructor(memory: Uint8Array, heapStart: number) {
    const integers = new Int32Array(memory.buffer);
    const top = integers[ADDRESS.topChunk >> 2];
    this.add(memory, ADDRESS.variablesStart, ADDRESS.variablesEnd);
    let start = heapStart;
    for (let chunk = heapStart; chunk < top;) {
      const head = integers[(chunk + CHUNK.head) >> 2];
      const end = chunk + (head & ~CHUNK.flagBits);
      if (end <= chunk || end > top) break;
      if ((head & CHUNK.inUse) === 0 && end - chunk >= MIN_GAP_BYTES) {
        this.add(memory, start, chunk + CHUNK.freeHeaderBytes);
        start = end;
      }
      chunk = end;
    }
    this.add(memory, start, top + CHUNK.freeHeaderBytes);
    this.bytes = this.parts.reduce((bytes, { contents }) => bytes + contents.length, 0);
  }

  restore(memory: Uint8Array): void {
    const { parts } = this;
    for (let i = 0; i < parts.length; i++) memory.set(parts[i].contents, parts[i].address);
  }

  private add(memory: Uint8Array, start: number, end: number): void {
    this.parts.push({ address: start, contents: memory.slice(start, end) });
  }
}

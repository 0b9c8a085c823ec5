// Copies of the interpreter's state. Every run begins by restoring one, so an image leaves out the large free chunks of
// the heap. Their contents are undefined, as are those of the memory after the heap.

import { ConstantMemory, UNIT_BYTES } from './constant-memory.js';
import { forEachChunk } from './heap-chunks.js';
import { ADDRESS, CHUNK } from './lua-binary.js';

/** Starting a copy takes as long as copying this many bytes. */
export const MIN_GAP_BYTES = 1024;
/** Writing a single word takes as long as copying this many bytes. */
const WORD_COST_BYTES = 64;
const NO_WORDS = new Int32Array(0);

export interface Memory {
  readonly bytes: Uint8Array;
  readonly integers: Int32Array;
  readonly heapStart: number;
}

interface Part {
  readonly address: number;
  readonly contents: Uint8Array;
}

interface Contents {
  readonly parts: readonly Part[];
  /** Pairs of a word's index and its value. */
  readonly words: Int32Array;
}

/** An image is valid in every machine that was set up in the same way. */
export class MemoryImage {
  readonly bytes: number;
  private readonly all: Contents;
  /** What a run can write. It is found at the first use, because many scripts run only once. */
  private writable: Contents | undefined;

  /** No allocation may be in progress. With `fillers`, the image has constants: see {@link ConstantMemory}. */
  constructor(
    { bytes, integers, heapStart }: Memory,
    private readonly fillers?: readonly number[],
  ) {
    const parts: Part[] = [];
    const add = (address: number, end: number): unknown => parts.push({ address, contents: bytes.slice(address, end) });
    add(ADDRESS.variablesStart, ADDRESS.fileBuffersStart);
    add(ADDRESS.fileBuffersEnd, ADDRESS.variablesEnd);
    let partStart = heapStart;
    forEachChunk(integers, heapStart, (start, end, isFree) => {
      if (!isFree || end - start < MIN_GAP_BYTES) return;
      add(partStart, start + CHUNK.freeHeaderBytes);
      partStart = end;
    });
    add(partStart, integers[ADDRESS.topChunk >> 2] + CHUNK.freeHeaderBytes);
    this.all = { parts, words: NO_WORDS };
    this.writable = fillers === undefined ? this.all : undefined;
    this.bytes = parts.reduce((sum, { contents }) => sum + contents.length, 0);
  }

  restore(memory: Memory): void {
    write(this.all, memory);
  }

  /** As {@link restore}, for a memory that still has the constants of this image. */
  restoreWritable(memory: Memory): void {
    if (this.writable !== undefined) return write(this.writable, memory);
    this.restore(memory);
    const writable = this.findWritable(memory);
    this.writable = costOf(writable) < costOf(this.all) ? writable : this.all;
  }

  /** The memory must have the contents of this image. */
  private findWritable({ bytes, integers, heapStart }: Memory): Contents {
    const constants = new ConstantMemory(bytes, integers, heapStart, this.fillers ?? []);
    const parts: Part[] = [];
    const words: number[] = [];
    for (const { address, contents } of this.all.parts) {
      const partEnd = address + contents.length;
      for (let start = address; start < partEnd; start += UNIT_BYTES) {
        let end = start;
        while (end < partEnd && !constants.has(end)) end += UNIT_BYTES;
        if (((end - start) >> 2) * WORD_COST_BYTES > MIN_GAP_BYTES) {
          parts.push({ address: start, contents: contents.subarray(start - address, end - address) });
        } else for (let index = start >> 2; index < end >> 2; index++) words.push(index, integers[index]);
        start = end;
      }
    }
    return { parts, words: Int32Array.from(words) };
  }
}

function write({ parts, words }: Contents, { bytes, integers }: Memory): void {
  for (let i = 0; i < parts.length; i++) bytes.set(parts[i].contents, parts[i].address);
  for (let i = 0; i < words.length; i += 2) integers[words[i]] = words[i + 1];
}

function costOf({ parts, words }: Contents): number {
  return parts.reduce(
    (sum, { contents }) => sum + MIN_GAP_BYTES + contents.length,
    (words.length / 2) * WORD_COST_BYTES,
  );
}

// The arguments of the command that a script calls. They are copied out of the Lua heap, so that no host refers to it.

import { copyBytes, registerView } from '#libs/foundation/kernel';
import type { ScriptWords } from '#libs/foundation/ports';
import { Interruption } from '../interruption.js';
import type { LuaMachine } from '../wasm/lua-machine.js';
import { MAX_INTEGER_BYTES, numberText, writeInteger } from './number-text.js';

/** A larger buffer is released after the run. */
const KEPT_BYTES = 16 << 10;
const INITIAL_WORDS = 64;
/** Above this, the platform's copy function is faster than a loop. */
const LOOP_COPY_BYTES = 128;

/** Each word begins at a multiple of four, like Lua's strings, so it is copied four bytes at a time. */
export class CommandWords implements ScriptWords {
  buffer: Uint8Array;
  count = 0;
  offsets = new Int32Array(INITIAL_WORDS);
  lengths = new Int32Array(INITIAL_WORDS);
  /** The used part of the buffer. */
  bytes = 0;
  private integers: Int32Array;
  private readonly kept = new Int32Array(KEPT_BYTES >> 2);
  private readonly keptBytes = new Uint8Array(this.kept.buffer);

  constructor(private readonly machine: LuaMachine) {
    this.integers = this.kept;
    this.buffer = this.keptBytes;
    registerView(this.keptBytes);
  }

  /** Starts a command of at most `count` words. */
  begin(count: number): void {
    this.count = this.bytes = 0;
    if (count <= this.offsets.length) return;
    this.offsets = new Int32Array(count);
    this.lengths = new Int32Array(count);
  }

  /** Releases the memory of a large command. */
  trim(): void {
    if (this.integers === this.kept) return;
    this.integers = this.kept;
    this.buffer = this.keptBytes;
  }

  /** Adds the Lua string whose bytes are at `address`. */
  addString(address: number, length: number): void {
    const at = this.reserve(length);
    if (length > LOOP_COPY_BYTES) copyBytes(this.machine.bytes, address, this.buffer, at, length);
    else {
      const source = this.machine.integers;
      const target = this.integers;
      for (let i = 0; i < length; i += 4) target[(at + i) >> 2] = source[(address + i) >> 2];
    }
    this.end(at, length);
  }

  addInteger(value: number): void {
    const at = this.reserve(MAX_INTEGER_BYTES);
    this.end(at, writeInteger(this.buffer, at, value) - at);
  }

  addFraction(value: number): void {
    const text = numberText(value);
    const at = this.reserve(text.length);
    for (let i = 0; i < text.length; i++) this.buffer[at + i] = text.charCodeAt(i);
    this.end(at, text.length);
  }

  private reserve(length: number): number {
    const { bytes } = this;
    if (bytes + length > this.buffer.length) this.grow(bytes + length);
    return bytes;
  }

  private end(at: number, length: number): void {
    this.offsets[this.count] = at;
    this.lengths[this.count++] = length;
    this.bytes = (at + length + 3) & ~3;
  }

  private grow(needed: number): void {
    if (needed > this.machine.memoryBytes) throw new Interruption('memory');
    const integers = new Int32Array(Math.max(2 * this.integers.length, (needed + KEPT_BYTES) >> 2));
    integers.set(this.integers.subarray(0, this.bytes >> 2));
    this.integers = integers;
    this.buffer = new Uint8Array(integers.buffer);
  }
}

export function copyOfWords({ buffer, count, offsets, lengths }: ScriptWords): ScriptWords {
  const end = offsets[count - 1] + lengths[count - 1];
  return { buffer: buffer.slice(0, end), count, offsets: offsets.slice(0, count), lengths: lengths.slice(0, count) };
}

/** A list of byte strings in one buffer, so that a million elements are not a million objects. */
import { ByteWriter, equalBytes } from '#libs/foundation/kernel';

export class ByteStrings {
  private readonly bytes = new ByteWriter();
  private readonly offsets: number[] = [0];

  get count(): number {
    return this.offsets.length - 1;
  }

  /** The next addition may replace the buffer. */
  get buffer(): Uint8Array {
    return this.bytes.buffer;
  }

  offsetOf(index: number): number {
    return this.offsets[index];
  }

  lengthOf(index: number): number {
    return this.offsets[index + 1] - this.offsets[index];
  }

  at(index: number): Uint8Array {
    return this.buffer.subarray(this.offsets[index], this.offsets[index + 1]);
  }

  add(buffer: Uint8Array, offset = 0, length = buffer.length - offset): void {
    this.bytes.bytes(buffer, offset, length);
    this.offsets.push(this.bytes.length);
  }

  areEqual(a: number, b: number): boolean {
    const { buffer, offsets } = this;
    const length = this.lengthOf(a);
    return length === this.lengthOf(b) && equalBytes(buffer, offsets[a], buffer, offsets[b], length);
  }

  /** An unpredictable seed keeps a client from choosing strings that collide. */
  hasDuplicates(hashSeed: number): boolean {
    const { count } = this;
    // An open-addressing table that is at most half full. A slot holds an index plus one.
    const slots = new Int32Array(2 ** (33 - Math.clz32(count)));
    const mask = slots.length - 1;
    for (let index = 0; index < count; index++) {
      let slot = this.hashOf(index, hashSeed) & mask;
      for (; slots[slot] !== 0; slot = (slot + 1) & mask) if (this.areEqual(slots[slot] - 1, index)) return true;
      slots[slot] = index + 1;
    }
    return false;
  }

  private hashOf(index: number, seed: number): number {
    const { buffer, offsets } = this;
    let hash = seed;
    for (let at = offsets[index]; at < offsets[index + 1]; at++) {
      hash = Math.imul(hash ^ (buffer[at] + 1), 0x5bd1e995);
      hash ^= hash >>> 15;
    }
    return hash;
  }
}

/** A set of byte strings that keeps only 127 bits of each one's SHA-256, so that millions fit outside the JavaScript heap. */
import { hash } from 'node:crypto';

const WORDS = 4;
const FIRST_SLOTS = 1_024;
const MAX_LOAD = 3 / 4;

export class NameSet {
  /** Open addressing with linear probing. The first word of a used slot is odd. */
  private table = new Int32Array(WORDS * FIRST_SLOTS);
  private size = 0;
  private readonly digest = new Int32Array(WORDS);
  private readonly digestBytes = Buffer.from(this.digest.buffer);

  has(name: Uint8Array): boolean {
    return this.size > 0 && this.table[this.find(this.digestOf(name))] !== 0;
  }

  /** Returns false if the set has the name already. */
  add(name: Uint8Array): boolean {
    const at = this.find(this.digestOf(name));
    if (this.table[at] !== 0) return false;
    this.table.set(this.digest, at);
    if (++this.size * WORDS > MAX_LOAD * this.table.length) this.grow();
    return true;
  }

  private digestOf(name: Uint8Array): Int32Array {
    this.digestBytes.write(hash('sha256', name), 'hex');
    this.digest[0] |= 1;
    return this.digest;
  }

  /** Returns the offset of the digest's slot, or of the free slot for it. */
  private find(digest: Int32Array): number {
    const { table } = this;
    const mask = table.length - 1;
    for (let at = (digest[1] * WORDS) & mask; ; at = (at + WORDS) & mask) {
      let equal = 0;
      while (equal < WORDS && table[at + equal] === digest[equal]) equal++;
      if (equal === WORDS || table[at] === 0) return at;
    }
  }

  private grow(): void {
    const old = this.table;
    this.table = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += WORDS) {
      const digest = old.subarray(at, at + WORDS);
      if (digest[0] !== 0) this.table.set(digest, this.find(digest));
    }
  }
}

/**
 * Hands out the lowest free entry, so that the operations of a frame lie close together in every array. A stack of free entries
 * gets shuffled by the order of replies, and each operation then misses the processor's cache once per array.
 */
import { assert } from '#libs/foundation/kernel';

export class FreeEntries {
  /** One bit per free entry, and one per word of those that is not 0. */
  private readonly words: Int32Array;
  private readonly summary: Int32Array;
  /** A queue of the entries that are taken only if no other is free. */
  private readonly retired: Int32Array;
  private firstRetired = 0;
  private retiredCount = 0;

  constructor(capacity: number) {
    this.words = new Int32Array(Math.ceil(capacity / 32));
    this.summary = new Int32Array(Math.ceil(this.words.length / 32));
    this.retired = new Int32Array(capacity);
    for (let entry = 0; entry < capacity; entry++) this.release(entry);
  }

  /** A free entry must exist. */
  take(): number {
    const { words, summary } = this;
    let at = 0;
    while (summary[at] === 0) if (++at === summary.length) return this.takeRetired();
    const word = 32 * at + lowestBit(summary[at]);
    const bit = lowestBit(words[word]);
    if ((words[word] ^= 1 << bit) === 0) summary[at] ^= 1 << word;
    return 32 * word + bit;
  }

  release(entry: number): void {
    this.words[entry >> 5] |= 1 << entry;
    this.summary[entry >> 10] |= 1 << (entry >> 5);
  }

  /** Frees an entry that is to be reused as late as possible. */
  retire(entry: number): void {
    this.retired[(this.firstRetired + this.retiredCount++) % this.retired.length] = entry;
  }

  private takeRetired(): number {
    assert(this.retiredCount > 0, 'no room for another operation');
    const entry = this.retired[this.firstRetired];
    this.firstRetired = (this.firstRetired + 1) % this.retired.length;
    this.retiredCount--;
    return entry;
  }
}

function lowestBit(bits: number): number {
  return 31 - Math.clz32(bits & ((~bits + 1) | 0));
}

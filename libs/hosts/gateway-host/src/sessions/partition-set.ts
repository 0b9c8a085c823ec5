const NO_WORDS = new Int32Array(0);

/** A bit set of partitions or slots that grows to fit the highest one. */
export class PartitionSet {
  private words = NO_WORDS;

  add(partition: number): void {
    const word = partition >>> 5;
    if (word >= this.words.length) this.grow(word + 1);
    this.words[word] |= 1 << (partition & 31);
  }

  has(partition: number): boolean {
    const word = partition >>> 5;
    return word < this.words.length && (this.words[word] & (1 << (partition & 31))) !== 0;
  }

  clear(): void {
    this.words.fill(0);
  }

  addAll(other: PartitionSet): void {
    if (other.words.length > this.words.length) this.grow(other.words.length);
    for (let word = 0; word < other.words.length; word++) this.words[word] |= other.words[word];
  }

  private grow(words: number): void {
    const larger = new Int32Array(Math.max(words, this.words.length * 2));
    larger.set(this.words);
    this.words = larger;
  }
}

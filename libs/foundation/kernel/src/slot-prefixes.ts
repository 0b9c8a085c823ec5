/** The result of {@link SlotPrefixes.slotOf} for text that begins with none of the prefixes. */
export const NO_SLOT = -1;

export interface SlotPrefix {
  readonly bytes: Uint8Array;
  readonly slot: number;
}

/** Assigns one slot to all text that begins with the same prefix. If several prefixes match, the shortest applies. */
export class SlotPrefixes {
  /** By byte value: 1 if text that begins with this byte can match. Most keys need no other test. */
  private readonly firstBytes = new Uint8Array(256);
  private readonly shortestFirst: readonly SlotPrefix[];

  constructor(prefixes: readonly SlotPrefix[]) {
    this.shortestFirst = prefixes.toSorted((a, b) => a.bytes.length - b.bytes.length);
    for (const { bytes } of prefixes) {
      if (bytes.length === 0) this.firstBytes.fill(1);
      else this.firstBytes[bytes[0]] = 1;
    }
  }

  /** False if no text that begins with this byte can match. */
  mayMatch(firstByte: number): boolean {
    return this.firstBytes[firstByte] !== 0;
  }

  slotOf(buffer: Uint8Array, offset: number, length: number): number {
    return length > 0 && this.firstBytes[buffer[offset]] === 0 ? NO_SLOT : this.match(buffer, offset, length);
  }

  private match(buffer: Uint8Array, offset: number, length: number): number {
    const prefixes = this.shortestFirst;
    for (let i = 0; i < prefixes.length && prefixes[i].bytes.length <= length; i++) {
      const { bytes, slot } = prefixes[i];
      let matched = 0;
      while (matched < bytes.length && buffer[offset + matched] === bytes[matched]) matched++;
      if (matched === bytes.length) return slot;
    }
    return NO_SLOT;
  }
}

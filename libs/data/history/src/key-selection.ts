/**
 * Narrows a scan of versions to the keys that a pattern can match. Versions are ordered by the length of their key and
 * then by the key, so the keys with one prefix form one range for each length. The scan seeks from range to range.
 */
import { concatBytes } from '#libs/foundation/kernel';
import { keyAfterEntry, type KeyRange, type VersionPlace } from './history-keys.js';

/** `*`, `?` and `[`. */
const WILDCARDS = [0x2a, 0x3f, 0x5b];
const BACKSLASH = 0x5c;

export class KeySelection {
  readonly range: KeyRange;
  /** The bytes with which every matching key begins. */
  readonly literal: Uint8Array;

  /** An undefined pattern matches all keys of the database. */
  constructor(
    private readonly database: KeyRange,
    pattern: Uint8Array = Uint8Array.of(WILDCARDS[0]),
  ) {
    const literal: number[] = [];
    let at = 0;
    for (; at < pattern.length && !WILDCARDS.includes(pattern[at]); at++) {
      if (pattern[at] === BACKSLASH && at + 1 < pattern.length) at++;
      literal.push(pattern[at]);
    }
    this.literal = Uint8Array.from(literal);
    const from = this.firstOfLength(literal.length);
    this.range = { from, to: at === pattern.length ? keyAfterEntry(from) : database.to };
  }

  /** Returns 0 if the key has the prefix, and otherwise whether it sorts before (negative) or after it. */
  compare(key: Uint8Array): number {
    const at = this.literal.findIndex((byte, i) => byte !== key[i]);
    return at < 0 ? 0 : key[at] - this.literal[at];
  }

  /** Returns where the scan continues after an entry. */
  after({ key, prefix }: Pick<VersionPlace, 'key' | 'prefix'>): Uint8Array {
    const order = this.compare(key);
    if (order === 0) return keyAfterEntry(prefix);
    return this.firstOfLength(order < 0 ? key.length : key.length + 1);
  }

  private firstOfLength(length: number): Uint8Array {
    return concatBytes([
      this.database.from,
      Uint8Array.of(length >>> 24, length >>> 16, length >>> 8, length),
      this.literal,
    ]);
  }
}

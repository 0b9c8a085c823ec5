/** The dictionaries of one store on one node. Each has a number and counts as used memory for as long as it has users. */
import { NO_BYTES } from '#libs/foundation/kernel';
import type { MemoryBudget } from '../memory/memory-budget.js';
import { type EntryHeader, PLAIN } from '../records/record.js';

/** A stored value names its dictionary in one byte. */
const MAX_DICTIONARIES = 256;

export class Dictionary {
  /** The entries that are stored with it, and the classes of values that compress with it. */
  users = 0;
  number = 0;
  /** Whether it may hold pieces of values that must be forgotten. */
  isStale = false;

  /** `serial` tells it apart from all others of the node, whereas numbers are reused. */
  constructor(
    readonly bytes: Uint8Array,
    readonly serial: number,
  ) {}
}

export class Dictionaries {
  /** The empty dictionary, which always has the number 0. */
  readonly none = new Dictionary(NO_BYTES, 0);
  /** The number of compressed entries, and the stored bytes of their keys and values. */
  entries = 0;
  payloadBytes = 0;
  savedBytes = 0;
  usedBytes = 0;
  staleCount = 0;
  private readonly byNumber: (Dictionary | undefined)[] = [this.none];

  constructor(private readonly budget: MemoryBudget) {
    this.none.users = 1;
  }

  /** The value must be compressed. */
  of(header: EntryHeader): Dictionary {
    return this.byNumber[header.dictionary] as Dictionary;
  }

  /** Adds a user. Returns false if the dictionary has no number and none is free. */
  retain(dictionary: Dictionary): boolean {
    if (dictionary.users === 0) {
      const free = this.byNumber.indexOf(undefined);
      if (free < 0 && this.byNumber.length === MAX_DICTIONARIES) return false;
      dictionary.number = free < 0 ? this.byNumber.length : free;
      this.byNumber[dictionary.number] = dictionary;
      if (dictionary.isStale) this.staleCount++;
      this.charge(dictionary.bytes.length);
    }
    dictionary.users++;
    return true;
  }

  release(dictionary: Dictionary): void {
    if (--dictionary.users > 0) return;
    this.byNumber[dictionary.number] = undefined;
    if (dictionary.isStale) this.staleCount--;
    this.charge(-dictionary.bytes.length);
  }

  /** Counts a stored entry in or out. */
  count(header: EntryHeader, change: 1 | -1): void {
    if (header.dictionary === PLAIN) return;
    this.entries += change;
    this.payloadBytes += change * (header.keyLength + header.valueLength);
    this.savedBytes += change * header.savedBytes;
    if (change > 0) this.retain(this.of(header));
    else this.release(this.of(header));
  }

  /** Requires that none is stale yet. */
  markAllStale(): void {
    for (const dictionary of this.byNumber) {
      if (dictionary === undefined || dictionary === this.none) continue;
      dictionary.isStale = true;
      this.staleCount++;
    }
  }

  private charge(bytes: number): void {
    this.usedBytes += bytes;
    this.budget.overcommit(bytes);
  }
}

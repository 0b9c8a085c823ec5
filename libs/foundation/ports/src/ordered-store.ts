import type { DiskCallback } from './disk.js';

/** A change of one key; without a value the key goes. Bytes must stay as they are until the answer. */
export interface OrderedWrite {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

export interface OrderedEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Keys from `from` up to, but not including, `to`, by their bytes. */
export interface OrderedRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

/** How much of a range is read at once; more than no entry is answered where there is one, however large it is. */
export interface OrderedReadOptions {
  /** Begins at the end of the range. */
  readonly isReverse?: boolean;
  readonly maxEntries: number;
  /** Reading ends with the entry that reaches it. */
  readonly maxBytes: number;
}

/**
 * Bytes by keys, in the order of the keys, on a disk: completion-style as the disk itself, so each call answers later through
 * its callback. Changes are carried out in the order of the calls. A read sees every change that was answered before it was
 * asked for, and perhaps later ones. What was answered outlives the process, but not always a loss of power.
 */
export interface OrderedStore {
  /** All of it or, after an error, nothing; of several writes of one key the last counts. */
  apply(writes: readonly OrderedWrite[], done: DiskCallback): void;
  /** Undefined where there is no such key. */
  get(key: Uint8Array, done: DiskCallback<Uint8Array | undefined>): void;
  /** A bounded piece; what follows begins behind its last key. Empty at the end of the range. */
  read(range: OrderedRange, options: OrderedReadOptions, done: DiskCallback<readonly OrderedEntry[]>): void;
  deleteRange(range: OrderedRange, done: DiskCallback): void;
  /** About what the range takes on disk; recent changes may not count yet. */
  approximateBytes(range: OrderedRange, done: DiskCallback<number>): void;
  /** What was asked for before is carried out; what comes later answers `closed`. */
  close(done: DiskCallback): void;
}

/** Where stores lie, each by a name as paths of the disk have it. */
export interface OrderedStores {
  /** Opens a store, which is made where it is missing; one that is open answers `io`. */
  open(name: string, done: DiskCallback<OrderedStore>): void;
  /** Removes a store that is not open; a missing one is no error. */
  remove(name: string, done: DiskCallback): void;
}

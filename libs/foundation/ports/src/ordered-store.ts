import type { DiskCallback } from './disk.js';

/** A write to one key. An undefined value deletes the key. The bytes must not change until the callback runs. */
export interface OrderedWrite {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

export interface OrderedEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** The keys from `from` (inclusive) to `to` (exclusive), in byte order. */
export interface OrderedRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

/** Limits for one range read. A read of a non-empty range returns at least one entry, however large. */
export interface OrderedReadOptions {
  /** Read backwards from the end of the range. */
  readonly isReverse?: boolean;
  readonly maxEntries: number;
  /** The read stops after the entry that reaches this size. */
  readonly maxBytes: number;
}

/**
 * A sorted key-value store on disk. As with the disk port, a call with a callback completes asynchronously.
 * Writes are applied in call order. A read sees every write that completed before the read was issued, and possibly
 * later ones. A completed write survives a process crash, but not necessarily a power loss.
 */
export interface OrderedStore {
  /** Applies the writes atomically. If a key is written more than once, the last write wins. */
  apply(writes: readonly OrderedWrite[], done: DiskCallback): void;
  /** Reads a value. The result is undefined if the key does not exist. */
  get(key: Uint8Array, done: DiskCallback<Uint8Array | undefined>): void;
  /** Reads several values. A result is undefined if its key does not exist or its value cannot be read. */
  getMany(keys: readonly Uint8Array[], done: DiskCallback<readonly (Uint8Array | undefined)[]>): void;
  /** Like {@link getMany} for one key, but blocks until the disk has responded. */
  getNow(key: Uint8Array): Uint8Array | undefined;
  /** Like {@link getNow}, but also returns undefined if the read is likely to wait for the device. */
  getCached(key: Uint8Array): Uint8Array | undefined;
  /** Makes all earlier writes survive a power loss. */
  sync(done: DiskCallback): void;
  /** Reads one bounded page. The next page starts after its last key. The page is empty at the end of the range. */
  read(range: OrderedRange, options: OrderedReadOptions, done: DiskCallback<readonly OrderedEntry[]>): void;
  deleteRange(range: OrderedRange, done: DiskCallback): void;
  /** Frees the disk space of the range's completed deletions. Later changes wait for it, but reads do not. */
  compact(range: OrderedRange, done: DiskCallback): void;
  /**
   * Like {@link compact}, but leaves no deleted value in any file. It handles a bounded first part of the range, and returns the end
   * of that part.
   */
  purge(range: OrderedRange, done: DiskCallback<Uint8Array>): void;
  /** Makes a store that salvages verify its files. Call it after a read has returned wrong data. */
  check(done: DiskCallback): void;
  /** Returns the size of all files, including deleted values. */
  fileBytes(done: DiskCallback<number>): void;
  /** Estimates the size of the range on disk. Recent writes may not be included. */
  approximateBytes(range: OrderedRange, done: DiskCallback<number>): void;
  /** Closes the store after earlier calls finish. Later calls fail with `closed`. */
  close(done: DiskCallback): void;
}

export interface OrderedOpenOptions {
  /** Keeps the resident memory small even if all of a large store is read, at the cost of slower reads. */
  readonly savesMemory?: boolean;
  /** Makes a damaged store continue with what is readable. Keys may then be missing, and earlier values may return. */
  readonly salvages?: boolean;
  /** Keeps damaged files from ending this process. `getNow` and `getCached` may then always return undefined. */
  readonly isIsolated?: boolean;
  /** Called after each repair of the files, at the opening or later. */
  readonly onSalvaged?: () => void;
}

/** Opens and removes ordered stores by name. Names follow the rules for disk paths. */
export interface OrderedStores {
  /** Opens a store, creating it if it is missing. Fails with `io` if the store is already open. */
  open(name: string, done: DiskCallback<OrderedStore>, options?: OrderedOpenOptions): void;
  /** Removes a store that is not open. A missing store is not an error. */
  remove(name: string, done: DiskCallback): void;
}

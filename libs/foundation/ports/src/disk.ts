/**
 * Callback-based file access. Every call completes asynchronously through its callback, so hosts need no promises.
 * Paths are relative to the disk's root and use `/`. Absolute paths and `..` are rejected.
 * On Windows, a file must be closed before it is replaced, and must still have its name when it is truncated.
 */
export type DiskErrorCode = 'not-found' | 'exists' | 'no-space' | 'io' | 'invalid-path' | 'closed';

export class DiskError extends Error {
  override readonly name = 'DiskError';
  constructor(
    readonly code: DiskErrorCode,
    readonly path: string,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

export type DiskCallback<T = void> = (error: DiskError | undefined, value: T) => void;

/** Calls back with an error and no value. Callers check the error first, as with any Node callback. */
export function failWith<T>(done: DiskCallback<T>, error: DiskError): void {
  (done as (error: DiskError) => void)(error);
}

/**
 * An open file. Operations on one file run in call order. The exception is a sync: it starts once all earlier
 * operations are done, but runs concurrently with later ones.
 */
export interface DiskFile {
  readonly path: string;
  /** Appends `bytes`, which must not change until the callback runs. After an error, any part may have been written. */
  append(bytes: Uint8Array, done: DiskCallback): void;
  /** Reads `length` bytes from `offset`, or fewer at the end of the file. */
  read(offset: number, length: number, done: DiskCallback<Uint8Array>): void;
  /**
   * Makes everything appended before the call durable. After an error, nothing may be assumed durable, even if a later
   * sync succeeds. Syncs of one file complete in call order.
   */
  sync(done: DiskCallback): void;
  truncate(length: number, done: DiskCallback): void;
  size(done: DiskCallback<number>): void;
  close(done: DiskCallback): void;
}

export interface DiskOpenOptions {
  /** Create the file and its parent folders if they are missing. */
  readonly create: boolean;
  /**
   * How appends run, if the disk supports both modes. `inline` writes during the call: it blocks until the operating
   * system accepts the bytes but costs less overall, which suits frequent small appends. Default `background`.
   */
  readonly appends?: 'background' | 'inline';
}

export interface Disk {
  /** Opens for reading and appending. */
  open(path: string, options: DiskOpenOptions, done: DiskCallback<DiskFile>): void;
  /** Reads the whole file. */
  readFile(path: string, done: DiskCallback<Uint8Array>): void;
  /** Replaces the file atomically and durably: temporary file, fsync, rename, fsync of the folder. */
  writeFileAtomic(path: string, bytes: Uint8Array, done: DiskCallback): void;
  /** Lists the names in the folder (without `/`), sorted. A missing folder is treated as empty. */
  list(folder: string, done: DiskCallback<readonly string[]>): void;
  /** Removes the file durably. A missing file is not an error. */
  remove(path: string, done: DiskCallback): void;
  /**
   * Renames the file durably, replacing any file at `to`. After a crash the file has either the old or the new name.
   * The file's contents are not synced.
   */
  rename(from: string, to: string, done: DiskCallback): void;
  /**
   * Truncates a file of at least `length` bytes to `length`, rewrites the remaining bytes in place and syncs them. The
   * file is then durable even if an earlier sync failed. A crash during the call does not change the first `length`
   * bytes. Most file systems need no extra space for this.
   */
  rewriteInPlace(path: string, length: number, done: DiskCallback): void;
}

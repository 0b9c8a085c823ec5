/** The interface through which storage commands read and restore history. See docs/guides/history.md. */
import type { HistoryRow, HistoricalEntry } from '#libs/data/history';

/**
 * The result of a history query. `later` means that the data is being read from disk: the command returns `wait-disk`
 * and repeats the query when it runs again. `error` is a complete error reply.
 */
export type HistoryAnswer<T> =
  | 'later'
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: string };

/**
 * `check` only verifies that the history reaches back far enough, `dryrun` counts the changes and `apply` makes them.
 */
export const RESTORE_MODES = ['check', 'dryrun', 'apply'] as const;
export type RestoreMode = (typeof RESTORE_MODES)[number];

/** One batch of a restore, within one database of a partition. */
export interface RestoreStep {
  readonly mode: RestoreMode;
  readonly database: number;
  /** The database to write to, if it is another one. */
  readonly into?: number | undefined;
  readonly atMs: number;
  /** Undefined matches all keys. */
  readonly pattern: Uint8Array | undefined;
  /** The `next` position returned by the previous batch, or undefined for the first batch. */
  readonly from: Uint8Array | undefined;
}

export interface RestoreCounts {
  readonly set: number;
  readonly deleted: number;
  /** Keys that already had the target state. */
  readonly left: number;
  /** Keys whose value at that time is not in the history, and their names. */
  readonly skipped: number;
  readonly skippedKeys: readonly Uint8Array[];
}

export interface RestoredPiece extends RestoreCounts {
  /** Where the next batch starts, or undefined after the last batch. It stays the same during a large value. */
  readonly next: Uint8Array | undefined;
}

export interface EntryHistory {
  /** Returns the versions of the request's first key, newest first. */
  versions(maxCount: number): HistoryAnswer<readonly HistoryRow[]>;
  /** Returns the entry of the request's first key as of `atMs`, or undefined if the key did not exist then. */
  entryAt(atMs: number): HistoryAnswer<HistoricalEntry | undefined>;
  /** Runs one batch of a restore in the operation's partition. */
  restore(step: RestoreStep): HistoryAnswer<RestoredPiece>;
}

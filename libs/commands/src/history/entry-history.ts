/** The interface through which storage commands read and restore history. See docs/guides/history.md. */
import type { AuthorDetails, DatabaseKey, ServerAuthor } from '#libs/data/events';
import type { ChangeFilter, HistoryRow, HistoricalEntry, Moment, UndoScope } from '#libs/data/history';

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
 * `stage` keeps an undo's changes ready for {@link EntryHistory.commitStaged}.
 */
export const RESTORE_MODES = ['check', 'dryrun', 'apply', 'stage'] as const;
export type RestoreMode = (typeof RESTORE_MODES)[number];

/** One batch of a restore, within one database of a partition. */
export interface RestoreStep {
  readonly mode: RestoreMode;
  readonly database: number;
  /** The database to write to, if it is another one. */
  readonly into?: number | undefined;
  /** The time to restore to, or the start of an undo's period. */
  readonly atMs: number;
  /** Undefined matches all keys. */
  readonly pattern: Uint8Array | undefined;
  /** The `next` position returned by the previous batch, or undefined for the first batch. */
  readonly from: Uint8Array | undefined;
  /** Whether the result names the keys that are set or deleted. */
  readonly namesChanges?: boolean;
  /** Set to undo only the selected changes. */
  readonly undo?: UndoStep | undefined;
}

export interface UndoStep extends UndoScope {
  readonly filter: ChangeFilter;
  /** Keys that have partners are only reported, unless there is a pair to sign with. */
  readonly pair: Uint8Array | undefined;
  /** Whether the result has links and facts. */
  readonly isDetailed?: boolean;
  /** Set to treat keys that have change ids like those with partners. It names the command, for staging. */
  readonly whole?: string | undefined;
}

/** What ties a key to others, besides its partners. */
export interface KeyLinks {
  readonly changeIds: Uint8Array;
  /** The size of the value to be restored. */
  readonly bytes: number;
  /** The memory that the key takes more after its undo. It is negative if the key shrinks. */
  readonly growthBytes: number;
  /** Unlike the effect, this is also set if other changes have happened to give the key its target state. */
  readonly isContested: boolean;
  readonly isOverfull: boolean;
  /** Whether the key does not exist now. */
  readonly isAbsent: boolean;
}

export interface ShardFacts {
  /** No change so far is later. */
  readonly moment: Moment;
  /** After a check: the databases that have a history, in ascending order. */
  readonly databases: readonly number[];
  /** The time of the last selected change that was recorded before changes had ids, or 0. */
  readonly ungroupedMs: number;
  /** The keys that the node has evicted from the store since its start, in all partitions. */
  readonly evictions: number;
  /** By how much the store can grow on the node. Infinity if it evicts. */
  readonly roomBytes: number;
}

/**
 * `left`: the key already had the target state. `skipped`: the history lacks the value. `conflict`: the key has a later
 * change that is not being undone.
 */
export type KeyEffect = 'set' | 'deleted' | 'left' | 'skipped' | 'conflict';

export interface NamedKey {
  readonly effect: KeyEffect;
  readonly key: Uint8Array;
  /** If there are any, the key has not been changed or counted. It must be undone together with them. */
  readonly partners: readonly DatabaseKey[];
  readonly links?: KeyLinks | undefined;
}

export interface RestoredPiece extends Readonly<Record<Exclude<KeyEffect, 'conflict'>, number>> {
  readonly named: readonly NamedKey[];
  readonly facts?: ShardFacts | undefined;
  /** Where the next batch starts, or undefined after the last batch. It stays the same during a large value. */
  readonly next: Uint8Array | undefined;
}

export type ChangeAuthor =
  | { readonly kind: ServerAuthor | 'eviction' }
  | ({ readonly kind: 'client'; readonly command: string } & AuthorDetails);

export interface AuthoredRow extends HistoryRow {
  /** Undefined if it is not known. */
  readonly author: ChangeAuthor | undefined;
}

/** One batch of a listing of changes, within the operation's database and partition. */
export interface ChangesStep {
  readonly filter: ChangeFilter;
  readonly pattern: Uint8Array | undefined;
  /** A `next` position, undefined for the first batch, or `flushes` to list the newest of those instead. */
  readonly from: Uint8Array | 'flushes' | undefined;
  readonly count: number;
  /** Whether to list the versions that are no changes: the initial state, and the copies of a relocation. */
  readonly listsFound: boolean;
}

export interface ListedChange extends AuthoredRow {
  /** Undefined for a flush. */
  readonly key: Uint8Array | undefined;
  /** The position after the change. For a flush, bytes that its records in all partitions share. */
  readonly next: Uint8Array;
}

export interface ChangesPage {
  readonly changes: readonly ListedChange[];
  /** Undefined after the last batch. */
  readonly next: Uint8Array | undefined;
}

/** One batch of a search for keys that have superseded versions, within the operation's database and partition. */
export interface ForgettableStep {
  readonly pattern: Uint8Array | undefined;
  /** A `next` position, or undefined for the first batch. */
  readonly from: Uint8Array | undefined;
}

export interface ForgettablePage {
  readonly keys: readonly Uint8Array[];
  /** Undefined after the last batch. */
  readonly next: Uint8Array | undefined;
}

export interface EntryHistory {
  forgettable(step: ForgettableStep): HistoryAnswer<ForgettablePage>;
  /** Returns the time of the latest marker that has been applied to the operation's partition, with all earlier ones. */
  forgottenUntil(): HistoryAnswer<number>;
  /** The author id of the operation's own changes, or 0. */
  readonly callerId: number;
  /** Whether the caller may see authors, and filter by them. */
  readonly showsAuthors: boolean;
  changes(step: ChangesStep): HistoryAnswer<ChangesPage>;
  /** Returns the versions of the request's first key, newest first. */
  versions(maxCount: number): HistoryAnswer<readonly AuthoredRow[]>;
  /** Returns the entry of the request's first key as of `atMs`, or undefined if the key did not exist then. */
  entryAt(atMs: number): HistoryAnswer<HistoricalEntry | undefined>;
  /** Runs one batch of a restore in the operation's partition. */
  restore(step: RestoreStep): HistoryAnswer<RestoredPiece>;
  /** Gives the request's first key the state that the named command has staged. Returns the error if it does not. */
  commitStaged(name: string): string | undefined;
}

export const STAGED_KEY_CHANGED = 'ERR the key may have changed since its undo was staged';

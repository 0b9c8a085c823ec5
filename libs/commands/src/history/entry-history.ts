/** What storage commands may ask of the past; see docs/guides/history.md. */
import type { HistoryRow, PastEntry } from '#libs/data/history';

/**
 * `later`: it is read from disk; the command yields `wait-disk`, and asks again when it is executed again. `error`: a whole
 * error reply.
 */
export type HistoryAnswer<T> =
  'later' | { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: string };

/** What a restore does with what it finds: nothing but to ask whether the history reaches so far, count, or change it. */
export const RESTORE_MODES = ['check', 'dryrun', 'apply'] as const;
export type RestoreMode = (typeof RESTORE_MODES)[number];

/** One piece of the way back, through one database of a partition. */
export interface RestoreStep {
  readonly mode: RestoreMode;
  readonly database: number;
  readonly atMs: number;
  /** Undefined for all keys. */
  readonly pattern: Uint8Array | undefined;
  /** What the piece before said is next; undefined for the first. */
  readonly from: Uint8Array | undefined;
}

export interface RestoreCounts {
  readonly set: number;
  readonly deleted: number;
  /** Were as they had been. */
  readonly left: number;
  /** Large collections, whose past values are not kept. */
  readonly skipped: number;
}

export interface RestoredPiece extends RestoreCounts {
  /** Undefined behind the last piece. */
  readonly next: Uint8Array | undefined;
}

export interface EntryHistory {
  /** What happened to the first key, newest first. */
  versions(maxCount: number): HistoryAnswer<readonly HistoryRow[]>;
  /** The first key's entry as of a time, undefined where there was none. */
  entryAt(atMs: number): HistoryAnswer<PastEntry | undefined>;
  /** In the operation's partition. */
  restore(step: RestoreStep): HistoryAnswer<RestoredPiece>;
}

import type { RestoreCounts } from './entry-history.js';

/** A request to restore keys to an earlier state, across all partitions. */
export interface RestoreRequest {
  readonly store: string;
  readonly database: number;
  /** The database to write to, if it is another one. */
  readonly into?: number | undefined;
  /** Given the storage nodes' current time, returns the time to restore to, or a complete error reply. */
  readonly atMs: (nowMs: number) => number | string;
  /** Undefined matches all keys. */
  readonly pattern: Uint8Array | undefined;
  /** Count the changes without making them. */
  readonly isDryRun: boolean;
}

/** The result of a restore. After an error the restore may be partial; repeating the request completes it. */
export interface RestoreOutcome extends RestoreCounts {
  readonly tookMs: number;
  /** A complete error reply, or undefined on success. */
  readonly error: string | undefined;
}

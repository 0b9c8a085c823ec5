import type { Configuration } from './configuration.js';
import type { Entry } from './entry.js';

/** The state that must survive a restart in addition to the log. It is replaced as one record (thesis fig. 3.1). */
export interface HardState {
  readonly term: number;
  /** The member that this node voted for in `term`, or 0 if it has not voted. */
  readonly vote: number;
}

/** The end of a log. Elections compare positions by term, then by index (thesis §3.6.1). */
export interface LogPosition {
  readonly term: number;
  readonly index: number;
}

export const LOG_START: LogPosition = { term: 0, index: 0 };

/** Returns whether a log that ends at `end` is at least as up to date as one that ends at `other`. */
export function reaches(end: LogPosition, other: LogPosition): boolean {
  return end.term > other.term || (end.term === other.term && end.index >= other.index);
}

/** Describes a snapshot: it holds the state after the entry `index`, and the configuration at that point. */
export interface SnapshotMeta {
  /** 0 for the state before the first entry. */
  readonly index: number;
  readonly term: number;
  readonly configuration: Configuration;
}

export interface Snapshot extends SnapshotMeta {
  /** The serialized state machine. The bytes must not change after they are passed in. */
  readonly data: Uint8Array;
}

/**
 * A synchronous in-memory view of the durable log. Its owner writes a Ready to disk, then updates this storage, then
 * calls `advance`.
 */
export interface LogStorage {
  readonly hardState: HardState;
  /** The latest snapshot. Initially it has index 0 and the founding configuration, or no members on a joining node. */
  readonly snapshot: Snapshot;
  /**
   * The position that the log must reach again after part of it was lost. A log that ends earlier lacks an entry that
   * this member acknowledged. A log that ends here or later has them all. {@link LOG_START} if nothing was lost.
   */
  readonly floor: LogPosition;
  /** The index of the first retained entry, or `lastIndex + 1` if there is none. At most `snapshot.index + 1`. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  /**
   * Returns the term of an entry from `firstIndex - 1` (the last compacted one) to `lastIndex`, otherwise undefined.
   */
  term(index: number): number | undefined;
  /**
   * Returns the entries from `from` (at least `firstIndex`) to `to` (inclusive, at most `lastIndex`), limited by
   * `maxBytes` and `maxEntries`. Always returns at least one entry.
   */
  entries(from: number, to: number, maxBytes: number, maxEntries: number): readonly Entry[];
}

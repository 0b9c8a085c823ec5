/** Combines a key's versions, newest first, with the flushes of its shard. */
import { ALL_DATABASES } from '#libs/foundation/kernel';
import { isLinkKind, isLive, type KeyVersion } from './key-version.js';
import { isAfter, type Moment } from './moment.js';

/** A flush of one database of a shard, or of all of them. */
export interface Cleared extends Moment {
  /** The database, or ALL_DATABASES. */
  readonly database: number;
}

/** An entry as it was at some time. */
export interface HistoricalEntry {
  readonly type: number;
  /** 0 if the entry had no expiry. */
  readonly expiresAtMs: number;
  /** Undefined for a large value, which must be replayed from its chain. */
  readonly value: Uint8Array | undefined;
}

/** Returns the first flush of the database after `moment`. `clears` must be in time order. */
export function clearedAfter(clears: readonly Cleared[], database: number, moment: Moment): Cleared | undefined {
  return clears.find(
    (cleared) => (cleared.database === database || cleared.database === ALL_DATABASES) && isAfter(cleared, moment),
  );
}

/**
 * Returns the entry as of `atMs`, or undefined if it did not exist. `versions` starts with the last version at that time and goes
 * backwards. Returns `more` if all of them are expiry changes, so that older versions are needed to find the value.
 */
export function entryAt(
  versions: readonly KeyVersion[],
  clears: readonly Cleared[],
  database: number,
  atMs: number,
): HistoricalEntry | undefined | 'more' {
  if (versions.length === 0) return undefined;
  const [latest] = versions;
  const cleared = clearedAfter(clears, database, latest);
  if (!isLive(latest.cause) || (cleared !== undefined && cleared.ms <= atMs)) return undefined;
  const { expiresAtMs } = latest;
  if (expiresAtMs !== 0 && expiresAtMs <= atMs) return undefined;
  const source = versions.find(({ cause }) => cause !== 'expire');
  return source === undefined ? 'more' : { type: source.type, expiresAtMs, value: source.value };
}

/**
 * The cause of a history row. `expire` is an expiry change; `found` is the entry that existed when the history began.
 */
export type HistoryCause = 'set' | 'deleted' | 'expired' | 'evicted' | 'cleared' | 'expire' | 'found';

/** One row of a key's history. */
export interface HistoryRow extends Moment {
  readonly cause: HistoryCause;
  /** 0 for a flush. */
  readonly epoch: number;
  readonly expiresAtMs: number;
  readonly type: number;
  readonly valueLength: number;
  /** Undefined if the row has no value or its value was omitted. */
  readonly value: Uint8Array | undefined;
}

/** Returns a key's history, newest first, including the flushes that removed the key. */
export function historyRows(
  versions: readonly KeyVersion[],
  clears: readonly Cleared[],
  database: number,
): readonly HistoryRow[] {
  return versions.flatMap((version, i): readonly HistoryRow[] => {
    const cause = version.cause === 'left-out' || isLinkKind(version.cause) ? 'set' : version.cause;
    const row = { ...version, cause };
    const cleared = isLive(version.cause) ? clearedAfter(clears, database, version) : undefined;
    if (cleared === undefined || (i > 0 && isAfter(cleared, versions[i - 1]))) return [row];
    const { ms, sequence } = cleared;
    const nothing = { epoch: 0, expiresAtMs: 0, type: 0, valueLength: 0, value: undefined };
    return [{ ms, sequence, cause: 'cleared', ...nothing }, row];
  });
}

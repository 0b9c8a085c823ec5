/** What a key's versions, newest first, and the times at which its shard was cleared say together. */
import { ALL_DATABASES } from '#libs/foundation/kernel';
import { isLive, type KeyVersion } from './key-version.js';
import { isAfter, type Moment } from './moment.js';

/** All entries of a database, or of all of them, went at once. */
export interface Cleared extends Moment {
  /** ALL_DATABASES for all. */
  readonly database: number;
}

/** What an entry was. */
export interface PastEntry {
  readonly type: number;
  /** 0 for none. */
  readonly expiresAtMs: number;
  /** Undefined where it was not kept: large collections. */
  readonly value: Uint8Array | undefined;
}

/** The first time that the database was cleared after a moment; `clears` in their order. */
export function clearedAfter(clears: readonly Cleared[], database: number, moment: Moment): Cleared | undefined {
  return clears.find(
    (cleared) => (cleared.database === database || cleared.database === ALL_DATABASES) && isAfter(cleared, moment),
  );
}

/**
 * The entry as of a time, undefined where there was none. `versions`: from the last one at that time back, at least to the first
 * that tells of more than an expiry; `more` where they do not reach so far.
 */
export function entryAt(
  versions: readonly KeyVersion[],
  clears: readonly Cleared[],
  database: number,
  atMs: number,
): PastEntry | undefined | 'more' {
  if (versions.length === 0) return undefined;
  const [latest] = versions;
  const cleared = clearedAfter(clears, database, latest);
  if (!isLive(latest.cause) || (cleared !== undefined && cleared.ms <= atMs)) return undefined;
  const { expiresAtMs } = latest;
  if (expiresAtMs !== 0 && expiresAtMs <= atMs) return undefined;
  const source = versions.find(({ cause }) => cause !== 'expire');
  return source === undefined ? 'more' : { type: source.type, expiresAtMs, value: source.value };
}

export type HistoryCause = 'set' | 'deleted' | 'expired' | 'evicted' | 'cleared' | 'expire' | 'found';

/** One line of a key's history. */
export interface HistoryRow extends Moment {
  readonly cause: HistoryCause;
  /** 0 of what was cleared. */
  readonly epoch: number;
  readonly expiresAtMs: number;
  readonly type: number;
  readonly valueLength: number;
  /** Undefined where it has none, or a long one that was left out. */
  readonly value: Uint8Array | undefined;
}

/** What happened to a key, newest first. */
export function historyRows(
  versions: readonly KeyVersion[],
  clears: readonly Cleared[],
  database: number,
): readonly HistoryRow[] {
  return versions.flatMap((version, i): readonly HistoryRow[] => {
    const cause = version.cause === 'left-out' ? 'set' : version.cause;
    const row = { ...version, cause };
    const cleared = isLive(version.cause) ? clearedAfter(clears, database, version) : undefined;
    if (cleared === undefined || (i > 0 && isAfter(cleared, versions[i - 1]))) return [row];
    const { ms, sequence } = cleared;
    const nothing = { epoch: 0, expiresAtMs: 0, type: 0, valueLength: 0, value: undefined };
    return [{ ms, sequence, cause: 'cleared', ...nothing }, row];
  });
}

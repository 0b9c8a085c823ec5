/**
 * What an import and the servers must agree on: the form of held expiries, the commands that restore them, and the lease
 * that tells a gateway when to do so. See docs/internals/following.md.
 */
import { bulkOf, type Fetch, listOf, textOf, type Words } from './fetch-replies.js';

/** Later expiries, from the year 2248 on, cannot pass during an import and stay as they are. */
const SPAN_MS = 2 ** 43;
/**
 * Held times are in the years 3642 to 3921: below the limit of 2^46 ms for hash fields, and clear of the round years
 * that programs use for "never". A real expiry in this range moves to its end.
 */
const SHIFT_MS = 2 ** 46 - 2 * SPAN_MS;
const FIELDS_PER_PAGE = '1000';

/** A marker's name ends with the index of its primary or file. */
export const MARKER_PREFIX = 'hypercache:import:';
/** An import gives this key a new value every few seconds. It is in the database of the markers. */
export const IMPORT_LEASE = `${MARKER_PREFIX}lease`;

/** The value of the markers once a gateway has restored an expiry. */
export const LAPSED = 'lapsed';

export interface ImportLease {
  /** Whether the import writes to all databases of the store, or only to that of the lease. */
  readonly hasAllDatabases: boolean;
  readonly markerCount: number;
}

export function encodeLease({ hasAllDatabases, markerCount }: ImportLease, uniqueId: string): string {
  return `${hasAllDatabases ? 'all' : 'one'} ${markerCount} ${uniqueId}`;
}

export function decodeLease(value: string): ImportLease | undefined {
  const match = /^(all|one) ([1-9]\d{0,3}) /.exec(value);
  return match === null ? undefined : { hasAllDatabases: match[1] === 'all', markerCount: Number(match[2]) };
}

export function isHeld(timeMs: number): boolean {
  return timeMs >= SHIFT_MS && timeMs < SHIFT_MS + SPAN_MS;
}

export function held(timeMs: number): number {
  if (timeMs < SPAN_MS) return Math.max(timeMs, 1) + SHIFT_MS;
  return isHeld(timeMs) ? SHIFT_MS + SPAN_MS : timeMs;
}

export function released(timeMs: number): number {
  return isHeld(timeMs) ? timeMs - SHIFT_MS : timeMs;
}

/** Returns the commands that restore the held expiries of the keys. */
export function* keyReleases(keys: readonly Uint8Array[]): Fetch<Words[]> {
  const times = (yield keys.map((key) => ['PEXPIRETIME', key])).map(Number);
  // XX and LT spare a key that a client has meanwhile made persistent, or given an earlier expiry.
  return keys.flatMap((key, i) =>
    isHeld(times[i]) ? [['PEXPIREAT', key, String(released(times[i])), 'XX', 'LT']] : [],
  );
}

export interface HashScan {
  readonly key: Uint8Array;
  readonly cursor: string;
}

/** Returns a new scan for each hash among the keys. */
export function* hashScans(keys: readonly Uint8Array[]): Fetch<HashScan[]> {
  const types = yield keys.map((key) => ['TYPE', key]);
  return keys.filter((_, i) => types[i] === 'hash').map((key) => ({ key, cursor: '0' }));
}

/** Reads one page of each hash. Returns the commands that change its fields' expiries, and the unfinished scans. */
export function* fieldChanges(
  scans: readonly HashScan[],
  change: (timeMs: number) => number,
): Fetch<{ readonly commands: Words[]; readonly rest: HashScan[] }> {
  const replies = yield scans.map(({ key, cursor }) => ['HSCAN', key, cursor, 'COUNT', FIELDS_PER_PAGE, 'NOVALUES']);
  const pages = replies.map(listOf).map(([cursor, fields], i) => ({
    key: scans[i].key,
    cursor: textOf(cursor),
    fields: listOf(fields).map(bulkOf),
  }));
  const found = pages.filter(({ fields }) => fields.length > 0);
  const times = yield found.map(({ key, fields }) => ['HPEXPIRETIME', key, 'FIELDS', String(fields.length), ...fields]);
  const commands = found.flatMap(({ key, fields }, i) =>
    listOf(times[i])
      .map(Number)
      .flatMap((timeMs, at) =>
        timeMs > 0 && change(timeMs) !== timeMs
          ? [['HPEXPIREAT', key, String(change(timeMs)), 'XX', 'FIELDS', '1', fields[at]]]
          : [],
      ),
  );
  return { commands, rest: pages.filter(({ cursor }) => cursor !== '0') };
}

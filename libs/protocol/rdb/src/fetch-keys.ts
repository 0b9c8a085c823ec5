/** Reads keys with their values and expiries from HyperCache, Redis or Valkey, with a bounded number of bytes per step. */
import { MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import { ByteStrings } from './byte-strings.js';
import { fetchInPieces } from './fetch-pieces.js';
import { bulkOf, type Fetch, FetchError, listOf, textOf, unexpected, type Words } from './fetch-replies.js';
import { RdbError } from './format.js';
import { decodePayload } from './payload.js';
import { TRANSFER_LIMITS } from './rdb-reader.js';
import type { ModuleFormat, RdbKey, UnsupportedKey } from './value.js';

/** `hasChanged` marks a value that was written to while it was read in pieces. */
export type FetchedKey = (RdbKey & { readonly hasChanged?: boolean }) | UnsupportedKey;

export interface KeyGroup {
  readonly keys: readonly Uint8Array[];
  /** True if the group is one key of more than {@link MAX_GROUP_BYTES}. */
  readonly isLarge: boolean;
}

export interface FetchOptions {
  /** Reads large values in pieces, because one DUMP of them would outlast the lease of a HyperCache storage node. */
  readonly readsPieces: boolean;
  /** False for servers before Redis 7.0, which report only the remaining time. */
  readonly hasExpireTime: boolean;
  /** Reads each key's own expiry from HyperCache. PEXPIRETIME reports the end of the idle timeout if that is earlier. */
  readonly ignoresIdleTimeout?: boolean;
  readonly wallMs: () => number;
  /** The module types to read. */
  readonly modules: readonly ModuleFormat[];
}

const SCAN_COUNT = 1000;
const MAX_GROUP_BYTES = 4 * 1024 * 1024;
/** The size assumed for a key if the server refuses MEMORY USAGE. */
const ASSUMED_BYTES = 32 * 1024;
const NO_EXPIRY = -1;
const NO_KEY = -2;

/** Returns one page of keys. The cursor is `0` at the start and after the last page. */
export function* scanKeys(cursor: string): Fetch<{ readonly cursor: string; readonly keys: Uint8Array[] }> {
  const [page] = yield [['SCAN', cursor, 'COUNT', String(SCAN_COUNT)]];
  const [next, keys] = listOf(page);
  return { cursor: textOf(next), keys: listOf(keys).map(bulkOf) };
}

/** Splits keys into groups whose values fit in memory together. */
export function* planFetch(keys: readonly Uint8Array[]): Fetch<KeyGroup[]> {
  if (keys.length === 0) return [];
  const sizes = yield keys.map((key) => ['MEMORY', 'USAGE', key]);
  const groups: { keys: Uint8Array[]; isLarge: boolean }[] = [];
  let groupBytes = Infinity;
  for (const [i, key] of keys.entries()) {
    const size = sizes[i];
    const bytes = typeof size === 'number' ? size : ASSUMED_BYTES;
    if (groupBytes + bytes > MAX_GROUP_BYTES) {
      groups.push({ keys: [], isLarge: bytes > MAX_GROUP_BYTES });
      groupBytes = 0;
    }
    groups.at(-1)!.keys.push(key);
    groupBytes += bytes;
  }
  return groups;
}

/** Returns one result per key, which is undefined if the key does not exist. Throws a `FetchError`. */
export function* fetchKeys({ keys, isLarge }: KeyGroup, options: FetchOptions): Fetch<(FetchedKey | undefined)[]> {
  const redisCommand = options.hasExpireTime ? 'PEXPIRETIME' : 'PTTL';
  const expiryOf = (key: Uint8Array): Words => [
    options.ignoresIdleTimeout === true ? 'HC.PEXPIRETIME' : redisCommand,
    key,
  ];
  let [key] = keys;
  try {
    if (isLarge && options.readsPieces) {
      const fetched = yield* fetchInPieces(key, options);
      const expiresAtMs = expiryTime((yield [expiryOf(key)])[0], options);
      return [fetched && expiresAtMs !== undefined ? { key, expiresAtMs, ...fetched } : undefined];
    }
    const replies = yield keys.flatMap((each) => [['DUMP', each], expiryOf(each)]);
    const fetched: (FetchedKey | undefined)[] = [];
    for (const [i, each] of keys.entries()) {
      key = each;
      const expiresAtMs = expiryTime(replies[2 * i + 1], options);
      const decoded = decodeKey(key, replies[2 * i], expiresAtMs, options);
      const isUnreadable = decoded !== undefined && 'problem' in decoded;
      fetched.push(isUnreadable ? yield* fetchByCommands(decoded, expiresAtMs!, options) : decoded);
    }
    return fetched;
  } catch (error) {
    throw error instanceof FetchError || error instanceof RdbError ? new FetchError(error.message, key) : error;
  }
}

function decodeKey(
  key: Uint8Array,
  payload: RespValue,
  expiresAtMs: number | undefined,
  { modules }: FetchOptions,
): FetchedKey | undefined {
  if (payload === null || expiresAtMs === undefined) return undefined;
  try {
    return { key, expiresAtMs, value: decodePayload(bulkOf(payload), { ...TRANSFER_LIMITS, modules }) };
  } catch (error) {
    if (error instanceof RdbError && error.fault !== 'footer') return { key, problem: error.message };
    throw error;
  }
}

/** A module may dump a value in a form that is unknown here, and still have commands that return it. */
function* fetchByCommands(
  unreadable: UnsupportedKey,
  expiresAtMs: number,
  { modules }: FetchOptions,
): Fetch<FetchedKey | undefined> {
  const { key, problem } = unreadable;
  const format = modules.find(
    ({ typeName, text, fetch }) => (text ?? fetch) !== undefined && problem.includes(typeName),
  );
  if (format === undefined) return unreadable;
  const strings = yield* format.fetch?.(key) ?? fetchText(key, format.text!.read);
  if (typeof strings === 'string') return { key, problem: strings };
  return strings && { key, expiresAtMs, value: { type: 'module', format, strings } };
}

function* fetchText(key: Uint8Array, command: string): Fetch<ByteStrings | undefined> {
  const [text] = yield [[command, key]];
  if (text === null) return undefined;
  const strings = new ByteStrings();
  strings.add(bulkOf(text));
  return strings;
}

function expiryTime(reply: RespValue, { hasExpireTime, wallMs }: FetchOptions): number | undefined {
  if (typeof reply !== 'number' && typeof reply !== 'bigint') throw unexpected(reply);
  if (reply === NO_KEY) return undefined;
  if (reply === NO_EXPIRY) return 0;
  return Math.min(Number(reply) + (hasExpireTime ? 0 : Math.floor(wallMs())), MAX_EXPIRES_AT_MS);
}

/** Compares the keys of a source with those in HyperCache. It does not look for keys that only HyperCache has. */
import { hyperLogLogRegisters } from '#libs/commands';
import { assertNever } from '#libs/foundation/kernel';
import {
  ByteStrings,
  type FetchedKey,
  fetchKeys,
  planFetch,
  type RdbKey,
  type RdbModuleValue,
  type RdbValue,
} from '#libs/protocol/rdb';
import { type Connection, counted, keyAt, ToolError } from '#libs/tools/client';
import type { Job } from '../job/job.js';
import { releasedKey } from './held-expiry.js';
import { MAX_LISTED_KEYS } from '../job/reporter.js';
import { HYPERCACHE_FETCH } from '../sources/server-source.js';
import { type Source, totalKeys } from '../sources/source.js';
import type { StoreFields } from '../job/store-definitions.js';
import { hasExpired } from './copy-keys.js';
import { cappedFieldExpiry, LATEST_EXACT_EXPIRY_MS } from './latest-expiry.js';
import { idText } from './pieces.js';

/** A gateway reports expiries by its own clock, which can round them differently. */
export const MIN_PRECISION_MS = 2;
/** A replica whose clock is ahead by up to this much has already dropped the keys and fields that expire so soon. */
const CLOCK_MARGIN_MS = 1_000;
/** STOREDIST stores distances whose last digits depend on the math library. The longest is half the equator in feet. */
const MAX_DISTANCE = 66_000_000;
const DISTANCE_TOLERANCE = 1e-12;

export interface VerifyOptions {
  /**
   * Whether the target was written as a replica. Its expiries may still be held, and it encodes HyperLogLogs in its own
   * way. Like any replica, it does not learn of all idle stream consumers and repeated deliveries.
   */
  readonly isReplica?: boolean;
  /** The number of keys that the caller has found only in the target. */
  readonly extra?: number;
}

/** Prints the first differences, and throws if there are any. */
export async function verifyKeys(
  source: Source,
  target: Connection,
  stores: readonly StoreFields[],
  { reporter, signal }: Job,
  { isReplica = false, extra = 0 }: VerifyOptions = {},
): Promise<void> {
  const limited = new Set(stores.filter((store) => store.max_ttl_ms + store.idle_ttl_ms > 0).map(({ name }) => name));
  let compared = extra;
  let different = extra;
  reporter.begin('Verifying', totalKeys(source));
  for await (const { place, keys } of source.batches()) {
    signal.throwIfAborted();
    // A store with its own lifetimes may shorten any expiry.
    const precisionMs = limited.has(place.store) ? Infinity : Math.max(source.expiryPrecisionMs, MIN_PRECISION_MS);
    const expected = keys.filter((key) => 'value' in key);
    let next = 0;
    for (const group of await target.fetch(planFetch(expected.map(({ key }) => key)), place)) {
      for (const actual of await target.fetch(fetchKeys(group, HYPERCACHE_FETCH), place)) {
        const wanted = expected[next++];
        if (hasExpired(wanted, Date.now() + source.expiryPrecisionMs)) continue;
        compared++;
        const difference = differenceOf(wanted, actual, precisionMs, isReplica);
        if (difference === undefined || ++different > MAX_LISTED_KEYS) continue;
        reporter.warn(`The ${keyAt(wanted.key, place)} ${difference}.`);
      }
    }
    reporter.advance(keys.length);
  }
  if (different > 0) throw new ToolError(`verification failed for ${different} of ${counted(compared, 'key')}`);
  reporter.result(`Verified ${counted(compared, 'key')}.`);
}

function replicated(key: RdbKey): RdbKey {
  const { value } = key;
  if (value.type === 'string') {
    return releasedKey({ ...key, value: { ...value, bytes: hyperLogLogRegisters(value.bytes) ?? value.bytes } });
  }
  if (value.type !== 'stream') return releasedKey(key);
  // Redis 7.0 drops a pending id whose entry is deleted when it is claimed, which is how a release by XNACK is replayed.
  const hasReleased = value.groups.some(({ pending }) => pending.some(({ consumer }) => consumer === ''));
  const ids = new Set(hasReleased ? value.entries.map(({ id }) => idText(id)) : []);
  const groups = value.groups.map((group) => ({
    ...group,
    consumers: [],
    pending: group.pending
      .filter(({ id, consumer }) => consumer !== '' || ids.has(idText(id)))
      .map((entry) => ({ ...entry, deliveries: 0 })),
  }));
  return releasedKey({ ...key, value: { ...value, groups } });
}

export function differenceOf(
  original: RdbKey,
  copy: FetchedKey | undefined,
  precisionMs: number,
  isReplica: boolean,
): string | undefined {
  const nowMs = Date.now() + (isReplica ? CLOCK_MARGIN_MS : 0);
  if (copy === undefined && hasExpired(original, nowMs)) return undefined;
  if (copy === undefined || 'problem' in copy) return 'is missing';
  const [wanted, actual] = isReplica ? [original, copy].map(replicated) : [original, copy];
  if (actual.value.type !== wanted.value.type) return `is a ${actual.value.type} instead of a ${wanted.value.type}`;
  const isSame = isEqual(wanted.value, actual.value, nowMs) || (isReplica && isEquivalent(wanted.value, actual.value));
  if (!isSame) return 'has another value';
  const [wantedMs, actualMs] = [wanted, actual].map(({ expiresAtMs }) => Math.min(expiresAtMs, LATEST_EXACT_EXPIRY_MS));
  return Math.abs(actualMs - wantedMs) > precisionMs ? 'has another expiry' : undefined;
}

function isEqual(wanted: RdbValue, actual: RdbValue, nowMs: number): boolean {
  const comparable =
    wanted.type === 'stream' && actual.type === 'stream' && wanted.lacksCounters === true
      ? { ...actual, entriesAdded: wanted.entriesAdded, maxDeletedId: wanted.maxDeletedId }
      : actual;
  const [a, b] = [wanted, comparable].map((value) => contentOf(value, nowMs));
  return a.length === b.length && a.every((item, i) => item === b[i]);
}

/** Whether two unequal values can result from the same commands. */
function isEquivalent(a: RdbValue, b: RdbValue): boolean {
  if (a.type === 'module' && b.type === 'module') {
    return a.format === b.format && a.format.text?.isEquivalent(a.strings.at(0), b.strings.at(0)) === true;
  }
  if (a.type !== 'zset' || b.type !== 'zset' || a.members.count !== b.members.count) return false;
  const [left, right] = [a, b].map(({ members, scores }) =>
    textsOf(members)
      .map((member, i) => ({ member, score: scores[i] }))
      .sort((x, y) => (x.member < y.member ? -1 : 1)),
  );
  return left.every(({ member, score }, i) => member === right[i].member && isSameScore(score, right[i].score));
}

function isSameScore(a: number, b: number): boolean {
  return a === b || (Math.abs(a) <= MAX_DISTANCE && Math.abs(a - b) <= DISTANCE_TOLERANCE * Math.abs(a));
}

/** Lists the content in an order that does not depend on the encoding. It omits the times of stream consumers. */
function contentOf(value: RdbValue, nowMs: number): string[] {
  switch (value.type) {
    case 'string':
      return [latin1(value.bytes)];
    case 'list':
      return textsOf(value.elements);
    case 'set':
      return textsOf(value.elements).sort();
    case 'zset':
      return textsOf(value.members)
        .map((member, i) => `${value.scores[i]} ${member}`)
        .sort();
    case 'hash':
      return textsOf(value.fields)
        .map(
          (field, i) => `${cappedFieldExpiry(value.expiries[i])} ${field.length} ${field}${latin1(value.values.at(i))}`,
        )
        .filter((_, i) => value.expiries[i] === 0 || value.expiries[i] > nowMs)
        .sort();
    case 'stream': {
      const groups = value.groups.flatMap(({ name, lastId, consumers, pending }) => [
        JSON.stringify([name, idText(lastId), consumers.map((consumer) => consumer.name).sort()]),
        ...pending.map(({ id, consumer, deliveries }) => JSON.stringify([name, idText(id), consumer, `${deliveries}`])),
      ]);
      const ids = value.entries.map(({ id, start, end }) => `${idText(id)} ${end - start}`);
      const header = `${idText(value.lastId)} ${idText(value.maxDeletedId)} ${value.entriesAdded}`;
      return [header, ...ids, ...textsOf(value.strings), ...groups.sort()];
    }
    case 'module':
      return [value.format.name, ...textsOf(normalized(value))];
    default:
      return assertNever(value);
  }
}

function textsOf(strings: ByteStrings): string[] {
  return Array.from({ length: strings.count }, (_, i) => latin1(strings.at(i)));
}

function latin1({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('latin1');
}

/** Servers write the same JSON document with different numbers and escapes. */
function normalized({ format: { text }, strings }: RdbModuleValue): ByteStrings {
  if (text === undefined) return strings;
  const result = new ByteStrings();
  for (let i = 0; i < strings.count; i++) result.add(text.normalize(strings.at(i)));
  return result;
}

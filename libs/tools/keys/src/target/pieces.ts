/**
 * Splits a large collection into short commands, because one RESTORE of it would outlast the lease of a storage node.
 * Each unit can be repeated after an unknown outcome.
 */
import { assertNever } from '#libs/foundation/kernel';
import {
  ByteStrings,
  compareIds,
  encodePayload,
  type RdbHash,
  type RdbId,
  type RdbModuleValue,
  type RdbStream,
  type RdbValue,
  type Words,
} from '#libs/protocol/rdb';
import { formatDouble } from '#libs/protocol/resp';
import type { Unit } from '#libs/tools/client';
import { cappedFieldExpiry } from './latest-expiry.js';

export type Collection = Exclude<RdbValue, { type: 'string' }>;
type StreamHeader = Pick<RdbStream, 'lastId' | 'maxDeletedId' | 'entriesAdded'>;

const MAX_WHOLE_ELEMENTS = 2_000;
/** An element can take two arguments, and ElastiCache Serverless allows 3,999. */
const MAX_PIECE_ELEMENTS = 1_950;
const MAX_PIECE_BYTES = 512 * 1024;
const ZERO_ID: RdbId = { ms: 0, sequence: 0 };

export const COUNT_COMMANDS = { list: 'LLEN', set: 'SCARD', zset: 'ZCARD', hash: 'HLEN', stream: 'XLEN' } as const;

export function elementCount(value: Collection): number {
  return value.type === 'stream' ? value.entries.length : stringsOf(value)[0].count;
}

export function isLarge(value: RdbValue): value is Collection {
  if (value.type === 'string' || (value.type === 'module' && value.format.chunks === undefined)) return false;
  return elementCount(value) > MAX_WHOLE_ELEMENTS || bytesOf(value) > MAX_PIECE_BYTES;
}

/** The units that build the value in a key that does not exist. */
export function* piecesOf(key: Uint8Array, value: Collection): Generator<Unit> {
  if (value.type === 'stream') return yield* streamPieces(key, value);
  if (value.type === 'module') return yield* modulePieces(key, value);
  const lists = stringsOf(value);
  const sizeOf = (index: number): number => lists.reduce((sum, list) => sum + list.lengthOf(index), 0);
  for (const indexes of split(lists[0].count, sizeOf)) yield pieceOf(key, value, indexes);
}

function pieceOf(
  key: Uint8Array,
  value: Exclude<Collection, RdbStream | RdbModuleValue>,
  indexes: readonly number[],
): Unit {
  switch (value.type) {
    case 'list': {
      // The first command removes what an earlier attempt at this piece may have added.
      const trim = indexes[0] === 0 ? ['DEL', key] : ['LTRIM', key, '0', String(indexes[0] - 1)];
      return [trim, ['RPUSH', key, ...indexes.map((i) => value.elements.at(i))]];
    }
    case 'set':
      return [['SADD', key, ...indexes.map((i) => value.elements.at(i))]];
    case 'zset':
      return [['ZADD', key, ...indexes.flatMap((i) => [formatDouble(value.scores[i]), value.members.at(i)])]];
    case 'hash':
      return hashPiece(key, value, indexes);
    default:
      return assertNever(value);
  }
}

function hashPiece(key: Uint8Array, { fields, values, expiries }: RdbHash, indexes: readonly number[]): Unit {
  const expiring = indexes.filter((i) => expiries[i] !== 0);
  return [
    ['HSET', key, ...indexes.flatMap((i) => [fields.at(i), values.at(i)])],
    ...expiring.map((i) => ['HPEXPIREAT', key, String(cappedFieldExpiry(expiries[i])), 'FIELDS', '1', fields.at(i)]),
  ];
}

function* modulePieces(key: Uint8Array, { format, strings }: RdbModuleValue): Generator<Unit> {
  for (let i = 0; i < strings.count; i++) yield [[format.chunks!.write, key, String(i + 1), strings.at(i)]];
}

/** The groups come first and by RESTORE, because no command can make a deleted entry pending. */
function* streamPieces(key: Uint8Array, stream: RdbStream): Generator<Unit> {
  const { entries, strings } = stream;
  const { header, ending } = streamHeaderSteps(key, stream);
  const groupsOnly = encodePayload({ ...stream, ...header, entries: [], strings: new ByteStrings() });
  yield [['RESTORE', key, '0', groupsOnly, 'REPLACE']];
  const sizeOf = (i: number): number => strings.offsetOf(entries[i].end) - strings.offsetOf(entries[i].start);
  for (const indexes of split(entries.length, sizeOf)) {
    yield indexes.map((i): Words => {
      const { id, start, end } = entries[i];
      return ['XADD', key, idText(id), ...Array.from({ length: end - start }, (_, at) => strings.at(start + at))];
    });
  }
  if (ending.length > 0) yield ending;
}

/**
 * Returns the header before the first entry is added, and the commands that complete it after the last. XSETID refuses a
 * last id below a deleted id, which older servers allowed. Such a last id is set by adding and deleting an entry.
 */
function streamHeaderSteps(
  key: Uint8Array,
  stream: RdbStream,
): { readonly header: StreamHeader; readonly ending: Unit } {
  const { entries, lastId, entriesAdded, maxDeletedId } = stream;
  const last = idText(lastId);
  if (compareIds(maxDeletedId, lastId) <= 0) {
    return {
      header: { lastId: ZERO_ID, maxDeletedId: ZERO_ID, entriesAdded: 0 },
      ending: [['XSETID', key, last, 'ENTRIESADDED', String(entriesAdded), 'MAXDELETEDID', idText(maxDeletedId)]],
    };
  }
  const endsWithEntry = compareIds(entries.at(-1)!.id, lastId) === 0;
  const addedBefore = BigInt(entriesAdded) - BigInt(entries.length + (endsWithEntry ? 0 : 1));
  return {
    header: { lastId: ZERO_ID, maxDeletedId, entriesAdded: addedBefore < 0 ? 0 : addedBefore },
    ending: endsWithEntry
      ? []
      : [
          ['XADD', key, last, '', ''],
          ['XDEL', key, last],
        ],
  };
}

export function idText({ ms, sequence }: RdbId): string {
  return `${ms}-${sequence}`;
}

function* split(count: number, sizeOf: (index: number) => number): Generator<number[]> {
  for (let next = 0; next < count;) {
    const indexes: number[] = [];
    for (let bytes = 0; next < count && indexes.length < MAX_PIECE_ELEMENTS && bytes < MAX_PIECE_BYTES; next++) {
      indexes.push(next);
      bytes += sizeOf(next);
    }
    yield indexes;
  }
}

export function stringsOf(value: Collection): ByteStrings[] {
  if (value.type === 'hash') return [value.fields, value.values];
  return [value.type === 'zset' ? value.members : 'strings' in value ? value.strings : value.elements];
}

export function bytesOf(value: Collection): number {
  return stringsOf(value).reduce((sum, list) => sum + list.offsetOf(list.count), 0);
}

/** Reads one value of any type. A collection is returned only if none of its elements occurs twice. */
import { parseDouble } from '#libs/protocol/resp';
import { ByteStrings } from './byte-strings.js';
import { check, RdbError, TYPES, unknownType, VALKEY_VERSION } from './format.js';
import { readArrayTemplateHash, readListpackTemplateHash } from './hash-templates.js';
import { intsetItems } from './intset.js';
import { countedItems, type Item, type Items } from './items.js';
import { ListpackItems } from './listpack.js';
import { readModuleValue } from './module-value.js';
import type { RdbReader } from './rdb-reader.js';
import { readExpiringHash, readExpiringListpackHash, readHash, readValkeyHash } from './read-hash.js';
import { readStream } from './read-stream.js';
import type { RdbValue } from './value.js';
import { ZiplistItems } from './ziplist.js';
import { ZipmapItems } from './zipmap.js';

type Read = (input: RdbReader) => RdbValue;

const READERS: ReadonlyMap<number, Read> = new Map<number, Read>([
  [TYPES.string, (input) => ({ type: 'string', bytes: input.admit(input.item()) })],
  [TYPES.list, (input) => readElements(input, 'list', strings(input, 1))],
  [TYPES.listZiplist, (input) => readElements(input, 'list', ziplist(input))],
  [TYPES.listQuicklist, (input) => readQuicklist(input, ziplist)],
  [TYPES.listQuicklistV2, (input) => readQuicklist(input, quicklistNode)],
  [TYPES.set, (input) => readElements(input, 'set', strings(input, 1))],
  [TYPES.setIntset, (input) => readElements(input, 'set', intsetItems(input.string()))],
  [TYPES.setListpack, (input) => readElements(input, 'set', listpack(input))],
  [TYPES.zset, (input) => readSortedSet(input, strings(input, 1), () => input.double())],
  [TYPES.zsetTextScores, (input) => readSortedSet(input, strings(input, 1), () => readTextScore(input))],
  [TYPES.zsetZiplist, (input) => readSortedSet(input, ziplist(input), nextScore)],
  [TYPES.zsetListpack, (input) => readSortedSet(input, listpack(input), nextScore)],
  [TYPES.hash, (input) => readHash(input, strings(input, 2))],
  [TYPES.hashZipmap, (input) => readHash(input, new ZipmapItems(input.string()))],
  [TYPES.hashZiplist, (input) => readHash(input, ziplist(input))],
  [TYPES.hashListpack, (input) => readHash(input, listpack(input))],
  [TYPES.module, readModuleValue],
  [TYPES.streamV1, (input) => readStream(input, 1)],
  [TYPES.streamV2, (input) => readStream(input, 2)],
  [TYPES.streamV3, (input) => readStream(input, 3)],
]);
const REDIS_READERS: ReadonlyMap<number, Read> = new Map<number, Read>([
  [TYPES.hashExpiringPreview, (input) => readExpiringHash(input, true)],
  [TYPES.hashListpackExpiringPreview, (input) => readExpiringListpackHash(input, true)],
  [TYPES.hashExpiring, readExpiringHash],
  [TYPES.hashListpackExpiring, readExpiringListpackHash],
  [TYPES.streamV4, (input) => readStream(input, 4)],
  [TYPES.streamV5, (input) => readStream(input, 5)],
  [TYPES.hashTemplateListpack, (input) => readListpackTemplateHash(input, true)],
  [TYPES.hashTemplateListpackById, (input) => readListpackTemplateHash(input, false)],
  [TYPES.hashTemplateArray, (input) => readArrayTemplateHash(input, true)],
  [TYPES.hashTemplateArrayById, (input) => readArrayTemplateHash(input, false)],
]);
const VALKEY_READERS: ReadonlyMap<number, Read> = new Map([[TYPES.valkeyHashExpiring, readValkeyHash]]);

/** The types that are known, but have no reader. */
const REDIS_NAMES: ReadonlyMap<number, string> = new Map([[TYPES.array, 'array']]);
const VALKEY_NAMES: ReadonlyMap<number, string> = new Map([[TYPES.valkeyPathHash, 'path hash']]);

const MODULE_TYPES: ReadonlySet<number> = new Set([TYPES.moduleV1, TYPES.moduleMetadata]);
const PLAIN_NODE = 1;
const PACKED_NODE = 2;
/** In place of the length of a score's text. */
const SPECIAL_SCORES: ReadonlyMap<number, number> = new Map([
  [253, Number.NaN],
  [254, Infinity],
  [255, -Infinity],
]);

/**
 * Reads the value that follows a type byte, and leaves the reader at its end. `version` is that of the payload or file.
 * Throws an `RdbError`.
 */
export function readValue(input: RdbReader, type: number, version: number): RdbValue {
  const value = readValueOrEmpty(input, type, version);
  check(value !== undefined, 'a collection is empty');
  return value;
}

/** Like {@link readValue}, but returns undefined for an empty collection, which Redis leaves out when it loads a file. */
export function readValueOrEmpty(input: RdbReader, type: number, version: number): RdbValue | undefined {
  const read = READERS.get(type) ?? (version >= VALKEY_VERSION ? VALKEY_READERS : REDIS_READERS).get(type);
  if (read === undefined) {
    if (MODULE_TYPES.has(type)) throw new RdbError('unsupported', 'module types are not supported');
    throw unknownType(type, version >= VALKEY_VERSION ? VALKEY_NAMES.get(type) : REDIS_NAMES.get(type));
  }
  input.beginValue();
  const value = read(input);
  if (value.type === 'string' || value.type === 'stream' || value.type === 'module') return value;
  const keys = value.type === 'hash' ? value.fields : value.type === 'zset' ? value.members : value.elements;
  if (keys.count === 0) return undefined;
  check(value.type === 'list' || !keys.hasDuplicates(input.options.hashSeed), 'a member or field occurs twice');
  return value;
}

/** Reads a count, and returns `perElement` strings for each counted element. */
function strings(input: RdbReader, perElement: number): Items {
  return countedItems(input.count() * perElement, () => input.item());
}

function ziplist(input: RdbReader): Items {
  return new ZiplistItems(input.string());
}

function listpack(input: RdbReader): Items {
  return new ListpackItems(input.string());
}

function quicklistNode(input: RdbReader): Items {
  const container = input.unsigned();
  check(container === PLAIN_NODE || container === PACKED_NODE, 'a list node has an unknown container');
  return container === PACKED_NODE ? listpack(input) : countedItems(1, () => input.item());
}

function readElements(input: RdbReader, type: 'list' | 'set', items: Items, elements = new ByteStrings()): RdbValue {
  while (items.hasNext()) input.addElement(elements, items.next());
  return { type, elements };
}

function readQuicklist(input: RdbReader, readNode: (input: RdbReader) => Items): RdbValue {
  const elements = new ByteStrings();
  for (let nodes = input.count(); nodes > 0; nodes--) readElements(input, 'list', readNode(input), elements);
  return { type: 'list', elements };
}

function readSortedSet(input: RdbReader, items: Items, readScore: (items: Items) => number): RdbValue {
  const members = new ByteStrings();
  const scores: number[] = [];
  while (items.hasNext()) {
    input.addElement(members, items.next());
    const score = readScore(items);
    check(!Number.isNaN(score), 'a score is not a number');
    scores.push(score);
  }
  return { type: 'zset', members, scores };
}

function nextScore(items: Items): number {
  return scoreOf(items.next());
}

function readTextScore(input: RdbReader): number {
  const length = input.u8();
  return SPECIAL_SCORES.get(length) ?? scoreOf(input.bytes(length));
}

function scoreOf(item: Item): number {
  return typeof item === 'object' ? (parseDouble(item) ?? Number.NaN) : Number(item);
}

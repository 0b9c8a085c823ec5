/** Reads one large value from HyperCache with many short commands, so that its storage node keeps serving. */
import { latin1Bytes } from '#libs/foundation/kernel';
import { parseDouble, type RespValue } from '#libs/protocol/resp';
import { ByteStrings } from './byte-strings.js';
import { bulkOf, type Fetch, FetchError, fieldsOf, listOf, textOf, type Words } from './fetch-replies.js';
import { type Int64, narrowed } from './int64.js';
import { decodePayload } from './payload.js';
import { TRANSFER_LIMITS } from './rdb-reader.js';
import { RELEASED_OWNER, withPlaceholder } from './released-entries.js';
import type { ModuleFormat, RdbConsumer, RdbEntry, RdbGroup, RdbId, RdbPending, RdbValue } from './value.js';

const FIRST_PIECE_ELEMENTS = 8;
const MAX_PIECE_ELEMENTS = 2048;
const PIECE_BYTES = 1024 * 1024;
/** A key can be replaced by another type while it is read. The read then starts again. */
const MAX_ATTEMPTS = 3;
const KEY_REPLACED = /^(WRONGTYPE|NOGROUP|ERR no such key|ERR not found|\w+: key does not exist)/;
const NO_FIELD = -2;

interface PieceOptions {
  readonly wallMs: () => number;
  readonly modules: readonly ModuleFormat[];
}

/** Returns undefined if the key does not exist. */
export function* fetchInPieces(
  key: Uint8Array,
  options: PieceOptions,
): Fetch<{ readonly value: RdbValue; readonly hasChanged: boolean } | undefined> {
  for (let attempt = 1; ; attempt++) {
    const [before, type] = yield [
      ['HENTRY', key],
      ['TYPE', key],
    ];
    try {
      const value = yield* fetchValue(key, textOf(type), options);
      if (value === undefined || value.type === 'string') return value && { value, hasChanged: false };
      const [after] = yield [['HENTRY', key]];
      return { value, hasChanged: versionOf(before) !== versionOf(after) };
    } catch (error) {
      const isReplaced = error instanceof FetchError && KEY_REPLACED.test(error.message);
      if (!isReplaced || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}

function versionOf(entry: RespValue): string | undefined {
  return entry === null ? undefined : textOf(fieldsOf(entry).get('version'));
}

function* fetchValue(key: Uint8Array, type: string, { wallMs, modules }: PieceOptions): Fetch<RdbValue | undefined> {
  switch (type) {
    case 'none':
      return undefined;
    case 'string': {
      const [bytes] = yield [['GET', key]];
      return bytes === null ? undefined : { type, bytes: bulkOf(bytes) };
    }
    case 'list':
      return yield* fetchList(key);
    case 'set':
    case 'zset':
    case 'hash':
      return yield* fetchScanned(key, type);
    case 'stream':
      return yield* fetchStream(key, wallMs);
    default:
      return yield* fetchModuleValue(
        key,
        modules.find(({ typeName }) => typeName === type),
      );
  }
}

function* fetchModuleValue(key: Uint8Array, format: ModuleFormat | undefined): Fetch<RdbValue | undefined> {
  if (format === undefined) throw new FetchError('the type is unknown');
  if (format.chunks === undefined) {
    const [payload] = yield [['DUMP', key]];
    return payload === null ? undefined : decodePayload(bulkOf(payload), { ...TRANSFER_LIMITS, modules: [format] });
  }
  const strings = new ByteStrings();
  for (let cursor = '0'; ;) {
    const [next, chunk] = yield* ask([format.chunks.read, key, cursor]);
    cursor = textOf(next);
    if (cursor === '0') return { type: 'module', format, strings };
    strings.add(bulkOf(chunk));
  }
}

/** Returns the number of elements to ask for next, judging by the size of those so far. */
function pieceElements(count: number, ...lists: ByteStrings[]): number {
  if (count === 0) return FIRST_PIECE_ELEMENTS;
  const bytes = lists.reduce((sum, list) => sum + list.offsetOf(list.count), 1);
  return Math.min(Math.ceil((PIECE_BYTES * count) / bytes), MAX_PIECE_ELEMENTS);
}

function* ask(words: Words): Fetch<readonly RespValue[]> {
  return listOf((yield [words])[0]);
}

/** Stops at the length that the list had at the start, so that a writer cannot prolong the read. */
function* fetchList(key: Uint8Array): Fetch<RdbValue | undefined> {
  const elements = new ByteStrings();
  const length = Number(textOf((yield [['LLEN', key]])[0]));
  while (elements.count < length) {
    const end = Math.min(elements.count + pieceElements(elements.count, elements), length);
    const piece = yield* ask(['LRANGE', key, String(elements.count), String(end - 1)]);
    if (piece.length === 0) break;
    for (const element of piece) elements.add(bulkOf(element));
  }
  return elements.count === 0 ? undefined : { type: 'list', elements };
}

const SCANS = { set: 'SSCAN', zset: 'ZSCAN', hash: 'HSCAN' } as const;

function* fetchScanned(key: Uint8Array, type: keyof typeof SCANS): Fetch<RdbValue | undefined> {
  const [names, values] = [new ByteStrings(), new ByteStrings()];
  /** The scores or the expiries. */
  const numbers: number[] = [];
  const seen = new Set<string>();
  const step = type === 'set' ? 1 : 2;
  let cursor = '0';
  do {
    const page = yield* ask([SCANS[type], key, cursor, 'COUNT', String(pieceElements(names.count, names, values))]);
    cursor = textOf(page[0]);
    const items = listOf(page[1]).map(bulkOf);
    const found = items.filter((_, i) => i % step === 0);
    const hasFields = type === 'hash' && found.length > 0;
    const expiries = hasFields ? yield* ask(['HPEXPIRETIME', key, 'FIELDS', String(found.length), ...found]) : [];
    for (const [i, name] of found.entries()) {
      const text = textOf(name);
      if (expiries[i] === NO_FIELD || seen.has(text)) continue;
      seen.add(text);
      names.add(name);
      if (type === 'zset') numbers.push(parseDouble(items[2 * i + 1])!);
      if (type !== 'hash') continue;
      values.add(items[2 * i + 1]);
      numbers.push(Math.max(Number(expiries[i]), 0));
    }
  } while (cursor !== '0');
  if (names.count === 0) return undefined;
  if (type === 'set') return { type, elements: names };
  return type === 'zset'
    ? { type, members: names, scores: numbers }
    : { type, fields: names, values, expiries: numbers };
}

/** Reads the entries up to the last id that the stream had at the start. */
function* fetchStream(key: Uint8Array, wallMs: () => number): Fetch<RdbValue> {
  const header = fieldsOf(yield* ask(['XINFO', 'STREAM', key, 'FULL', 'COUNT', '1']));
  const lastId = textOf(header.get('last-generated-id'));
  const groups: RdbGroup[] = [];
  for (const group of listOf(header.get('groups'))) groups.push(yield* fetchGroup(key, fieldsOf(group), wallMs));
  const entries: RdbEntry[] = [];
  const strings = new ByteStrings();
  for (let from = '-'; from !== `(${lastId}`;) {
    const piece = yield* ask(['XRANGE', key, from, lastId, 'COUNT', String(pieceElements(entries.length, strings))]);
    if (piece.length === 0) break;
    for (const [id, fields] of piece.map(listOf)) {
      const start = strings.count;
      for (const string of listOf(fields)) strings.add(bulkOf(string));
      entries.push({ id: idOf(id), start, end: strings.count });
      from = `(${textOf(id)}`;
    }
  }
  const maxDeletedId = idOf(header.get('max-deleted-entry-id'));
  const entriesAdded = integerOf(header.get('entries-added'));
  return { type: 'stream', entries, strings, lastId: idOf(lastId), maxDeletedId, entriesAdded, groups };
}

function* fetchGroup(key: Uint8Array, group: ReadonlyMap<string, RespValue>, wallMs: () => number): Fetch<RdbGroup> {
  const name = textOf(group.get('name'));
  const consumers = new Map<string, RdbConsumer>();
  for (const fields of listOf(group.get('consumers')).map(fieldsOf)) {
    const seenAtMs = Number(fields.get('seen-time'));
    const activeAtMs = Number(fields.get('active-time') ?? seenAtMs);
    const consumer = textOf(fields.get('name'));
    consumers.set(consumer, { name: consumer, seenAtMs, activeAtMs: activeAtMs < 0 ? undefined : activeAtMs });
  }
  const lastId = textOf(group.get('last-delivered-id'));
  const pending: RdbPending[] = [];
  for (let from = '-', isLast = false; !isLast;) {
    const piece = yield* ask(['XPENDING', key, latin1Bytes(name), from, '+', String(MAX_PIECE_ELEMENTS)]);
    const nowMs = Math.floor(wallMs());
    for (const [id, owner, idleMs, deliveries] of piece.map(listOf)) {
      const consumer = textOf(owner);
      const isNew = consumer !== RELEASED_OWNER && !consumers.has(consumer);
      if (isNew) consumers.set(consumer, { name: consumer, seenAtMs: nowMs, activeAtMs: nowMs });
      // A released entry has the idle time -1.
      const deliveredAtMs = Number(idleMs) < 0 ? 0 : Math.max(nowMs - Number(idleMs), 0);
      pending.push({ id: idOf(id), consumer, deliveredAtMs, deliveries: integerOf(deliveries) });
      from = `(${textOf(id)}`;
    }
    isLast = piece.length < MAX_PIECE_ELEMENTS;
  }
  const read = group.get('entries-read') ?? undefined;
  const entriesRead = read === undefined ? undefined : integerOf(read);
  return withPlaceholder({ name, lastId: idOf(lastId), entriesRead, consumers: [...consumers.values()], pending });
}

function integerOf(reply: RespValue | undefined): Int64 {
  return narrowed(BigInt(textOf(reply)));
}

function idOf(reply: RespValue | undefined): RdbId {
  const [ms, sequence] = textOf(reply).split('-');
  return { ms: integerOf(ms), sequence: integerOf(sequence) };
}

/**
 * The keys of a history in an ordered store. docs/internals/history.md has the layout. Numbers in keys are big-endian, so that
 * byte order matches numeric order.
 */
import { concatBytes, copyBytes, DecodeError } from '#libs/foundation/kernel';
import type { Moment } from './moment.js';

/** Only releases up to 0.4.0 wrote `oldMark` and `order`. */
const KINDS = {
  oldMark: 0,
  store: 1,
  shard: 2,
  cleared: 3,
  version: 4,
  order: 5,
  page: 6,
  block: 7,
  garbage: 8,
  mark: 9,
  value: 10,
} as const;
export type KeyKind = keyof typeof KINDS;

/** Keys from `from` up to, but not including, `to`. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

const HIGH = 0x1_0000_0000;
const MOMENT_BYTES = 16;
/** The bytes of a version key before the entry's key: kind, store, partition, database and key length. */
const HEAD_BYTES = 10;

/** The bytes that all version keys of a shard share: kind, store and partition. */
export const SHARD_HEAD_BYTES = 5;
const HIGHEST_HALF = Math.floor(Number.MAX_SAFE_INTEGER / HIGH);

/** The details of authors are the entries of this database, which no client has. */
export const AUTHORS_DATABASE = 254;

/** The key that holds how far the log has been read. */
export const MARK_KEY = Uint8Array.of(KINDS.mark);
export const OLD_MARK_KEY = Uint8Array.of(KINDS.oldMark);

/** Returns the key that holds the time before which a store's versions have been pruned. */
export function storeKey(storeId: number): Uint8Array {
  return head('store', 3, storeId).bytes;
}

/** Returns the key that holds the start time and size of a shard's history. */
export function shardKey(storeId: number, partition: number): Uint8Array {
  return shardHead('shard', 5, storeId, partition).bytes;
}

/** Returns the key that records a flush of the shard. */
export function clearedKey(storeId: number, partition: number, moment: Moment): Uint8Array {
  const { bytes, view } = shardHead('cleared', 5 + MOMENT_BYTES, storeId, partition);
  writeMoment(view, 5, moment);
  return bytes;
}

/** Returns the key of a page of a run. Keys begin with the run's number, so LevelDB rarely has to rewrite a page. */
export function pageKey(storeId: number, run: number, lastKey: Uint8Array): Uint8Array {
  const { bytes, view } = head('page', 11 + lastKey.length, storeId);
  writeNumber(view, 3, run);
  bytes.set(lastKey, 11);
  return bytes;
}

/** Throws DecodeError. */
export function readPageKey(key: Uint8Array): { readonly run: number; readonly lastKey: Uint8Array } {
  const view = viewOf(key, 11);
  return { run: view.getUint32(3) * HIGH + view.getUint32(7), lastKey: key.subarray(11) };
}

export function pagesOf(storeId: number, run: number): KeyRange {
  const from = pageKey(storeId, run, new Uint8Array(0));
  return { from, to: successor(from) };
}

export function blockKey(block: number): Uint8Array {
  const { bytes, view } = head('block', 9, 0);
  writeNumber(view, 1, block);
  return bytes;
}

/** Returns the number in a block's key. Throws DecodeError. */
export function readBlockKey(key: Uint8Array): number {
  const view = viewOf(key, 9);
  return view.getUint32(1) * HIGH + view.getUint32(5);
}

/** Returns the key that marks a range as garbage. Its value is the end of the range. */
export function garbageKey({ from }: KeyRange): Uint8Array {
  return concatBytes([Uint8Array.of(KINDS.garbage), from]);
}

/** Returns the key under which the value of a large version is stored. */
export function valueKey(version: Uint8Array): Uint8Array {
  const bytes = Uint8Array.from(version);
  bytes[0] = KINDS.value;
  return bytes;
}

/** The inverse of {@link valueKey}. */
export function versionKeyOfValue(key: Uint8Array): Uint8Array {
  return concatBytes([Uint8Array.of(KINDS.version), key.subarray(1)]);
}

/** The entry and the moment of a new version. */
export interface VersionAddress extends ShardPlace, Moment {
  readonly database: number;
  readonly keyBuffer: Uint8Array;
  readonly keyOffset: number;
  readonly keyLength: number;
}

export function versionKeyLength({ keyLength }: VersionAddress): number {
  return HEAD_BYTES + keyLength + MOMENT_BYTES;
}

/** Writes the same bytes as {@link versionKey}, without allocating. */
export function writeVersionKey(target: Uint8Array, view: DataView, at: number, address: VersionAddress): void {
  const { keyLength, ms, sequence } = address;
  target[at] = KINDS.version;
  view.setUint16(at + 1, address.storeId);
  view.setUint16(at + 3, address.partition);
  target[at + 5] = address.database;
  view.setUint32(at + 6, keyLength);
  copyBytes(address.keyBuffer, address.keyOffset, target, at + HEAD_BYTES, keyLength);
  const momentAt = at + HEAD_BYTES + keyLength;
  view.setUint32(momentAt, HIGHEST_HALF - Math.floor(ms / HIGH));
  view.setInt32(momentAt + 4, ~ms);
  view.setUint32(momentAt + 8, HIGHEST_HALF - Math.floor(sequence / HIGH));
  view.setInt32(momentAt + 12, ~sequence);
}

/** Returns the time of the version or part whose key is at `at`. */
export function versionMs(bytes: Uint8Array, at = 0): number {
  const momentAt = at + prefixLength(bytes, at);
  return (HIGHEST_HALF - u32At(bytes, momentAt)) * HIGH + (HIGH - 1 - u32At(bytes, momentAt + 4));
}

/** Returns the prefix that all version keys of an entry share. */
export function entryPrefix(
  storeId: number,
  partition: number,
  database: number,
  buffer: Uint8Array,
  keyOffset: number,
  keyLength: number,
): Uint8Array {
  const { bytes, view } = shardHead('version', HEAD_BYTES + keyLength, storeId, partition);
  bytes[5] = database;
  view.setUint32(6, keyLength);
  bytes.set(buffer.subarray(keyOffset, keyOffset + keyLength), HEAD_BYTES);
  return bytes;
}

/** Returns the key of one version. The moment is inverted, so that newer versions sort first. */
export function versionKey(prefix: Uint8Array, { ms, sequence }: Moment): Uint8Array {
  const bytes = new Uint8Array(prefix.length + MOMENT_BYTES);
  bytes.set(prefix);
  const view = new DataView(bytes.buffer);
  writeMoment(view, prefix.length, { ms: Number.MAX_SAFE_INTEGER - ms, sequence: Number.MAX_SAFE_INTEGER - sequence });
  return bytes;
}

/** Returns the key of one part of a version's base. Parts sort directly after their version. */
export function partKey(version: Uint8Array, index: number): Uint8Array {
  const bytes = new Uint8Array(version.length + 4);
  bytes.set(version);
  new DataView(bytes.buffer).setUint32(version.length, index);
  return bytes;
}

export function partsOf(version: Uint8Array): KeyRange {
  return { from: partKey(version, 0), to: keyAfterVersion(version) };
}

export function isPartKey(bytes: Uint8Array, at = 0, length = bytes.length): boolean {
  return length > prefixLength(bytes, at) + MOMENT_BYTES;
}

/** Returns a key between a version with all its parts and the next older version. `key` may be that of a part. */
export function keyAfterVersion(key: Uint8Array): Uint8Array {
  return partKey(key.subarray(0, prefixLength(key) + MOMENT_BYTES), HIGH - 1);
}

/** Returns the length of the {@link entryPrefix} of the version key at `at`. */
export function prefixLength(bytes: Uint8Array, at = 0): number {
  return HEAD_BYTES + u32At(bytes, at + 6);
}

/** Reads a big-endian number. */
export function u32At(bytes: Uint8Array, at: number): number {
  return ((bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3]) >>> 0;
}

/** Returns the range of an entry's versions from `latest` back to the oldest. */
export function versionsUpTo(prefix: Uint8Array, latest: Moment): KeyRange {
  return { from: versionKey(prefix, latest), to: keyAfterEntry(prefix) };
}

/** A moment after every change. */
export const LATEST: Moment = { ms: Number.MAX_SAFE_INTEGER, sequence: Number.MAX_SAFE_INTEGER };

/** Returns a key that sorts directly after all versions of the entry. */
export function keyAfterEntry(prefix: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(prefix.length + MOMENT_BYTES + 1).fill(0xff);
  bytes.set(prefix);
  return bytes;
}

/** Returns the lowest key that sorts after `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(key.length + 1);
  bytes.set(key);
  return bytes;
}

/** Returns the range of all versions in one database of a shard. */
export function databaseRange(storeId: number, partition: number, database: number): KeyRange {
  const from = shardHead('version', 6, storeId, partition).bytes;
  const to = from.slice();
  from[5] = database;
  to[5] = database + 1;
  return { from, to };
}

/** Returns the range of all keys of a kind, optionally limited to one store, or to one partition of that store. */
export function rangeOf(kind: KeyKind, storeId?: number, partition?: number): KeyRange {
  const from =
    storeId === undefined
      ? Uint8Array.of(KINDS[kind])
      : partition === undefined
        ? head(kind, 3, storeId).bytes
        : shardHead(kind, 5, storeId, partition).bytes;
  return { from, to: successor(from) };
}

/** The fields of a version key. */
export interface VersionPlace extends Moment {
  readonly prefix: Uint8Array;
  readonly database: number;
  /** The entry's key. */
  readonly key: Uint8Array;
}

/** Parses the key of a version or a part. The result holds views of `bytes`. Throws DecodeError. */
export function readVersionKey(bytes: Uint8Array): VersionPlace {
  const { ms, sequence } = readVersionMoment(bytes);
  const end = prefixLength(bytes);
  return { prefix: bytes.subarray(0, end), database: bytes[5], key: bytes.subarray(HEAD_BYTES, end), ms, sequence };
}

/** Throws DecodeError. */
export function readVersionMoment(bytes: Uint8Array): Moment {
  if (bytes.length < HEAD_BYTES + MOMENT_BYTES || bytes[0] !== KINDS.version) throw new DecodeError('no version');
  const { ms, sequence } = readMoment(bytes, prefixLength(bytes));
  return { ms: Number.MAX_SAFE_INTEGER - ms, sequence: Number.MAX_SAFE_INTEGER - sequence };
}

export interface ShardPlace {
  readonly storeId: number;
  readonly partition: number;
}

/** Returns the store and partition of a shard key or a cleared key. Throws DecodeError. */
export function readShard(bytes: Uint8Array): ShardPlace {
  const view = viewOf(bytes, 5);
  return { storeId: view.getUint16(1), partition: view.getUint16(3) };
}

/** Returns the moment of a cleared key. Throws DecodeError. */
export function readCleared(bytes: Uint8Array): Moment {
  return readMoment(bytes, 5);
}

function head(kind: KeyKind, length: number, storeId: number): { bytes: Uint8Array; view: DataView } {
  const bytes = new Uint8Array(length);
  const view = new DataView(bytes.buffer);
  bytes[0] = KINDS[kind];
  view.setUint16(1, storeId);
  return { bytes, view };
}

function shardHead(kind: KeyKind, length: number, storeId: number, partition: number): ReturnType<typeof head> {
  const made = head(kind, length, storeId);
  made.view.setUint16(3, partition);
  return made;
}

function writeMoment(view: DataView, at: number, { ms, sequence }: Moment): void {
  writeNumber(view, at, ms);
  writeNumber(view, at + 8, sequence);
}

function writeNumber(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / HIGH));
  view.setUint32(at + 4, value >>> 0);
}

function readMoment(bytes: Uint8Array, at: number): Moment {
  if (bytes.length < at + MOMENT_BYTES) throw new DecodeError('a key of the history is truncated');
  return {
    ms: u32At(bytes, at) * HIGH + u32At(bytes, at + 4),
    sequence: u32At(bytes, at + 8) * HIGH + u32At(bytes, at + 12),
  };
}

function viewOf(bytes: Uint8Array, needed: number): DataView {
  if (bytes.length < needed) throw new DecodeError('a key of the history is truncated');
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Returns the lowest key after all keys with this prefix. The first byte must be below 255. */
function successor(bytes: Uint8Array): Uint8Array {
  let length = bytes.length;
  while (bytes[length - 1] === 0xff) length--;
  const next = bytes.slice(0, length);
  next[length - 1]++;
  return next;
}

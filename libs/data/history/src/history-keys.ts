/**
 * The layout of a history in an ordered store. Numbers in keys are big-endian, so that byte order matches numeric order.
 *
 * | first byte | rest of the key | value |
 * |---|---|---|
 * | 0 mark | | how far the log has been read: log id, segment, bytes |
 * | 1 store | store | the time before which versions have been pruned |
 * | 2 shard | store, partition | the time since which the history is complete, its size in bytes, and whether all large collections have a base |
 * | 3 cleared | store, partition, moment | database |
 * | 4 version | store, partition, database, key length, key, moment (newest first) | see key-version.ts |
 * | 4 part | the key of a version, index | elements of that version's base; see past-value.ts |
 * | 5 order | store, moment, partition, and unless the version is whole its role and size | the key of a version; an index for finding the oldest versions |
 */
import { DecodeError } from '#libs/foundation/kernel';
import type { Moment } from './moment.js';

const KINDS = { mark: 0, store: 1, shard: 2, cleared: 3, version: 4, order: 5 } as const;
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

/** The key that holds how far the log has been read. */
export const MARK_KEY = Uint8Array.of(KINDS.mark);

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

/** What a version needs: nothing, its key's chain, another key's chain, or the version that has the value. */
const ROLES = ['whole', 'change', 'relink', 'expiry'] as const;
export type VersionRole = (typeof ROLES)[number];
const ROLE_AT = 5 + MOMENT_BYTES;

/** Returns the key of a version in the index by time. With the role and size, trimming need not read most changes. */
export function orderKey(
  storeId: number,
  partition: number,
  moment: Moment,
  role: VersionRole = 'whole',
  size = 0,
): Uint8Array {
  const { bytes, view } = head('order', role === 'whole' ? ROLE_AT : ROLE_AT + 5, storeId);
  if (role !== 'whole') {
    bytes[ROLE_AT] = ROLES.indexOf(role);
    view.setUint32(ROLE_AT + 1, size);
  }
  writeMoment(view, 3, moment);
  view.setUint16(3 + MOMENT_BYTES, partition);
  return bytes;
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

export function isPartKey(key: Uint8Array): boolean {
  return key.length > prefixLength(key) + MOMENT_BYTES;
}

/** Returns a key between a version with all its parts and the next older version. `key` may be that of a part. */
export function keyAfterVersion(key: Uint8Array): Uint8Array {
  return partKey(key.subarray(0, prefixLength(key) + MOMENT_BYTES), HIGH - 1);
}

function prefixLength(key: Uint8Array): number {
  return HEAD_BYTES + key[6] * 2 ** 24 + ((key[7] << 16) | (key[8] << 8) | key[9]);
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
  if (bytes.length < HEAD_BYTES + MOMENT_BYTES || bytes[0] !== KINDS.version) throw new DecodeError('no version');
  const end = prefixLength(bytes);
  const { ms, sequence } = readMoment(bytes, end);
  return {
    prefix: bytes.subarray(0, end),
    database: bytes[5],
    key: bytes.subarray(HEAD_BYTES, end),
    ms: Number.MAX_SAFE_INTEGER - ms,
    sequence: Number.MAX_SAFE_INTEGER - sequence,
  };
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

/** Parses an order key. Throws DecodeError. */
export function readOrder(
  key: Uint8Array,
): Moment & { readonly partition: number; readonly role: VersionRole; readonly bytes: number } {
  const hasRole = key.length > ROLE_AT;
  const view = viewOf(key, hasRole ? ROLE_AT + 5 : ROLE_AT);
  const { ms, sequence } = readMoment(key, 3);
  const role = ROLES[hasRole ? key[ROLE_AT] : 0];
  return {
    ms,
    sequence,
    partition: view.getUint16(3 + MOMENT_BYTES),
    role,
    bytes: hasRole ? view.getUint32(ROLE_AT + 1) : 0,
  };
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
  view.setUint32(at, Math.floor(ms / HIGH));
  view.setUint32(at + 4, ms >>> 0);
  view.setUint32(at + 8, Math.floor(sequence / HIGH));
  view.setUint32(at + 12, sequence >>> 0);
}

function readMoment(bytes: Uint8Array, at: number): Moment {
  const view = viewOf(bytes, at + MOMENT_BYTES);
  return {
    ms: view.getUint32(at) * HIGH + view.getUint32(at + 4),
    sequence: view.getUint32(at + 8) * HIGH + view.getUint32(at + 12),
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

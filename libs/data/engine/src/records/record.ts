/**
 * The body of `EntrySet`. The same bytes are used in memory, in the log, in replication frames and in snapshots, so an
 * entry is encoded once and only copied afterwards.
 *
 * | field       | type          | present                |
 * | ----------- | ------------- | ---------------------- |
 * | flags       | u8            | always                 |
 * | keyLength   | varint        | always                 |
 * | valueLength | varint        | always                 |
 * | database    | 1 or 3 bytes  | if flag bit 4 is set   |
 * | expiry      | u40 or u48 LE | if flag bit 0 is set   |
 * | key         | bytes         | always                 |
 * | value       | bytes         | always                 |
 *
 * | flag bits | meaning                                                                                           |
 * | --------- | ------------------------------------------------------------------------------------------------- |
 * | 0         | The entry has an expiry.                                                                          |
 * | 1-3       | The value type.                                                                                   |
 * | 4         | The entry is not in database 0, or has an extended type.                                            |
 * | 5         | The expiry is a u48 of milliseconds since 1970, not a u40 since EXPIRY_BASE_MS (up to 2055).      |
 * | 6-7       | Reserved for the local eviction policy. Not part of the entry's contents; readers ignore them.    |
 *
 * The three type bits have no free value, because stored-record.ts uses 6 and 7. An *extended type* has the type bits and
 * the layout of a stream, and always a database field, which holds the type's number from 1 to 15.
 *
 * | database field            | used for        | contents                                                              |
 * | ------------------------- | --------------- | --------------------------------------------------------------------- |
 * | u8, not 0                 | databases 0-15  | The database in the low four bits, the type's number in the high four. |
 * | 0, database, attributes   | higher ones     | The low four bits of the attributes hold the type's number. The others are 0. |
 *
 * In a node's memory and checkpoints only, bit 4 of the attributes marks a compressed value, in any database:
 *
 *     the first bytes of a collection | the rest as a frame of the codec | dictionary u8 | plain length - 1 u16
 *
 * Varints are LEB128 in their shortest form. Apart from the policy bits, an entry therefore has exactly one encoding,
 * which lets owners compare digests. The lengths precede the optional fields, so that a key comparison learns the key's
 * length without branching on those fields.
 */
import {
  BOUNDS,
  DecodeError,
  assert,
  type ByteWriter,
  copyWords,
  MAX_DATABASES,
  MAX_EXPIRES_AT_MS,
} from '#libs/foundation/kernel';

/** The type of a value. Every number except `STRING` is reserved for collections. */
export const VALUE_TYPE = { STRING: 0, HASH: 1, LIST: 2, SET: 3, ZSET: 4, STREAM: 5 } as const;
export type BasicType = (typeof VALUE_TYPE)[keyof typeof VALUE_TYPE];
/** `VALUE_TYPE.STREAM` plus 8 times the type's number. The engine stores an ordered map and gives it no meaning. */
export type ExtendedType = number & { readonly isExtended: true };
export type ValueType = BasicType | ExtendedType;

const LAYOUT_MASK = 7;
const EXTENSION_SHIFT = 3;
/** The bits of the short database field that hold the database. */
const DATABASE_BITS = 0x0f;
const DATABASE_WIDTH = 4;
/** The first byte of the long database field. */
const ESCAPE = 0;
const LONG_FIELD_BYTES = 3;
/** The bits of the attributes that hold the number of an extended type. */
const EXTENSION_BITS = 0x0f;
const COMPRESSED_BIT = 0x10;
/** Add this to a type to encode the head of a compressed value. */
export const COMPRESSED_TYPE = COMPRESSED_BIT << EXTENSION_SHIFT;
/** The dictionary and the plain length that end a compressed value. */
export const TRAILER_BYTES = 3;
/** The dictionary of a value that is not compressed. */
export const PLAIN = -1;

/** Returns the basic type in whose form values of this type are stored. */
export function layoutOf(type: number): BasicType {
  return (type & LAYOUT_MASK) as BasicType;
}

export function isExtendedType(type: number): type is ExtendedType {
  return type > LAYOUT_MASK;
}

/** Whether the body at `offset`, which must be valid, has an extended type. */
export function hasExtendedType(body: Uint8Array, offset: number): boolean {
  if ((body[offset] & (TYPE_BITS | DATABASE_FLAG)) !== ((VALUE_TYPE.STREAM << TYPE_SHIFT) | DATABASE_FLAG))
    return false;
  return (attributesAt(body, databaseOffset(body, offset)) & EXTENSION_BITS) !== 0;
}

/** Whether the body at `offset`, which must be valid, has a compressed value. */
export function isCompressedAt(body: Uint8Array, offset: number): boolean {
  return (body[offset] & DATABASE_FLAG) !== 0 && attributesAt(body, databaseOffset(body, offset)) >= COMPRESSED_BIT;
}

/** Returns the offset after the two lengths of the body at `offset`, where its database field is if it has one. */
export function databaseOffset(body: Uint8Array, offset: number): number {
  let at = offset + 1;
  while (body[at++] >= 0x80);
  while (body[at++] >= 0x80);
  return at;
}

/** Returns the length of the database field at `at`, in a body with these flags. */
export function databaseBytes(flags: number, body: Uint8Array, at: number): number {
  if ((flags & DATABASE_FLAG) === 0) return 0;
  return body[at] === ESCAPE ? LONG_FIELD_BYTES : 1;
}

export function readDatabase(flags: number, body: Uint8Array, at: number): number {
  if ((flags & DATABASE_FLAG) === 0) return 0;
  return body[at] === ESCAPE ? body[at + 1] : body[at] & DATABASE_BITS;
}

/** The body must have a database field. */
function attributesAt(body: Uint8Array, at: number): number {
  return body[at] === ESCAPE ? body[at + 2] : body[at] >>> DATABASE_WIDTH;
}

/** Returns the length of the shortest database field that can hold both values, which is the only valid one. */
function neededDatabaseBytes(database: number, attributes: number): number {
  if (database > DATABASE_BITS || attributes > EXTENSION_BITS) return LONG_FIELD_BYTES;
  return (database | attributes) === 0 ? 0 : 1;
}

export const EXPIRY_FLAG = 0x01;
export const TYPE_SHIFT = 1;
export const TYPE_BITS = 0x0e;
export const DATABASE_FLAG = 0x10;
const WIDE_FLAG = 0x20;
/** Bits of the flags that an eviction policy may use. */
export const POLICY_BITS = 0xc0;
const WIDE_EXPIRY_BYTES = 6;
const EXPIRY_BYTES = 5;
/** 2020-09-13: expiry times from here on for 34 years take 5 bytes. */
export const EXPIRY_BASE_MS = 1_600_000_000_000;
const EXPIRY_SPAN_MS = 2 ** 40;
const TWO_POW_32 = 0x100000000;

/** The parsed header of a body. One object is reused for many bodies. Offsets are absolute in the parsed buffer. */
export class EntryHeader {
  database = 0;
  type = 0;
  /** 0 = the entry does not expire. */
  expiresAtMs = 0;
  keyOffset = 0;
  keyLength = 0;
  valueOffset = 0;
  valueLength = 0;
  bodyLength = 0;
  /** The number of the dictionary with which the value is stored, or {@link PLAIN}. */
  dictionary = PLAIN;
  /** By how much the stored value is shorter than the plain one. */
  savedBytes = 0;
}

/** Length of an unsigned number below 2^32 as a varint. */
export function varintLength(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x200000) return 3;
  return value < 0x10000000 ? 4 : 5;
}

export function entryBodyLength(
  database: number,
  keyLength: number,
  valueLength: number,
  expiresAtMs: number,
  type: number = VALUE_TYPE.STRING,
): number {
  const optional = neededDatabaseBytes(database, type >>> EXTENSION_SHIFT) + expiryBytes(expiryFlags(expiresAtMs));
  return 1 + varintLength(keyLength) + varintLength(valueLength) + optional + keyLength + valueLength;
}

/** Appends a body to `writer` and returns its length. An `expiresAtMs` of 0 means no expiry. */
export function encodeEntryBody(
  writer: ByteWriter,
  database: number,
  type: ValueType,
  expiresAtMs: number,
  keyBuffer: Uint8Array,
  keyOffset: number,
  keyLength: number,
  valueBuffer: Uint8Array,
  valueOffset: number,
  valueLength: number,
): number {
  const start = writer.length;
  beginEntryBody(writer, database, type, expiresAtMs, keyBuffer, keyOffset, keyLength, valueLength);
  copyWords(valueBuffer, valueOffset, writer.buffer, writer.view, writer.length, valueLength);
  writer.length += valueLength;
  return writer.length - start;
}

/** Like {@link encodeEntryBody}, but only reserves space for the value, which the caller must append. */
export function beginEntryBody(
  writer: ByteWriter,
  database: number,
  type: ValueType,
  expiresAtMs: number,
  keyBuffer: Uint8Array,
  keyOffset: number,
  keyLength: number,
  valueLength: number,
): void {
  assert(database >= 0 && database < MAX_DATABASES, 'database number out of range');
  assert(expiresAtMs >= 0 && expiresAtMs <= MAX_EXPIRES_AT_MS, 'expiry out of range');
  assert(keyLength <= BOUNDS.maxKeyBytes, 'key too long');
  assert(valueLength <= BOUNDS.maxConfigurableValueBytes, 'value too long');
  writer.reserve(entryBodyLength(database, keyLength, valueLength, expiresAtMs, type));
  const target = writer.buffer;
  const at = writeEntryHead(target, writer.length, database, type, expiresAtMs, keyLength, valueLength);
  copyWords(keyBuffer, keyOffset, target, writer.view, at, keyLength);
  writer.length = at + keyLength;
}

/** Writes the fields that precede the key, and returns the key's offset. */
export function writeEntryHead(
  target: Uint8Array,
  offset: number,
  database: number,
  type: ValueType,
  expiresAtMs: number,
  keyLength: number,
  valueLength: number,
): number {
  let at = offset;
  const flags = expiryFlags(expiresAtMs);
  const attributes = type >>> EXTENSION_SHIFT;
  const fieldBytes = neededDatabaseBytes(database, attributes);
  target[at++] = flags | (layoutOf(type) << TYPE_SHIFT) | (fieldBytes === 0 ? 0 : DATABASE_FLAG);
  at = writeVarint(target, at, keyLength);
  at = writeVarint(target, at, valueLength);
  if (fieldBytes === 1) target[at] = database | (attributes << DATABASE_WIDTH);
  else if (fieldBytes !== 0) {
    target[at] = ESCAPE;
    target[at + 1] = database;
    target[at + 2] = attributes;
  }
  return writeExpiry(target, at + fieldBytes, flags, expiresAtMs);
}

/**
 * Parses the body that starts at `offset` and fits within `available` bytes, and sets `into.bodyLength` to its length.
 * Throws {@link DecodeError} for anything that {@link encodeEntryBody} would not write, and for a compressed value unless
 * the body `isLocal`.
 */
export function parseEntryBody(
  buffer: Uint8Array,
  offset: number,
  available: number,
  into: EntryHeader,
  isLocal = false,
): void {
  const end = offset + available;
  assert(offset >= 0 && end <= buffer.length, 'range outside the buffer');
  if (available < 3) throw new DecodeError('truncated entry');
  const flags = buffer[offset];
  const type = (flags & TYPE_BITS) >>> TYPE_SHIFT;
  if (type > VALUE_TYPE.STREAM) throw new DecodeError('unknown value type');
  if ((flags & (EXPIRY_FLAG | WIDE_FLAG)) === WIDE_FLAG) throw new DecodeError('wide expiry of none');
  let at = offset + 1;
  let keyLength = buffer[at];
  if (keyLength >= 0x80) keyLength = readVarint(buffer, at, end);
  at += varintLength(keyLength);
  let valueLength = at < end ? buffer[at] : 0x80;
  if (valueLength >= 0x80) valueLength = readVarint(buffer, at, end);
  at += varintLength(valueLength);
  if (keyLength > BOUNDS.maxKeyBytes) throw new DecodeError('key too long');
  if (valueLength > BOUNDS.maxConfigurableValueBytes) throw new DecodeError('value too long');
  const fieldBytes = databaseBytes(flags, buffer, at);
  const expiryOffset = at + fieldBytes;
  const keyOffset = expiryOffset + expiryBytes(flags);
  if (keyOffset + keyLength + valueLength > end) throw new DecodeError('truncated entry');
  const database = readDatabase(flags, buffer, at);
  let attributes = 0;
  into.dictionary = PLAIN;
  into.savedBytes = 0;
  if (fieldBytes !== 0) {
    attributes = attributesAt(buffer, at);
    if (database >= MAX_DATABASES || fieldBytes !== neededDatabaseBytes(database, attributes))
      throw new DecodeError('bad database');
    if (isLocal && (attributes & COMPRESSED_BIT) !== 0 && valueLength >= TRAILER_BYTES) {
      attributes ^= COMPRESSED_BIT;
      const trailer = keyOffset + keyLength + valueLength - TRAILER_BYTES;
      into.dictionary = buffer[trailer];
      into.savedBytes = (buffer[trailer + 1] | (buffer[trailer + 2] << 8)) + 1 - valueLength;
    }
    if (attributes > (type === VALUE_TYPE.STREAM ? EXTENSION_BITS : 0)) throw new DecodeError('bad attributes');
  }
  into.database = database;
  into.expiresAtMs = readExpiry(buffer, expiryOffset, flags);
  if (expiryFlags(into.expiresAtMs) !== (flags & (EXPIRY_FLAG | WIDE_FLAG))) throw new DecodeError('bad expiry');
  into.type = type | (attributes << EXTENSION_SHIFT);
  into.keyOffset = keyOffset;
  into.keyLength = keyLength;
  into.valueOffset = keyOffset + keyLength;
  into.valueLength = valueLength;
  into.bodyLength = into.valueOffset + valueLength - offset;
}

/** Writes a number below 2^32 and returns the offset after it. */
export function writeVarint(target: Uint8Array, offset: number, value: number): number {
  let at = offset;
  let rest = value;
  while (rest >= 0x80) {
    target[at++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  target[at++] = rest;
  return at;
}

/** Reads a shortest-form varint below 2^32; its length is {@link varintLength} of the result. */
export function readVarint(buffer: Uint8Array, offset: number, end: number): number {
  return offset < end && buffer[offset] < 0x80 ? buffer[offset] : readLongVarint(buffer, offset, end);
}

function readLongVarint(buffer: Uint8Array, offset: number, end: number): number {
  let value = 0;
  for (let at = offset, shift = 0; at < end && shift <= 28; at++, shift += 7) {
    const byte = buffer[at];
    if (shift === 28 && byte > 0x0f) break;
    value = (value | ((byte & 0x7f) << shift)) >>> 0;
    if (byte < 0x80) {
      if (byte === 0 && shift > 0) throw new DecodeError('overlong number');
      return value;
    }
  }
  throw new DecodeError('bad number');
}

/** The flags that say how an expiry time (0 = none) is written. */
export function expiryFlags(expiresAtMs: number): number {
  if (expiresAtMs === 0) return 0;
  const offsetMs = expiresAtMs - EXPIRY_BASE_MS;
  return offsetMs >= 0 && offsetMs < EXPIRY_SPAN_MS ? EXPIRY_FLAG : EXPIRY_FLAG | WIDE_FLAG;
}

/** Extracts the flags of {@link expiryFlags} from a body's flags. */
export function expiryFlagsOf(flags: number): number {
  return flags & (EXPIRY_FLAG | WIDE_FLAG);
}

/** Bytes of the expiry time in a body with these flags. */
export function expiryBytes(flags: number): number {
  if ((flags & EXPIRY_FLAG) === 0) return 0;
  return (flags & WIDE_FLAG) === 0 ? EXPIRY_BYTES : WIDE_EXPIRY_BYTES;
}

/** Writes an expiry time in the form that the flags specify, and returns the offset after it. */
export function writeExpiry(target: Uint8Array, offset: number, flags: number, expiresAtMs: number): number {
  if ((flags & EXPIRY_FLAG) === 0) return offset;
  const isWide = (flags & WIDE_FLAG) !== 0;
  const number = isWide ? expiresAtMs : expiresAtMs - EXPIRY_BASE_MS;
  const high = Math.floor(number / TWO_POW_32);
  const low = number >>> 0;
  target[offset] = low;
  target[offset + 1] = low >>> 8;
  target[offset + 2] = low >>> 16;
  target[offset + 3] = low >>> 24;
  target[offset + 4] = high;
  if (!isWide) return offset + EXPIRY_BYTES;
  target[offset + 5] = high >>> 8;
  return offset + WIDE_EXPIRY_BYTES;
}

/** The expiry time at `offset` of a body with these flags; 0 = none. */
export function readExpiry(buffer: Uint8Array, offset: number, flags: number): number {
  if ((flags & EXPIRY_FLAG) === 0) return 0;
  const low = buffer[offset] | (buffer[offset + 1] << 8) | (buffer[offset + 2] << 16) | (buffer[offset + 3] << 24);
  const number = (low >>> 0) + buffer[offset + 4] * TWO_POW_32;
  return (flags & WIDE_FLAG) === 0 ? number + EXPIRY_BASE_MS : number + buffer[offset + 5] * 2 ** 40;
}

/**
 * The format of an entry in its shard's log:
 *
 *     body | version u16                              a record; record.ts defines the body
 *     flags u8 (type OUTSIDE) | address u32           a long entry's stub; body and version are in their own block
 *
 * Records are contiguous. A removed record becomes a hole of the same length: either a record of type HOLE, or 0xff
 * bytes that are each a one-byte hole. A page can therefore be walked from its start.
 */
import { copyByViews, copyBytes, registeredView } from '#libs/foundation/kernel';
import { UNIT_BYTES } from '../memory/arena.js';
import {
  DATABASE_FLAG,
  databaseBytes,
  databaseOffset,
  EXPIRY_FLAG,
  expiryBytes,
  POLICY_BITS,
  readVarint,
  TYPE_BITS,
  varintLength,
  writeVarint,
} from './record.js';

export const VERSION_BYTES = 2;
export const STUB_BYTES = 5;
/** Flags with these type bits, which no body has. */
export const OUTSIDE_TYPE = 0x0c;
const HOLE_TYPE = 0x0e;
const HOLE_BYTE = 0xff;
/** flags, two lengths of one byte, version. */
const MIN_HOLE_BYTES = 3 + VERSION_BYTES;
const LOOP_COPY_BYTES = 24;
/** In a stub's flags: the block has spare capacity, because its string has grown. */
export const SPARE_FLAG = DATABASE_FLAG;
/** Such a block has one of this power of two of sizes between two powers of two, so at most a ninth of it is unused. */
const SPARE_STEP_BITS = 3;

export function isOutside(flags: number): boolean {
  return (flags & TYPE_BITS) === OUTSIDE_TYPE;
}

export function isHole(flags: number): boolean {
  return (flags & TYPE_BITS) === HOLE_TYPE;
}

/** Bytes from `at` to the next record of the page. */
export function storedLength(bytes: Uint8Array, at: number): number {
  const flags = bytes[at];
  if (flags === HOLE_BYTE) return 1;
  if (isOutside(flags)) return STUB_BYTES;
  let offset = at + 1;
  let keyLength = bytes[offset];
  if (keyLength >= 0x80) keyLength = readVarint(bytes, offset, bytes.length);
  offset += varintLength(keyLength);
  let valueLength = bytes[offset];
  if (valueLength >= 0x80) valueLength = readVarint(bytes, offset, bytes.length);
  offset += varintLength(valueLength);
  const optional = databaseBytes(flags, bytes, offset) + expiryBytes(flags);
  return offset - at + optional + keyLength + valueLength + VERSION_BYTES;
}

export function readAddress(bytes: Uint8Array, stub: number): number {
  return bytes[stub + 1] | (bytes[stub + 2] << 8) | (bytes[stub + 3] << 16) | (bytes[stub + 4] << 24);
}

export function writeStub(bytes: Uint8Array, at: number, address: number): void {
  bytes[at] = OUTSIDE_TYPE;
  writeAddress(bytes, at, address);
}

/** Changes a stub's address and keeps its flags. */
export function writeAddress(bytes: Uint8Array, at: number, address: number): void {
  bytes[at + 1] = address;
  bytes[at + 2] = address >>> 8;
  bytes[at + 3] = address >>> 16;
  bytes[at + 4] = address >>> 24;
}

export function writeVersion(bytes: Uint8Array, at: number, version: number): void {
  bytes[at] = version;
  bytes[at + 1] = version >>> 8;
}

/** Turns the record or stub at `at` into a hole. */
export function makeHole(bytes: Uint8Array, at: number): void {
  if (isOutside(bytes[at])) bytes.fill(HOLE_BYTE, at, at + STUB_BYTES);
  else bytes[at] = (bytes[at] & ~POLICY_BITS) | HOLE_TYPE;
}

/** Fills `length` bytes with holes. */
export function writeHole(bytes: Uint8Array, at: number, length: number): void {
  let start = at;
  let left = length;
  while (left > 0) {
    const valueLength = left - MIN_HOLE_BYTES;
    if (valueLength < 0 || valueLength === 0x80) {
      bytes[start++] = HOLE_BYTE;
      left--;
      continue;
    }
    bytes[start] = HOLE_TYPE;
    bytes[start + 1] = 0;
    writeVarint(bytes, start + 2, valueLength < 0x80 ? valueLength : valueLength - 1);
    return;
  }
}

/** Like the kernel's copyBytes, but faster for ranges of up to a few hundred bytes in long-lived buffers. */
export function copyRecord(
  source: Uint8Array,
  sourceOffset: number,
  target: Uint8Array,
  targetOffset: number,
  length: number,
): void {
  if (length > LOOP_COPY_BYTES && copyByViews(source, sourceOffset, registeredView(target), targetOffset, length))
    return;
  copyBytes(source, sourceOffset, target, targetOffset, length);
}

/** Returns the offset of the expiry time in the body at `offset`. */
export function expiryOffset(bytes: Uint8Array, offset: number): number {
  const at = databaseOffset(bytes, offset);
  return at + databaseBytes(bytes[offset], bytes, at);
}

/** Units of the block of a long entry whose stub has these flags. */
export function outsideUnits(flags: number, bodyLength: number): number {
  const units = Math.ceil((bodyLength + VERSION_BYTES) / UNIT_BYTES);
  if ((flags & SPARE_FLAG) === 0) return units;
  const step = 1 << Math.max(0, 31 - Math.clz32(units) - SPARE_STEP_BITS);
  return Math.ceil(units / step) * step;
}

/** A stub carries the expiry flag of its entry. */
export function markExpiry(bytes: Uint8Array, stub: number, hasExpiry: boolean): void {
  bytes[stub] = hasExpiry ? bytes[stub] | EXPIRY_FLAG : bytes[stub] & ~EXPIRY_FLAG;
}

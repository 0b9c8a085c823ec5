/**
 * Redis Cluster's key → slot mapping: CRC16 (XMODEM: polynomial 0x1021, initial value 0) of the key, or of its
 * `{hash tag}`, modulo 16384. Source: the Redis Cluster specification, "Key distribution model".
 */
import { NO_SLOT, type SlotPrefixes } from './slot-prefixes.js';

export const SLOT_COUNT = 16384;

/** Four tables of 256 entries. The n-th continues a byte's remainder over n zero bytes. */
const CRC16_TABLES = buildTables();

function buildTables(): Uint16Array {
  const tables = new Uint16Array(4 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte << 8;
    for (let n = 0; n < 4; n++) {
      for (let bit = 0; bit < 8; bit++) crc = (crc & 0x8000 ? (crc << 1) ^ 0x1021 : crc << 1) & 0xffff;
      tables[n * 256 + byte] = crc;
    }
  }
  return tables;
}

/** Takes four bytes per step, because each step must wait for the table lookups of the one before. */
export function crc16(buffer: Uint8Array, offset: number, length: number): number {
  const tables = CRC16_TABLES;
  const end = (offset + length) | 0;
  let crc = 0;
  let i = offset | 0;
  for (; i + 4 <= end; i += 4) {
    crc =
      tables[768 + ((crc >>> 8) ^ buffer[i])] ^
      tables[512 + ((crc & 0xff) ^ buffer[i + 1])] ^
      tables[256 + buffer[i + 2]] ^
      tables[buffer[i + 3]];
  }
  for (; i < end; i++) crc = ((crc << 8) & 0xffff) ^ tables[(crc >>> 8) ^ buffer[i]];
  return crc;
}

const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

/**
 * Returns the slot of a key, 0..16383. A hash tag is the non-empty text between the first `{` and the next `}`.
 * `prefixes` are matched against the text that would be hashed: the hash tag if there is one, otherwise the key.
 */
export function slotOfKey(buffer: Uint8Array, offset: number, length: number, prefixes?: SlotPrefixes): number {
  const end = offset + length;
  const open = indexOfByte(buffer, OPEN_BRACE, offset, end);
  const close = open === end ? end : indexOfByte(buffer, CLOSE_BRACE, open + 1, end);
  if (close === end || close === open + 1) return slotOfText(buffer, offset, length, prefixes);
  return slotOfText(buffer, open + 1, close - open - 1, prefixes);
}

/** Returns `end` if the byte is not found. */
function indexOfByte(buffer: Uint8Array, byte: number, start: number, end: number): number {
  let at = start | 0;
  while (at < end && buffer[at] !== byte) at++;
  return at;
}

function slotOfText(buffer: Uint8Array, offset: number, length: number, prefixes: SlotPrefixes | undefined): number {
  if (prefixes !== undefined) {
    const slot = prefixes.slotOf(buffer, offset, length);
    if (slot !== NO_SLOT) return slot;
  }
  return crc16(buffer, offset, length) & (SLOT_COUNT - 1);
}

/** Returns the right shift that computes ⌊slot × P / 16384⌋. The partition count P is a power of two up to 16384. */
export function partitionShift(partitionCount: number): number {
  const shift = 14 - Math.log2(partitionCount);
  if (!Number.isInteger(shift) || shift < 0)
    throw new RangeError('partition count must be a power of two from 1 to 16384');
  return shift;
}

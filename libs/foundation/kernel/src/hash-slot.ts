/**
 * Redis Cluster's key → slot mapping: CRC16 (XMODEM: polynomial 0x1021, initial value 0) of the key, or of its
 * `{hash tag}`, modulo 16384. Source: the Redis Cluster specification, "Key distribution model".
 */
import { NO_SLOT, type SlotPrefixes } from './slot-prefixes.js';
import { inputView } from './view-copy.js';

export const SLOT_COUNT = 16384;

const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const FOUR_BRACES = OPEN_BRACE * 0x01010101;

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

/** A bit above the checksum. */
const HAS_BRACE = 0x10000;

export function crc16(buffer: Uint8Array, offset: number, length: number): number {
  return markedCrc16(buffer, offset, length) & ~HAS_BRACE;
}

/**
 * Also sets {@link HAS_BRACE} if the range has a `{`, which saves most keys a second pass. Takes four bytes per step, because
 * each step must wait for the table lookups of the one before.
 */
function markedCrc16(buffer: Uint8Array, offset: number, length: number): number {
  const tables = CRC16_TABLES;
  const end = (offset + length) | 0;
  let crc = 0;
  let mark = 0;
  let i = offset | 0;
  const view = inputView(buffer);
  for (; i + 4 <= end; i += 4) {
    const word =
      view !== undefined
        ? view.getInt32(i)
        : (buffer[i] << 24) | (buffer[i + 1] << 16) | (buffer[i + 2] << 8) | buffer[i + 3];
    // A brace becomes a zero byte, which is the only byte whose top bit a decrement sets.
    const others = word ^ FOUR_BRACES;
    if (((others - 0x01010101) & ~others & 0x80808080) !== 0) mark = HAS_BRACE;
    const mixed = word ^ (crc << 16);
    crc =
      tables[768 + (mixed >>> 24)] ^
      tables[512 + ((mixed >>> 16) & 0xff)] ^
      tables[256 + ((word >>> 8) & 0xff)] ^
      tables[word & 0xff];
  }
  for (; i < end; i++) {
    const byte = buffer[i];
    if (byte === OPEN_BRACE) mark = HAS_BRACE;
    crc = ((crc << 8) & 0xffff) ^ tables[(crc >>> 8) ^ byte];
  }
  return crc | mark;
}

/**
 * Returns the slot of a key, 0..16383. A hash tag is the non-empty text between the first `{` and the next `}`.
 * `prefixes` are matched against the text that would be hashed: the hash tag if there is one, otherwise the key.
 */
export function slotOfKey(buffer: Uint8Array, offset: number, length: number, prefixes?: SlotPrefixes): number {
  const first = length > 0 ? buffer[offset] : OPEN_BRACE;
  const crc =
    first !== OPEN_BRACE && prefixes?.mayMatch(first) !== true ? markedCrc16(buffer, offset, length) : HAS_BRACE;
  return crc < HAS_BRACE ? crc & (SLOT_COUNT - 1) : slotOfTagOrKey(buffer, offset, length, prefixes);
}

function slotOfTagOrKey(
  buffer: Uint8Array,
  offset: number,
  length: number,
  prefixes: SlotPrefixes | undefined,
): number {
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

/**
 * The value in the entry body of an entryRangeSet record: the string's previous length (u32), the index of the first
 * byte that changes (u32), and the new bytes. A gap between the previous end and that index is filled with zeros.
 *
 * The record needs no stamp. Writing the same bytes twice is harmless, and a string only shrinks or changes its type by
 * a later record that replaces or removes the whole entry.
 */
import { entryBodyLength, type EntryHeader, VALUE_TYPE, writeEntryHead } from '#libs/data/engine';
import { BOUNDS, type ByteWriter, DecodeError } from '#libs/foundation/kernel';

const HEAD_BYTES = 8;

export interface RangeChange {
  readonly previousLength: number;
  readonly start: number;
  readonly bytes: Uint8Array;
}

/** Appends the record's body. `entry` is the header of the string in `buffer`. */
export function writeRangeChange(out: ByteWriter, buffer: Uint8Array, entry: EntryHeader, change: RangeChange): void {
  const { database, expiresAtMs, keyOffset, keyLength } = entry;
  const valueLength = HEAD_BYTES + change.bytes.length;
  out.reserve(entryBodyLength(database, keyLength, valueLength, expiresAtMs));
  out.length = writeEntryHead(out.buffer, out.length, database, VALUE_TYPE.STRING, expiresAtMs, keyLength, valueLength);
  out.bytes(buffer, keyOffset, keyLength);
  out.u32(change.previousLength);
  out.u32(change.start);
  out.bytes(change.bytes);
}

/** The result shares the record's buffer. Throws DecodeError. */
export function readRangeChange(buffer: Uint8Array, { type, valueOffset, valueLength }: EntryHeader): RangeChange {
  if (type !== VALUE_TYPE.STRING || valueLength < HEAD_BYTES) throw new DecodeError('range change has no valid header');
  const head = new DataView(buffer.buffer, buffer.byteOffset + valueOffset);
  const start = head.getUint32(4, true);
  const bytes = buffer.subarray(valueOffset + HEAD_BYTES, valueOffset + valueLength);
  if (start + bytes.length > BOUNDS.maxConfigurableValueBytes) throw new DecodeError('range change is out of range');
  return { previousLength: head.getUint32(0, true), start, bytes };
}

/** Returns a new entry body: that of the string in `buffer`, with the change applied. */
export function bodyWithRange(buffer: Uint8Array, entry: EntryHeader, { start, bytes }: RangeChange): Uint8Array {
  const { database, expiresAtMs, keyOffset, keyLength, valueOffset } = entry;
  const valueLength = Math.max(entry.valueLength, start + bytes.length);
  const body = new Uint8Array(entryBodyLength(database, keyLength, valueLength, expiresAtMs));
  const keyAt = writeEntryHead(body, 0, database, VALUE_TYPE.STRING, expiresAtMs, keyLength, valueLength);
  body.set(buffer.subarray(keyOffset, valueOffset + entry.valueLength), keyAt);
  body.set(bytes, keyAt + keyLength + start);
  return body;
}

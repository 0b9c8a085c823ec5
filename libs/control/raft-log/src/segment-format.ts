/**
 * The format of a log segment: a 16-byte header followed by batches. A batch holds the entries of one write.
 *
 * - Header: magic (u32), format version (u32), sequence (u32), CRC-32 of these (u32).
 * - Batch: body length (u32), CRC-32 of the body seeded with the segment's sequence (u32), body.
 * - Body: first index (u64), count (u32), entries.
 * - Entry: term (u64), type (u8), version (u8), length (u32), data.
 *
 * Nothing is ever overwritten. A batch whose first index is already in the log replaces the entries from there on.
 */
import {
  ByteReader,
  ByteWriter,
  crc32,
  DecodeError,
  unlessMalformed,
  UnsupportedVersionError,
} from '#libs/foundation/kernel';
import { ENTRY_TYPES, RAFT_BOUNDS, totalEntryBytes, type Entry, type EntryType } from '#libs/control/raft';
import { RAFT_LOG_BOUNDS } from './bounds.js';

const MAGIC = 0x4c524348; // HCRL
const FORMAT_VERSION = 1;
const BATCH_HEADER_BYTES = 8;
const MIN_BODY_BYTES = 26;
export const SEGMENT_HEADER_BYTES = 16;

/** The error that stopped the decoding of a segment before its end. */
export interface SegmentFault {
  readonly offset: number;
  readonly error: DecodeError;
  /**
   * The last entry of the last intact batch after the fault. If there is one, the unreadable data was durable and is
   * damaged. Otherwise it was still being written.
   */
  readonly lastAfter: Entry | undefined;
  /**
   * True if the checksum is valid. The data is then not damaged: a later release wrote it, or the file is misplaced.
   */
  readonly isIntact: boolean;
}

export interface SegmentContent {
  readonly batches: readonly (readonly Entry[])[];
  /** The offset of each batch. */
  readonly offsets: readonly number[];
  readonly fault: SegmentFault | undefined;
}

export function encodeSegmentHeader(sequence: number): Uint8Array {
  const writer = new ByteWriter();
  writer.u32(MAGIC);
  writer.u32(FORMAT_VERSION);
  writer.u32(sequence);
  writer.u32(crc32(writer.buffer, 0, writer.length));
  return writer.toBytes();
}

export function encodeBatch(sequence: number, entries: readonly Entry[]): Uint8Array {
  const writer = new ByteWriter(BATCH_HEADER_BYTES + MIN_BODY_BYTES + totalEntryBytes(entries));
  writer.length = BATCH_HEADER_BYTES;
  writer.u53(entries[0].index);
  writer.u32(entries.length);
  for (const { term, type, version, data } of entries) {
    writer.u53(term);
    writer.u8(type);
    writer.u8(version);
    writer.u32(data.length);
    writer.bytes(data);
  }
  const length = writer.length - BATCH_HEADER_BYTES;
  writer.view.setUint32(0, length, true);
  writer.view.setUint32(4, crc32(writer.buffer, BATCH_HEADER_BYTES, length, sequence), true);
  return writer.written();
}

/** Decodes batches up to the first invalid one. */
export function decodeSegment(bytes: Uint8Array, sequence: number): SegmentContent {
  const batches: (readonly Entry[])[] = [];
  const offsets: number[] = [];
  let offset = 0;
  try {
    offset = readHeader(bytes, sequence);
    while (offset < bytes.length) {
      batches.push(readBatch(bytes, offset, sequence));
      offsets.push(offset);
      offset += BATCH_HEADER_BYTES + new ByteReader(bytes, offset).u32();
    }
    return { batches, offsets, fault: undefined };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const lastAfter = lastEntryAfter(bytes, offset, sequence);
    const isIntact = offset === 0 ? isHeaderIntact(bytes) : isBodyIntact(bytes, offset, sequence);
    return { batches, offsets, fault: { offset, error, lastAfter, isIntact } };
  }
}

function readHeader(bytes: Uint8Array, sequence: number): number {
  const reader = new ByteReader(bytes);
  if (reader.u32() !== MAGIC) throw new DecodeError('it does not begin with its magic number');
  const version = reader.u32();
  if (version !== FORMAT_VERSION) throw new UnsupportedVersionError('it', version, FORMAT_VERSION);
  if (reader.u32() !== sequence) throw new DecodeError('its number is not that of its name');
  reader.u32();
  if (!isHeaderIntact(bytes)) throw new DecodeError('the checksum differs');
  return SEGMENT_HEADER_BYTES;
}

function isHeaderIntact(bytes: Uint8Array): boolean {
  const checksumAt = SEGMENT_HEADER_BYTES - 4;
  if (bytes.length < SEGMENT_HEADER_BYTES) return false;
  return new ByteReader(bytes, checksumAt).u32() === crc32(bytes, 0, checksumAt);
}

/** Returns a batch's body after checking its length and checksum. */
function bodyOf(bytes: Uint8Array, offset: number, sequence: number): ByteReader {
  const header = new ByteReader(bytes, offset);
  const length = header.u32();
  const checksum = header.u32();
  if (length < MIN_BODY_BYTES || length > RAFT_LOG_BOUNDS.maxBatchBytes || length > header.remaining) {
    throw new DecodeError(`a batch of ${length} bytes with ${header.remaining} left`);
  }
  const bodyAt = offset + BATCH_HEADER_BYTES;
  if (crc32(bytes, bodyAt, length, sequence) !== checksum) throw new DecodeError('the checksum of a batch differs');
  return new ByteReader(bytes, bodyAt, length);
}

function isBodyIntact(bytes: Uint8Array, offset: number, sequence: number): boolean {
  return unlessMalformed(() => bodyOf(bytes, offset, sequence)) !== undefined;
}

function readBatch(bytes: Uint8Array, offset: number, sequence: number): readonly Entry[] {
  const body = bodyOf(bytes, offset, sequence);
  const first = body.u53();
  const count = body.u32();
  const entries: Entry[] = [];
  for (let i = 0; i < count; i++) entries.push(readEntry(body, first + i));
  if (entries.length === 0 || body.remaining > 0) throw new DecodeError('a batch does not end with its entries');
  return entries;
}

function readEntry(reader: ByteReader, index: number): Entry {
  const term = reader.u53();
  const type = reader.u8();
  const version = reader.u8();
  const length = reader.u32();
  if (type > ENTRY_TYPES.CONFIGURATION) throw new DecodeError(`unknown entry type ${type}`);
  if (length > RAFT_BOUNDS.maxEntryBytes) throw new DecodeError(`an entry of ${length} bytes`);
  const at = reader.skip(length);
  return { index, term, type: type as EntryType, version, data: reader.buffer.slice(at, at + length) };
}

/** Tries every later offset, because the length of a damaged batch cannot be trusted. */
function lastEntryAfter(bytes: Uint8Array, offset: number, sequence: number): Entry | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let last: Entry | undefined;
  for (let at = offset + 1; at + BATCH_HEADER_BYTES + MIN_BODY_BYTES <= bytes.length; at++) {
    const batch = looksLikeBatch(view, at) ? wholeBatch(bytes, at, sequence) : undefined;
    if (batch === undefined) continue;
    last = batch.at(-1);
    at += BATCH_HEADER_BYTES + view.getUint32(at, true) - 1;
  }
  return last;
}

/** A cheap check that avoids computing a checksum at nearly every offset. */
function looksLikeBatch(view: DataView, at: number): boolean {
  const length = view.getUint32(at, true);
  if (length < MIN_BODY_BYTES || length > view.byteLength - at - BATCH_HEADER_BYTES) return false;
  const count = view.getUint32(at + BATCH_HEADER_BYTES + 8, true);
  return count >= 1 && count <= length;
}

function wholeBatch(bytes: Uint8Array, offset: number, sequence: number): readonly Entry[] | undefined {
  return unlessMalformed(() => readBatch(bytes, offset, sequence));
}

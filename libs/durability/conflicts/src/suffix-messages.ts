/**
 * The frames with which a group's primary reads records from a replica whose log has diverged or starts earlier. Numbers are
 * little-endian; a position is an epoch u32 and a sequence u64.
 *
 * SUFFIX_ASKED:
 *
 * | offset | field |
 * |---|---|
 * | 10 | format version u8 |
 * | 11 | group u32 |
 * | 15 | the position after which records are requested; 0-0 for the last position that both logs have |
 * | 27 | the most bytes of records to return, u32 |
 * | 31 | the primary's version vector: a count u8 and that many positions |
 * | then | format 2 only: {@link SuffixAsked.sinceMs}, u64 |
 * | then | format 3 only: {@link SuffixAsked.string} as a store id u32, a database u8, a length u32 and the key |
 *
 * SUFFIX:
 *
 * | offset | field |
 * |---|---|
 * | 10 | format version u8 |
 * | 11 | outcome u8, see {@link SUFFIX_OUTCOMES} |
 * | 12 | the last position that both logs have |
 * | 24 | the position of the last record in this frame |
 * | 36 | the number of batches, u16; for each: hybrid time (ms u64, logical u16), length u32, records |
 */
import type { Position } from '#libs/durability/ownership';
import { type ByteReader, type ByteWriter, DecodeError } from '#libs/foundation/kernel';
import { beginMessage, endMessage, expectEnd, FRAME_HEADER_BYTES, FRAME_TYPES, openMessage } from '#libs/protocol/wire';
import { CONFLICT_BOUNDS } from './bounds.js';
import type { KeyName } from './key-change.js';
import type { VersionVector } from './version-vector.js';

const VERSION = 1;
/** The format of requests that include a time. */
const VERSION_WITH_TIME = 2;
/** The format of requests for a string. */
const VERSION_WITH_KEY = 3;
const WHAT = 'a message about a suffix';
/** The bytes that a batch takes in addition to its records. */
export const BATCH_HEAD_BYTES = 14;

/**
 * `more`: further records follow. `end`: these are the last records. `gone`: the replica cannot determine or read its suffix.
 * `too-long`: a record does not fit in a message.
 */
export const SUFFIX_OUTCOMES = { more: 1, end: 2, gone: 3, 'too-long': 4 } as const;
export type SuffixOutcome = keyof typeof SUFFIX_OUTCOMES;

/** A primary's request for one page of a replica's records. */
export interface SuffixAsked {
  readonly group: number;
  readonly after: Position;
  readonly maxBytes: number;
  readonly vector: VersionVector;
  /**
   * If present, requests the records that precede the first one in `vector`, from a log that shares that record or a later one.
   * The page starts at this time or, if it is 0, after `after`.
   */
  readonly sinceMs?: number;
  /** If present, requests this key's string as it is at the position `after`. The answer has it in place of one batch's records. */
  readonly string?: Omit<KeyName, 'partition'> | undefined;
}

/** Event records with the hybrid time at which they were logged. */
export interface SuffixBatch {
  readonly wallMs: number;
  readonly logical: number;
  readonly records: Uint8Array;
}

/** A replica's response to {@link SuffixAsked}. */
export interface SuffixAnswer {
  readonly outcome: SuffixOutcome;
  /** The last position that both logs have. */
  readonly common: Position;
  /** The position of the last record in `batches`. */
  readonly upTo: Position;
  /** If a request by time is `gone`, an empty batch may give the time since which the log is complete, starting after `common`. */
  readonly batches: readonly SuffixBatch[];
}

export function encodeSuffixAsked({ group, after, maxBytes, vector, sinceMs, string }: SuffixAsked): Uint8Array {
  const writer = beginMessage(string ? VERSION_WITH_KEY : sinceMs === undefined ? VERSION : VERSION_WITH_TIME);
  writer.u32(group);
  writePosition(writer, after);
  writer.u32(maxBytes);
  writer.u8(vector.length);
  for (const end of vector) writePosition(writer, end);
  if (string !== undefined) {
    writer.u32(string.storeId);
    writer.u8(string.database);
    writer.u32(string.key.length);
    writer.bytes(string.key);
  } else if (sinceMs !== undefined) writer.u53(sinceMs);
  return endMessage(writer, FRAME_TYPES.SUFFIX_ASKED);
}

/** Throws DecodeError. */
export function decodeSuffixAsked(frame: Uint8Array): SuffixAsked {
  const reader = openMessage(frame, FRAME_TYPES.SUFFIX_ASKED, WHAT, VERSION_WITH_KEY);
  const head = { group: reader.u32(), after: readPosition(reader), maxBytes: reader.u32() };
  const count = reader.u8();
  if (count > CONFLICT_BOUNDS.maxEpochs) throw new DecodeError('a question for a suffix names too many epochs');
  const vector = Array.from({ length: count }, () => readPosition(reader));
  const sinceMs = frame[FRAME_HEADER_BYTES] === VERSION_WITH_TIME ? reader.u53() : undefined;
  const string = frame[FRAME_HEADER_BYTES] === VERSION_WITH_KEY ? readKey(reader) : undefined;
  expectEnd(reader, WHAT);
  return { ...head, vector, ...(sinceMs !== undefined && { sinceMs }), ...(string && { string }) };
}

function readKey(reader: ByteReader): SuffixAsked['string'] {
  const [storeId, database, length] = [reader.u32(), reader.u8(), reader.u32()];
  return { storeId, database, key: reader.buffer.subarray(reader.skip(length), reader.offset) };
}

export function encodeSuffixAnswer({ outcome, common, upTo, batches }: SuffixAnswer): Uint8Array {
  const writer = beginMessage();
  writer.u8(SUFFIX_OUTCOMES[outcome]);
  writePosition(writer, common);
  writePosition(writer, upTo);
  writer.u16(batches.length);
  for (const { wallMs, logical, records } of batches) {
    writer.u53(wallMs);
    writer.u16(logical);
    writer.u32(records.length);
    writer.bytes(records);
  }
  return endMessage(writer, FRAME_TYPES.SUFFIX);
}

/** Throws DecodeError. The records are views of the frame and are not validated. */
export function decodeSuffixAnswer(frame: Uint8Array): SuffixAnswer {
  const reader = openMessage(frame, FRAME_TYPES.SUFFIX, WHAT);
  const code = reader.u8();
  const outcome = (Object.keys(SUFFIX_OUTCOMES) as SuffixOutcome[]).find((name) => SUFFIX_OUTCOMES[name] === code);
  if (outcome === undefined) throw new DecodeError(`unknown outcome ${code} of a question for a suffix`);
  const [common, upTo] = [readPosition(reader), readPosition(reader)];
  const batches: SuffixBatch[] = [];
  for (let left = reader.u16(); left > 0; left--) {
    const [wallMs, logical, length] = [reader.u53(), reader.u16(), reader.u32()];
    const at = reader.skip(length);
    batches.push({ wallMs, logical, records: frame.subarray(at, at + length) });
  }
  expectEnd(reader, WHAT);
  return { outcome, common, upTo, batches };
}

function writePosition(writer: ByteWriter, { epoch, sequence }: Position): void {
  writer.u32(epoch);
  writer.u53(sequence);
}

function readPosition(reader: ByteReader): Position {
  return { epoch: reader.u32(), sequence: reader.u53() };
}

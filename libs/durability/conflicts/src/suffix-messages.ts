/**
 * What the primary of a group asks a replica whose log has gone another way, or reaches further back, and the answer, as frames. Numbers are
 * little-endian; a position is an epoch u32 and a sequence of 64 bits.
 *
 * SUFFIX_ASKED: 10: format version u8; 11: group u32; 15: the position behind which records are asked for, 0-0 for the last one that
 * both logs have; 27: bytes of records at most u32; 31: count u8 and so many positions, the primary's version vector; in format 2 the
 * time since which records are asked for, 64 bits: see {@link SuffixAsked.sinceMs}.
 *
 * SUFFIX: 10: format version u8; 11: outcome u8, see {@link SUFFIX_OUTCOMES}; 12: the last position that both logs have; 24: that
 * of the last record which follows; 36: count u16 of batches, each: ms 64 bits and logical u16 of its hybrid time, length u32, records.
 */
import type { Position } from '#libs/durability/ownership';
import { type ByteReader, type ByteWriter, DecodeError } from '#libs/foundation/kernel';
import { beginMessage, endMessage, expectEnd, FRAME_HEADER_BYTES, FRAME_TYPES, openMessage } from '#libs/protocol/wire';
import { CONFLICT_BOUNDS } from './bounds.js';
import type { VersionVector } from './version-vector.js';

const VERSION = 1;
/** Questions by time. */
const VERSION_WITH_TIME = 2;
const WHAT = 'a message about a suffix';
/** What a batch needs beside its records. */
export const BATCH_HEAD_BYTES = 14;

/** `more`: others follow these; `end`: none does; `gone`: the replica cannot tell what only it has; `too-long`: a record exceeds a message. */
export const SUFFIX_OUTCOMES = { more: 1, end: 2, gone: 3, 'too-long': 4 } as const;
export type SuffixOutcome = keyof typeof SUFFIX_OUTCOMES;

export interface SuffixAsked {
  readonly group: number;
  readonly after: Position;
  readonly maxBytes: number;
  readonly vector: VersionVector;
  /**
   * Asks for what came before the vector's first record, of a log that shares that one or a later one: since this millisecond, or where
   * it is 0 behind `after`.
   */
  readonly sinceMs?: number;
}

export interface SuffixBatch {
  readonly wallMs: number;
  readonly logical: number;
  readonly records: Uint8Array;
}

export interface SuffixAnswer {
  readonly outcome: SuffixOutcome;
  readonly common: Position;
  readonly upTo: Position;
  /** Of what is gone by time, one without records may say since when all is there, behind `common`. */
  readonly batches: readonly SuffixBatch[];
}

export function encodeSuffixAsked({ group, after, maxBytes, vector, sinceMs }: SuffixAsked): Uint8Array {
  const writer = beginMessage(sinceMs === undefined ? VERSION : VERSION_WITH_TIME);
  writer.u32(group);
  writePosition(writer, after);
  writer.u32(maxBytes);
  writer.u8(vector.length);
  for (const end of vector) writePosition(writer, end);
  if (sinceMs !== undefined) writer.u53(sinceMs);
  return endMessage(writer, FRAME_TYPES.SUFFIX_ASKED);
}

/** Throws DecodeError. */
export function decodeSuffixAsked(frame: Uint8Array): SuffixAsked {
  const reader = openMessage(frame, FRAME_TYPES.SUFFIX_ASKED, WHAT, VERSION_WITH_TIME);
  const head = { group: reader.u32(), after: readPosition(reader), maxBytes: reader.u32() };
  const count = reader.u8();
  if (count > CONFLICT_BOUNDS.maxEpochs) throw new DecodeError('a question for a suffix names too many epochs');
  const vector = Array.from({ length: count }, () => readPosition(reader));
  const sinceMs = frame[FRAME_HEADER_BYTES] === VERSION ? undefined : reader.u53();
  expectEnd(reader, WHAT);
  return { ...head, vector, ...(sinceMs !== undefined && { sinceMs }) };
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

/** Throws DecodeError. Records are views of the frame, and not looked at. */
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

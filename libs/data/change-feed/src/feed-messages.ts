/**
 * What gateways ask storage nodes for, and what these answer, as frames. Numbers are little-endian, ids are two numbers of 64 bits.
 *
 * CHANGES_ASKED: 10: format version u8; 11: store id u16; 13: the id behind which changes are asked for; 29: at most so many
 * bytes of changes u32.
 *
 * CHANGES: 10: format version u8; 11: the id up to which the node has no others than these; 27: the first id from which on the node has
 * all changes that it made, 0-0 for all; 43: count of the nodes whose earlier changes are needed u16, each: id of the first change that
 * does not need them, length u8 and node id; in format 2 length u16 and a bit for each partition whose changes the answer has, see
 * {@link ChangesAnswer.partitions}; then changes.
 */
import { type ByteReader, DecodeError, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import { beginMessage, endMessage, expectEnd, FRAME_HEADER_BYTES, FRAME_TYPES, openMessage } from '#libs/protocol/wire';
import { type ChangeId, readId, writeId } from './change-id.js';

const VERSION = 1;
/** Answers that say whose changes they are. */
const VERSION_WITH_PARTITIONS = 2;
const WHAT = 'a message of feeds';
const ASKED_BYTES = 33;
const ANSWER_HEADER_BYTES = 45;

export interface ChangesAsked {
  readonly storeId: number;
  readonly after: ChangeId;
  readonly maxBytes: number;
}

/** A partition of the answering node was another's until then. */
export interface EarlierOwner {
  readonly nodeId: string;
  readonly until: ChangeId;
}

export interface ChangesAnswer {
  readonly upTo: ChangeId;
  readonly first: ChangeId;
  readonly earlier: readonly EarlierOwner[];
  /**
   * A bit for each partition, set where the node tells all that is committed of it, and beyond the last one. That is the node that leads it; of
   * stores with one copy, the one that has it. None where all nodes together do not have to answer for all partitions.
   */
  readonly partitions: Uint8Array;
  /** As change-record.ts has them, in the order of their ids. */
  readonly changes: Uint8Array;
}

export function encodeChangesAsked({ storeId, after, maxBytes }: ChangesAsked): Uint8Array {
  const writer = beginMessage(VERSION, ASKED_BYTES);
  writer.u16(storeId);
  writeId(writer, after);
  writer.u32(maxBytes);
  return endMessage(writer, FRAME_TYPES.CHANGES_ASKED);
}

/** Throws DecodeError. */
export function decodeChangesAsked(frame: Uint8Array): ChangesAsked {
  const reader = openMessage(frame, FRAME_TYPES.CHANGES_ASKED, WHAT);
  const asked = { storeId: reader.u16(), after: readId(reader), maxBytes: reader.u32() };
  expectEnd(reader, WHAT);
  return asked;
}

export function encodeChangesAnswer({ upTo, first, earlier, partitions, changes }: ChangesAnswer): Uint8Array {
  const version = partitions.length > 0 ? VERSION_WITH_PARTITIONS : VERSION;
  const writer = beginMessage(
    version,
    ANSWER_HEADER_BYTES + 2 + partitions.length + changes.length + 64 * earlier.length,
  );
  writeId(writer, upTo);
  writeId(writer, first);
  writer.u16(earlier.length);
  for (const { nodeId, until } of earlier) {
    const name = utf8Bytes(nodeId);
    writeId(writer, until);
    writer.u8(name.length);
    writer.bytes(name);
  }
  if (partitions.length > 0) {
    writer.u16(partitions.length);
    writer.bytes(partitions);
  }
  writer.bytes(changes);
  return endMessage(writer, FRAME_TYPES.CHANGES);
}

/** Throws DecodeError. The changes are a view of the frame, and not looked at. */
export function decodeChangesAnswer(frame: Uint8Array): ChangesAnswer {
  const reader = openMessage(frame, FRAME_TYPES.CHANGES, WHAT, VERSION_WITH_PARTITIONS);
  const [upTo, first] = [readId(reader), readId(reader)];
  const earlier: EarlierOwner[] = [];
  for (let left = reader.u16(); left > 0; left--) {
    earlier.push({ until: readId(reader), nodeId: utf8Text(readBytes(reader, reader.u8())) });
  }
  const hasPartitions = frame[FRAME_HEADER_BYTES] === VERSION_WITH_PARTITIONS;
  const partitions = readBytes(reader, hasPartitions ? reader.u16() : 0);
  if (hasPartitions && partitions.length === 0) throw new DecodeError('an answer with changes is of no partition');
  return { upTo, first, earlier, partitions, changes: readBytes(reader, reader.remaining) };
}

function readBytes(reader: ByteReader, length: number): Uint8Array {
  const at = reader.skip(length);
  return reader.buffer.subarray(at, at + length);
}

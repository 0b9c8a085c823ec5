/**
 * The frames with which a gateway reads changes from a storage node. Numbers are little-endian; an id is two 64-bit numbers.
 *
 * CHANGES_ASKED:
 *
 * | offset | field |
 * |---|---|
 * | 10 | format version u8; 2 asks for the replay feed |
 * | 11 | store id u16 |
 * | 13 | the id after which changes are requested |
 * | 29 | the most bytes of changes to return, u32 |
 *
 * CHANGES:
 *
 * | offset | field |
 * |---|---|
 * | 10 | format version u8 |
 * | 11 | {@link ChangesAnswer.upTo} |
 * | 27 | {@link ChangesAnswer.first} |
 * | 43 | the number of earlier owners, u16; for each: {@link EarlierOwner.until}, length u8, node id |
 * | then | format 2 only: length u16 and the bitmap {@link ChangesAnswer.partitions} |
 * | then | the changes |
 */
import { type ByteReader, DecodeError, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import { beginMessage, endMessage, expectEnd, FRAME_HEADER_BYTES, FRAME_TYPES, openMessage } from '#libs/protocol/wire';
import { type ChangeId, readId, writeId } from './change-id.js';

const VERSION = 1;
/** The format of responses that list the partitions they cover. */
const VERSION_WITH_PARTITIONS = 2;
const VERSION_FOR_REPLAY = 2;
const WHAT = 'a message of feeds';
const ASKED_BYTES = 33;
const ANSWER_HEADER_BYTES = 45;

/** A request for a store's changes with an id above `after`. */
export interface ChangesAsked {
  readonly storeId: number;
  readonly after: ChangeId;
  readonly maxBytes: number;
  /** Asks for the store's replay feed. */
  readonly isReplay?: boolean;
}

/** A node that owned one of the responding node's partitions earlier, and whose changes the reader also needs. */
export interface EarlierOwner {
  readonly nodeId: string;
  /** The first id for which that node is no longer needed. */
  readonly until: ChangeId;
}

/** A storage node's response to {@link ChangesAsked}. */
export interface ChangesAnswer {
  /** The response is complete up to this id. */
  readonly upTo: ChangeId;
  /** The node still has all the changes that it made from this id on; 0-0 if it has dropped none. */
  readonly first: ChangeId;
  readonly earlier: readonly EarlierOwner[];
  /**
   * One bit per partition, set if the response covers all of the partition's committed changes. The primary sets it or, for stores
   * without replicas, the owner. Padding bits are set. Empty if the responses together need not cover every partition.
   */
  readonly partitions: Uint8Array;
  /** Change records (see change-record.ts) in id order. */
  readonly changes: Uint8Array;
}

export function encodeChangesAsked({ storeId, after, maxBytes, isReplay }: ChangesAsked): Uint8Array {
  const writer = beginMessage(isReplay === true ? VERSION_FOR_REPLAY : VERSION, ASKED_BYTES);
  writer.u16(storeId);
  writeId(writer, after);
  writer.u32(maxBytes);
  return endMessage(writer, FRAME_TYPES.CHANGES_ASKED);
}

/** Throws DecodeError. */
export function decodeChangesAsked(frame: Uint8Array): ChangesAsked {
  const reader = openMessage(frame, FRAME_TYPES.CHANGES_ASKED, WHAT, VERSION_FOR_REPLAY);
  const asked = { storeId: reader.u16(), after: readId(reader), maxBytes: reader.u32() };
  expectEnd(reader, WHAT);
  return frame[FRAME_HEADER_BYTES] === VERSION_FOR_REPLAY ? { ...asked, isReplay: true } : asked;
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

/** Throws DecodeError. The changes are a view of the frame and are not validated. */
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

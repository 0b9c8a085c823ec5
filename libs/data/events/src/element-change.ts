/**
 * The value in the entry body of an elementsChanged record. It has one of two forms:
 *
 * | form | fields                                        | meaning                                                         |
 * | ---- | --------------------------------------------- | --------------------------------------------------------------- |
 * | 0    | stamp u64, operations                         | Changes the key's large collection, if it has this stamp.       |
 * | 1    | length u16, packed collection, operations     | Replaces the key. Starts from the packed value, which may be empty. |
 *
 * The engine's element-operations.ts defines the operations. The result is always a large collection: a change that
 * leaves a packed one is an entrySet, and a change that leaves none is an entryRemoved.
 */
import type { EntryHeader } from '#libs/data/engine';
import { type ByteWriter, DecodeError } from '#libs/foundation/kernel';
import { readU53 } from './event-record.js';

const FORM = { follows: 0, replaces: 1 } as const;
const FOLLOWS_BYTES = 9;
const REPLACES_BYTES = 3;

/** As {@link ElementChange.follows}: the change replaces the key. */
export const REPLACES_KEY = -1;

/** The parts of an element change, as offsets into the record's buffer. The object is reused. */
export class ElementChange {
  /** The stamp that the collection must have, or {@link REPLACES_KEY}. */
  follows = REPLACES_KEY;
  baseOffset = 0;
  baseLength = 0;
  operationsOffset = 0;
  operationsLength = 0;

  /** Throws DecodeError. */
  read(buffer: Uint8Array, { valueOffset: at, valueLength }: EntryHeader): void {
    const isReplacing = valueLength >= REPLACES_BYTES && buffer[at] === FORM.replaces;
    const isFollowing = valueLength >= FOLLOWS_BYTES && buffer[at] === FORM.follows;
    if (!isReplacing && !isFollowing) throw new DecodeError('element change has no valid header');
    this.follows = isReplacing ? REPLACES_KEY : readU53(buffer, at + 1);
    this.baseOffset = at + (isReplacing ? REPLACES_BYTES : FOLLOWS_BYTES);
    this.baseLength = isReplacing ? buffer[at + 1] | (buffer[at + 2] << 8) : 0;
    this.operationsOffset = this.baseOffset + this.baseLength;
    this.operationsLength = at + valueLength - this.operationsOffset;
    if (this.operationsLength < 0) throw new DecodeError('element change is truncated');
  }
}

/** The length of what {@link writeElementChangeHead} appends. */
export function elementChangeHeadBytes(follows: number, baseLength: number): number {
  return follows === REPLACES_KEY ? REPLACES_BYTES + baseLength : FOLLOWS_BYTES;
}

/** Appends everything that precedes the operations. The base is stored only if `follows` is {@link REPLACES_KEY}. */
export function writeElementChangeHead(
  out: ByteWriter,
  follows: number,
  base: Uint8Array,
  baseOffset: number,
  baseLength: number,
): void {
  if (follows === REPLACES_KEY) {
    out.u8(FORM.replaces);
    out.u16(baseLength);
    out.bytes(base, baseOffset, baseLength);
  } else {
    out.reserve(FOLLOWS_BYTES);
    const { view, length: at } = out;
    view.setUint8(at, FORM.follows);
    view.setUint32(at + 1, follows >>> 0, true);
    view.setUint32(at + 5, (follows / 2 ** 32) >>> 0, true);
    out.length = at + FOLLOWS_BYTES;
  }
}

/** Makes an encoded change follow another stamp. A change that replaces its key stays as it is. */
export function replaceFollowedStamp(buffer: Uint8Array, { valueOffset: at }: EntryHeader, stamp: number): void {
  if (buffer[at] !== FORM.follows) return;
  for (let i = 1, rest = stamp; i < FOLLOWS_BYTES; i++, rest = Math.floor(rest / 256)) buffer[at + i] = rest % 256;
}

/** Returns a collection's stamp after a change: the record's sequence, or more if that is needed for stamps to grow. */
export function stampAfter(follows: number, sequence: number): number {
  return Math.max(sequence, follows + 1);
}

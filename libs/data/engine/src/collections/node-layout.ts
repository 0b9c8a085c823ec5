/**
 * The layout of a node of a collection's B+tree (Comer, "The Ubiquitous B-Tree", ACM Computing Surveys 1979). The tree is
 * counted, so an element can also be found by rank. A node is a slotted page in a block of the arena:
 *
 *     shape u8 | block bytes / 64 u8 | count u16 | cell bytes u16 | dead bytes u16 | first hole u16 | slots | gap | cells
 *
 * Elements are ordered by a number, the head, and then by the bytes of their key. The slots are in that order and hold
 * the heads, so a search reads a cell only if the heads are equal. Numbers are little-endian.
 *
 * | shape   | slot                                       | cell                                             |
 * | ------- | ------------------------------------------ | ------------------------------------------------ |
 * | LIST    | offset u16                                 | valueLength varint, value                        |
 * | PAIRS   | offset u16                                 | keyLength varint, valueLength varint, key, value |
 * | KEYS    | offset u16, hash u32                       | keyLength varint, key                            |
 * | FIELDS  | offset u16, hash u32                       | keyLength varint, valueLength varint, key, value |
 * | MEMBERS | offset u16, hash u32                       | keyLength varint, key, score f64                 |
 * | SCORES  | offset u16, score f64                      | keyLength varint, key                            |
 * | INNER   | offset u16, head f64, child u32, below u32 | keyLength varint, key                            |
 *
 * The head is 0 in a shape without one. A key or value above its inline limit has its own block, and the cell holds a
 * 4-byte address instead.
 *
 * Cells are unordered and fill the block from its end. Offsets count back from that end, so they stay the same in a
 * block of another size. A removed cell leaves dead bytes. If it is long enough, it becomes a hole that a new cell can
 * use: `next hole u16 | length u16`.
 *
 * An inner slot has the number of elements below its child, and a separator. The separator is at most the child's
 * smallest element, and greater than every element of the previous child. Its key is the shortest such prefix (Bayer
 * and Unterauer, "Prefix B-Trees", ACM TODS 1977), which is empty if the heads differ. The first separator is ignored.
 */
import { varintLength } from '../records/record.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { SCORE_BYTES } from './score-bytes.js';

/** The bits of a shape. */
export const HAS_KEY = 1;
export const HAS_VALUE = 2;
export const HAS_SCORE = 4;
const INTEGER_HEAD = 8;
const FLOAT_HEAD = 16;
const HAS_CHILD = 32;

export const SHAPE = {
  LIST: HAS_VALUE,
  PAIRS: HAS_KEY | HAS_VALUE,
  KEYS: INTEGER_HEAD | HAS_KEY,
  FIELDS: INTEGER_HEAD | HAS_KEY | HAS_VALUE,
  MEMBERS: INTEGER_HEAD | HAS_KEY | HAS_SCORE,
  SCORES: FLOAT_HEAD | HAS_KEY,
  INNER: FLOAT_HEAD | HAS_KEY | HAS_CHILD,
} as const;

/** Offsets in the header. */
export const COUNT_AT = 2;
export const CELL_BYTES_AT = 4;
export const DEAD_BYTES_AT = 6;
export const FIRST_HOLE_AT = 8;
export const HEADER_BYTES = 10;

/** Offsets in a slot. */
export const HEAD_AT = 2;
export const CHILD_AT = 10;
export const BELOW_AT = 14;

export const PLAIN_SLOT_BYTES = 2;
export const INTEGER_SLOT_BYTES = 6;
const FLOAT_SLOT_BYTES = 10;
export const INNER_SLOT_BYTES = 18;
const ADDRESS_BYTES = 4;
const { inlineKeyBytes, inlineValueBytes, nodeStepBytes } = COLLECTION_BOUNDS;

/** Branches are faster here than a table: the processor reads a node's slots while it still waits for the header. */
export function slotBytesOf(shape: number): number {
  if (shape === SHAPE.INNER) return INNER_SLOT_BYTES;
  if ((shape & INTEGER_HEAD) !== 0) return INTEGER_SLOT_BYTES;
  return (shape & FLOAT_HEAD) === 0 ? PLAIN_SLOT_BYTES : FLOAT_SLOT_BYTES;
}

export function isKeyOutside(keyLength: number): boolean {
  return keyLength > inlineKeyBytes;
}

export function isValueOutside(valueLength: number): boolean {
  return valueLength > inlineValueBytes;
}

/** Returns the bytes that a key takes in its cell. */
export function keyBytesIn(keyLength: number): number {
  return keyLength > inlineKeyBytes ? ADDRESS_BYTES : keyLength;
}

export function valueBytesIn(valueLength: number): number {
  return valueLength > inlineValueBytes ? ADDRESS_BYTES : valueLength;
}

export function cellLengthOf(shape: number, keyLength: number, valueLength: number): number {
  let length = (shape & HAS_SCORE) === 0 ? 0 : SCORE_BYTES;
  if ((shape & HAS_KEY) !== 0) length += varintLength(keyLength) + keyBytesIn(keyLength);
  if ((shape & HAS_VALUE) !== 0) length += varintLength(valueLength) + valueBytesIn(valueLength);
  return length;
}

/** Returns the block size for a node that needs `sizeBytes`. */
export function blockBytesFor(sizeBytes: number): number {
  return Math.ceil(sizeBytes / nodeStepBytes) * nodeStepBytes;
}

/** Strictly validates packed collections from outside the engine: each collection has exactly one valid encoding. */
import { DecodeError, equalBytes, compareBytes } from '#libs/foundation/kernel';
import { layoutOf, VALUE_TYPE, varintLength } from '../records/record.js';
import { checkHead, FORM, isCollectionType } from './collection-value.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { PackedReader } from './packed-reader.js';
import { isInteger } from './packed-writer.js';

const reader = new PackedReader();
/** An open-addressing table of element numbers from 1. It is at most half full. */
const keySlots = new Uint8Array(2 * COLLECTION_BOUNDS.packedElements);
const KEY_SLOT_SHIFT = 32 - Math.log2(keySlots.length);
const keyOffsets = new Int32Array(COLLECTION_BOUNDS.packedElements);
const keyLengths = new Int32Array(COLLECTION_BOUNDS.packedElements);

/**
 * Throws DecodeError unless the value is a valid packed collection within the bounds. Rejects a value that is
 * truncated, has another type or format, is not in its shortest form, repeats a key, is a sorted set or stream out of order, or
 * is a large collection's root.
 */
export function checkPacked(type: number, buffer: Uint8Array, offset: number, length: number): void {
  open(type, buffer, offset, length);
  const isKeyed = type !== VALUE_TYPE.LIST;
  if (isKeyed && reader.count > COLLECTION_BOUNDS.packedElements) {
    throw new DecodeError(
      `packed collection of ${reader.count} elements; ${COLLECTION_BOUNDS.packedElements} are allowed`,
    );
  }
  keySlots.fill(0);
  const layout = layoutOf(type);
  for (let i = 0; i < reader.count; i++) {
    const before = reader.score;
    checkElement(layout);
    if (isKeyed) checkKeyIsNew();
    if (type === VALUE_TYPE.HASH && i > 0 && reader.score !== 0 && (before === 0 || reader.score < before))
      throw new DecodeError('hash fields are not in the order of their expiry');
  }
  checkEnd();
}

/** Replicas check every packed value that they receive, so this uses a hash table instead of comparing all pairs. */
function checkKeyIsNew(): void {
  const { buffer, index, keyOffset, keyLength } = reader;
  let hash = keyLength;
  for (let i = 0; i < keyLength; i++) hash = (Math.imul(hash, 31) + buffer[keyOffset + i]) | 0;
  let slot = Math.imul(hash, 0x9e3779b1) >>> KEY_SLOT_SHIFT;
  for (; keySlots[slot] !== 0; slot = (slot + 1) % keySlots.length) {
    const other = keySlots[slot] - 1;
    if (keyLengths[other] === keyLength && equalBytes(buffer, keyOffsets[other], buffer, keyOffset, keyLength))
      throw new DecodeError('key twice in a packed collection');
  }
  keySlots[slot] = index + 1;
  keyOffsets[index] = keyOffset;
  keyLengths[index] = keyLength;
}

/**
 * Like {@link checkPacked}, for a unit. More elements are allowed, and duplicates are detected when they are inserted.
 */
export function checkUnit(type: number, buffer: Uint8Array, offset: number, length: number): void {
  open(type, buffer, offset, length);
  for (let i = 0; i < reader.count; i++) checkElement(layoutOf(type));
  checkEnd();
}

function open(type: number, buffer: Uint8Array, offset: number, length: number): void {
  if (!isCollectionType(type)) throw new DecodeError(`no collection has the type ${type}`);
  if (length < 2) throw new DecodeError('truncated collection');
  if (length > COLLECTION_BOUNDS.packedBytes) {
    throw new DecodeError(`packed collection of ${length} bytes; ${COLLECTION_BOUNDS.packedBytes} are allowed`);
  }
  checkHead(buffer[offset], FORM.PACKED, type);
  reader.open(buffer, offset, length);
  if (reader.count === 0) throw new DecodeError('collection of no elements');
  if (reader.count > length) throw new DecodeError('collection of more elements than bytes');
}

function checkEnd(): void {
  if (reader.next !== reader.end) throw new DecodeError('bytes behind the last element');
}

/** Moves to the next element and checks what the reader's walk does not. */
function checkElement(type: number): void {
  const before = reader.score;
  const { index, keyOffset, keyLength } = reader;
  reader.forward();
  if (type === VALUE_TYPE.LIST) checkBackLength();
  if (type === VALUE_TYPE.STREAM && index >= 0) checkKeyFollows(keyOffset, keyLength);
  if (type !== VALUE_TYPE.ZSET) return;
  const { buffer, score, at } = reader;
  if (Number.isNaN(score)) throw new DecodeError('score is no number');
  if (((buffer[at] & 1) === 1) === isInteger(score)) throw new DecodeError('score in the wrong form');
  if (index < 0 || before < score) return;
  if (before === score) {
    if (compareBytes(buffer, keyOffset, keyLength, buffer, reader.keyOffset, reader.keyLength) < 0) return;
  }
  throw new DecodeError('sorted set out of order');
}

function checkKeyFollows(previousOffset: number, previousLength: number): void {
  const { buffer, keyOffset, keyLength } = reader;
  if (compareBytes(buffer, previousOffset, previousLength, buffer, keyOffset, keyLength) < 0) return;
  throw new DecodeError('stream out of order');
}

/** The length that follows a list element must match the element. */
function checkBackLength(): void {
  const { buffer, next, at } = reader;
  const length = reader.valueOffset + reader.valueLength - at;
  const last = varintLength(length) - 1;
  for (let i = 0; i <= last; i++) {
    const digits = (length >>> (7 * i)) & 0x7f;
    if (buffer[next - 1 - i] !== (i < last ? digits | 0x80 : digits)) throw new DecodeError('broken list');
  }
}

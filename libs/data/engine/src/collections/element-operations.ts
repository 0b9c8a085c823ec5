/**
 * Element operations: the changes that commands make to collections, in the encoding that element events store.
 *
 * | code | operation   | fields                                                   |
 * | ---- | ----------- | -------------------------------------------------------- |
 * | 1    | put         | keyLength varint, valueLength varint, key, value         |
 * | 2    | put         | score f64, then the fields of code 1                     |
 * | 3    | remove      | keyLength varint, key                                    |
 * | 4    | removeRange | first rank varint, count varint                          |
 * | 5    | insert      | index varint, valueLength varint, value                  |
 * | 6    | replace     | index varint, valueLength varint, value                  |
 * | 7    | setBits     | least length varint, then the fields of code 1           |
 *
 * In place of a value, setBits has the positions of the bits, each a little-endian u16.
 */
import { assert, ByteWriter, copyWords, DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import { readVarint, varintLength, writeVarint } from '../records/record.js';
import { ElementView } from './element-view.js';
import { writeNumber } from './packed-writer.js';
import { readScore, SCORE_BYTES, writeScore } from './score-bytes.js';

export const OPERATION = { PUT: 1, REMOVE: 3, REMOVE_RANGE: 4, INSERT: 5, REPLACE: 6, SET_BITS: 7 } as const;
export type OperationCode = (typeof OPERATION)[keyof typeof OPERATION];
/** The bits that setBits can address fill this many bytes. */
export const MAX_BIT_ARRAY_BYTES = 8192;
const PUT_WITH_SCORE = 2;
/** A code, a score and two lengths. */
const MAX_HEAD_BYTES = 19;
/** A buffer of this size is registered for fast copies. */
const INITIAL_BYTES = 4096;
/** A writer that has grown beyond this releases its buffer when it is cleared. */
const RETAINED_BYTES = 256 * 1024;

/** A reusable list of element operations. It copies all bytes, so they may come from the store's own memory. */
export class OperationWriter {
  out = new ByteWriter(INITIAL_BYTES);
  /** The number of operations that store an element, and their encoded length. */
  storeCount = 0;
  storeBytes = 0;
  hasRemoval = false;

  clear(): void {
    if (this.out.capacity > RETAINED_BYTES) this.out = new ByteWriter(INITIAL_BYTES);
    this.out.length = 0;
    this.storeCount = 0;
    this.storeBytes = 0;
    this.hasRemoval = false;
  }

  put(
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
    value: Uint8Array,
    valueOffset: number,
    valueLength: number,
    score: number,
  ): void {
    const out = this.beginPut(keyLength, valueLength, score);
    const { buffer, view, length: at } = out;
    copyWords(key, keyOffset, buffer, view, at, keyLength);
    if (valueLength > 0) copyWords(value, valueOffset, buffer, view, at + keyLength, valueLength);
    out.length = at + keyLength + valueLength;
  }

  /** Begins a put. The caller must append the key and the value to the result, which has space for them. */
  beginPut(keyLength: number, valueLength: number, score: number): ByteWriter {
    assert(!Number.isNaN(score), 'a score must be a number');
    const { out } = this;
    const start = out.length;
    out.reserve(MAX_HEAD_BYTES + keyLength + valueLength);
    const { buffer } = out;
    let at = start + 1;
    buffer[start] = score === 0 ? OPERATION.PUT : PUT_WITH_SCORE;
    if (score !== 0) {
      writeScore(buffer, at, score);
      at += SCORE_BYTES;
    }
    out.length = writeVarint(buffer, writeVarint(buffer, at, keyLength), valueLength);
    this.countStore(start);
    this.storeBytes += keyLength + valueLength;
    return out;
  }

  remove(key: Uint8Array, offset: number, length: number): void {
    const { out } = this;
    this.hasRemoval = true;
    out.u8(OPERATION.REMOVE);
    writeNumber(out, length);
    out.bytes(key, offset, length);
  }

  removeRange(rank: number, count: number): void {
    assert(rank >>> 0 === rank && count >>> 0 === count, 'a range must be within the collection');
    this.hasRemoval = true;
    this.head(OPERATION.REMOVE_RANGE, rank, count);
  }

  insert(index: number, value: Uint8Array, offset: number, length: number): void {
    this.atIndex(OPERATION.INSERT, index, value, offset, length);
  }

  replace(index: number, value: Uint8Array, offset: number, length: number): void {
    this.atIndex(OPERATION.REPLACE, index, value, offset, length);
  }

  /** See `Mutation.setBits`. */
  setBits(key: Uint8Array, keyLength: number, leastLength: number, positions: Uint16Array, count: number): void {
    assert(leastLength <= MAX_BIT_ARRAY_BYTES, 'the bit array is too long');
    const { out } = this;
    const start = out.length;
    this.head(OPERATION.SET_BITS, leastLength, keyLength);
    writeNumber(out, 2 * count);
    out.bytes(key, 0, keyLength);
    for (let i = 0; i < count; i++) out.u16(positions[i]);
    this.countStore(start);
    this.storeBytes += leastLength;
  }

  private atIndex(code: OperationCode, index: number, value: Uint8Array, offset: number, length: number): void {
    assert(index >>> 0 === index, 'an index must be within the list');
    const { out } = this;
    const start = out.length;
    this.head(code, index, length);
    out.bytes(value, offset, length);
    this.countStore(start);
  }

  private head(code: OperationCode, first: number, second: number): void {
    const { out } = this;
    out.reserve(MAX_HEAD_BYTES);
    const { buffer, length } = out;
    buffer[length] = code;
    out.length = writeVarint(buffer, writeVarint(buffer, length + 1, first), second);
  }

  private countStore(start: number): void {
    this.storeCount++;
    this.storeBytes += this.out.length - start;
  }
}

/** Iterates over encoded operations. It checks every length, and throws DecodeError for invalid bytes. */
export class OperationReader {
  code: OperationCode = OPERATION.PUT;
  /** The key, value and score, as far as the operation has them. */
  readonly element = new ElementView();
  /** The index of an insert or replace, or the first rank of a range. */
  index = 0;
  /** The length of a range, or the least length of a bit array. */
  count = 0;
  /** The offset of the next operation. */
  next = 0;
  private buffer: Uint8Array = NO_BYTES;
  private end = 0;

  open(buffer: Uint8Array, offset: number, length: number): void {
    this.buffer = buffer;
    this.element.keyBuffer = buffer;
    this.element.valueBuffer = buffer;
    this.next = offset;
    this.end = offset + length;
  }

  /** Moves to the next operation. Returns false at the end. */
  advance(): boolean {
    if (this.next === this.end) return false;
    const code = this.buffer[this.next++];
    this.element.score = code === PUT_WITH_SCORE ? this.score() : 0;
    this.code = (code === PUT_WITH_SCORE ? OPERATION.PUT : code) as OperationCode;
    if (code === 0 || code > OPERATION.SET_BITS) throw new DecodeError(`unknown element operation ${code}`);
    const first = this.number();
    const second = code === OPERATION.REMOVE ? 0 : this.number();
    if (code <= OPERATION.REMOVE) return this.bytes(first, second);
    if (code === OPERATION.SET_BITS) return this.bits(first, second);
    this.index = first;
    this.count = second;
    return this.bytes(0, code === OPERATION.REMOVE_RANGE ? 0 : second);
  }

  private bits(leastLength: number, keyLength: number): true {
    this.count = leastLength;
    this.bytes(keyLength, this.number());
    if (leastLength <= MAX_BIT_ARRAY_BYTES && this.element.valueLength % 2 === 0) return true;
    throw new DecodeError('bit operation is invalid');
  }

  private number(): number {
    const value = readVarint(this.buffer, this.next, this.end);
    this.next += varintLength(value);
    return value;
  }

  private score(): number {
    if (this.next + SCORE_BYTES > this.end) throw new DecodeError('element operation is truncated');
    const score = readScore(this.buffer, this.next);
    if (Number.isNaN(score)) throw new DecodeError('score is not a number');
    this.next += SCORE_BYTES;
    return score;
  }

  private bytes(keyLength: number, valueLength: number): true {
    const { element, next } = this;
    if (next + keyLength + valueLength > this.end) throw new DecodeError('element operation is truncated');
    element.keyOffset = next;
    element.keyLength = keyLength;
    element.valueOffset = next + keyLength;
    element.valueLength = valueLength;
    this.next = next + keyLength + valueLength;
    return true;
  }
}

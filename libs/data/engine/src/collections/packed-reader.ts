/**
 * Packed collections store their elements consecutively. The idea is that of Redis's listpack (Salvatore Sanfilippo,
 * "Listpack specification"), but the format is our own:
 *
 *     head | count varint | element...
 *     hash        keyLength varint | valueLength * 2 + expires varint | [expiry u48] | key | value
 *                                                  expiring fields by time, then the others in order of insertion
 *     stream      keyLength varint | valueLength varint | key | value                     by key
 *     set         keyLength varint | key                                                  in order of insertion
 *     sorted set  keyLength * 2 + isFloat varint | score | key                            by (score, key)
 *     list        valueLength varint | value | length of these two, varint backwards      from left to right
 *
 * A score that is a 32-bit integer is a zigzag varint; any other score takes 8 bytes. Varints use their shortest form.
 * Finding a key is a linear search of at most 128 elements and 4 KiB: half of them on average, and all on a miss.
 * Sorted keys would only halve the cost of misses, and would add a search to every insertion.
 *
 * The reader checks every length against the end and throws DecodeError on an overrun. {@link checkPacked} checks the
 * rest.
 */
import { DecodeError, equalBytes, NO_BYTES } from '#libs/foundation/kernel';
import { readVarint, VALUE_TYPE, varintLength } from '../records/record.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import { hasPairs, typeOfHead } from './collection-value.js';
import type { ElementView } from './element-view.js';
import { EXPIRY_BYTES, readFieldExpiry, readScore, SCORE_BYTES } from './score-bytes.js';

/** A packed list's element has at most 4096 bytes, so its backward length takes at most two bytes. */
const MAX_LENGTH_SHIFT = 7;

/** The keys of a packed hash or set, each followed by its value in a hash. `bounds` holds the start and the end of each. */
export class PackedStrings {
  buffer: Uint8Array = NO_BYTES;
  count = 0;
  readonly bounds = new Int32Array(4 * COLLECTION_BOUNDS.packedElements);
}

export class PackedReader {
  buffer: Uint8Array = NO_BYTES;
  type = 0;
  count = 0;
  /** The offsets of the first element's start and the last element's end. */
  bodyOffset = 0;
  end = 0;
  /** The current element's index (-1 before the first), its offset, and the offset of the next element. */
  index = -1;
  at = 0;
  next = 0;
  keyOffset = 0;
  keyLength = 0;
  valueOffset = 0;
  valueLength = 0;
  score = 0;
  /** Whether the next {@link find} may start where the last one ended. The value must not have changed in between. */
  mayResume = false;
  /** The value in which {@link find} last succeeded, by its buffer and end, and the element that it found. */
  private foundBuffer: Uint8Array = NO_BYTES;
  private foundEnd = 0;
  private foundIndex = 0;
  private foundAt = 0;

  /** Opens a packed value before its first element. */
  open(buffer: Uint8Array, offset: number, length: number): void {
    this.buffer = buffer;
    this.end = offset + length;
    this.type = typeOfHead(buffer[offset]);
    this.count = readVarint(buffer, offset + 1, this.end);
    this.bodyOffset = offset + 1 + varintLength(this.count);
    this.keyLength = 0;
    this.valueLength = 0;
    this.score = 0;
    this.rewind();
  }

  rewind(): void {
    this.index = -1;
    this.at = this.bodyOffset;
    this.next = this.bodyOffset;
  }

  /** Moves past the last element. */
  toEnd(): void {
    this.index = this.count;
    this.at = this.end;
    this.next = this.end;
  }

  /** Moves to the next element. If there is none, moves past the last element and returns false. */
  forward(): boolean {
    if (this.index + 1 >= this.count) {
      this.toEnd();
      return false;
    }
    this.at = this.next;
    this.index++;
    this.parse();
    return true;
  }

  /** Moves to the previous element. If there is none, moves before the first element and returns false. */
  backward(): boolean {
    if (this.index <= 0) {
      this.rewind();
      return false;
    }
    if (this.type !== VALUE_TYPE.LIST) return this.seek(this.index - 1);
    this.at -= this.lengthBefore(this.at);
    this.index--;
    this.parse();
    return true;
  }

  /** Moves to the element at a zero-based index. A list is walked from its nearer end. */
  seek(index: number): boolean {
    if (index < 0 || index >= this.count) {
      this.toEnd();
      return false;
    }
    if (this.type === VALUE_TYPE.LIST && index > this.count >>> 1) {
      this.toEnd();
      while (this.index > index) this.backward();
      return true;
    }
    this.rewind();
    while (this.index < index) this.forward();
    return true;
  }

  /** Moves to the element with this key. If there is none, moves past the last element and returns false. */
  find(key: Uint8Array, offset: number, length: number): boolean {
    if (!(this.mayResume && this.resume(key, offset, length)) && !this.search(key, offset, length)) return false;
    this.foundBuffer = this.buffer;
    this.foundEnd = this.end;
    this.foundIndex = this.index;
    this.foundAt = this.at;
    return true;
  }

  forgetFound(): void {
    this.foundEnd = 0;
  }

  /** The reader must be before the first element of a hash or set. */
  locateAll(strings: PackedStrings): void {
    const { buffer, count, end } = this;
    const { bounds } = strings;
    const isHash = this.type === VALUE_TYPE.HASH;
    if (count > COLLECTION_BOUNDS.packedElements) throw new DecodeError('packed collection has too many elements');
    let length = 0;
    for (let left = count, at = this.bodyOffset; left > 0; left--) {
      let keyAt = at + 2;
      let valueAt = 0;
      if (isHash && keyAt <= end && isPlainField(buffer[at], buffer[at + 1])) {
        valueAt = keyAt + buffer[at];
        at = valueAt + (buffer[at + 1] >>> 1);
        if (at > end) throw new DecodeError('element reaches beyond its collection');
      } else {
        this.at = at;
        this.parse();
        keyAt = this.keyOffset;
        valueAt = keyAt + this.keyLength;
        at = this.next;
      }
      bounds[length++] = keyAt;
      bounds[length++] = valueAt;
      if (!isHash) continue;
      bounds[length++] = valueAt;
      bounds[length++] = at;
    }
    strings.buffer = buffer;
    strings.count = length >>> 1;
  }

  fill(view: ElementView): void {
    view.keyBuffer = this.buffer;
    view.keyOffset = this.keyOffset;
    view.keyLength = this.keyLength;
    view.valueBuffer = this.buffer;
    view.valueOffset = this.valueOffset;
    view.valueLength = this.valueLength;
    view.score = this.score;
  }

  private resume(key: Uint8Array, offset: number, length: number): boolean {
    if (this.foundEnd !== this.end || this.foundBuffer !== this.buffer) return false;
    this.index = this.foundIndex;
    this.at = this.foundAt;
    this.parse();
    return this.hasKey(key, offset, length);
  }

  private search(key: Uint8Array, offset: number, length: number): boolean {
    const lastByte = length === 0 ? 0 : key[offset + length - 1];
    this.rewind();
    do {
      this.skipOthers(length, lastByte);
      if (!this.forward()) return false;
    } while (!this.hasKey(key, offset, length));
    return true;
  }

  private hasKey(key: Uint8Array, offset: number, length: number): boolean {
    return this.keyLength === length && equalBytes(this.buffer, this.keyOffset, key, offset, length);
  }

  /** Passes over the next elements without parsing them, while they are short and have another key length or last key byte. */
  private skipOthers(length: number, lastByte: number): void {
    const { buffer, type, end } = this;
    if (type === VALUE_TYPE.LIST || length === 0) return;
    let { index, next: at } = this;
    for (const last = this.count - 1; index < last && at + 2 < end; index++) {
      let keyLength = buffer[at];
      let keyAt = at + 1;
      let valueLength = 0;
      if (keyLength >= 0x80) break;
      if (type === VALUE_TYPE.ZSET) {
        if ((keyLength & 1) === 1) keyAt += SCORE_BYTES;
        else while (keyAt < end && buffer[keyAt++] >= 0x80);
        keyLength >>>= 1;
      } else if (type !== VALUE_TYPE.SET) {
        valueLength = buffer[keyAt++];
        if (valueLength >= 0x80) valueLength = (valueLength & 0x7f) | (buffer[keyAt++] << 7);
        if (valueLength >= 0x4000) break;
        if (type === VALUE_TYPE.HASH) {
          keyAt += (valueLength & 1) * EXPIRY_BYTES;
          valueLength >>>= 1;
        }
      }
      const next = keyAt + keyLength + valueLength;
      if (next > end || (keyLength === length && buffer[keyAt + length - 1] === lastByte)) break;
      at = next;
    }
    this.index = index;
    this.next = at;
  }

  /** Reads the element at `at`. */
  private parse(): void {
    const { buffer, end, type } = this;
    const first = readVarint(buffer, this.at, end);
    let from = this.at + varintLength(first);
    if (type === VALUE_TYPE.LIST) {
      this.valueOffset = from;
      this.valueLength = first;
      const length = from + first - this.at;
      this.next = from + first + varintLength(length);
    } else if (type === VALUE_TYPE.ZSET) {
      from = (first & 1) === 0 ? this.parseInteger(from) : this.parseFloat(from);
      this.keyOffset = from;
      this.keyLength = first >>> 1;
      this.next = from + this.keyLength;
    } else if (type === VALUE_TYPE.HASH) {
      const second = readVarint(buffer, from, end);
      from += varintLength(second);
      this.score = 0;
      this.keyOffset = (second & 1) === 0 ? from : this.parseExpiry(from);
      this.keyLength = first;
      this.valueOffset = this.keyOffset + first;
      this.valueLength = second >>> 1;
      this.next = this.valueOffset + this.valueLength;
    } else {
      const valueLength = hasPairs(type) ? readVarint(buffer, from, end) : 0;
      this.keyOffset = hasPairs(type) ? from + varintLength(valueLength) : from;
      this.keyLength = first;
      this.valueOffset = this.keyOffset + first;
      this.valueLength = valueLength;
      this.next = this.valueOffset + valueLength;
    }
    if (this.next > end) throw new DecodeError('element reaches beyond its collection');
  }

  private parseInteger(from: number): number {
    const zigzag = readVarint(this.buffer, from, this.end);
    this.score = (zigzag >>> 1) ^ -(zigzag & 1);
    return from + varintLength(zigzag);
  }

  private parseExpiry(from: number): number {
    if (from + EXPIRY_BYTES > this.end) throw new DecodeError('expiry reaches beyond its collection');
    this.score = readFieldExpiry(this.buffer, from);
    if (this.score === 0) throw new DecodeError('field expiry of 0');
    return from + EXPIRY_BYTES;
  }

  private parseFloat(from: number): number {
    if (from + SCORE_BYTES > this.end) throw new DecodeError('score reaches beyond its collection');
    this.score = readScore(this.buffer, from);
    return from + SCORE_BYTES;
  }

  /** Bytes of the list element that ends at `end`. */
  private lengthBefore(end: number): number {
    let at = end;
    let length = 0;
    let shift = 0;
    do {
      if (--at < this.bodyOffset || shift > MAX_LENGTH_SHIFT) throw new DecodeError('broken list');
      length |= (this.buffer[at] & 0x7f) << shift;
      shift += 7;
    } while (this.buffer[at] >= 0x80);
    const whole = length + end - at;
    if (whole > end - this.bodyOffset) throw new DecodeError('broken list');
    return whole;
  }
}

/** Whether the first two bytes of a hash field are its whole head: both lengths are short, and it has no expiry. */
function isPlainField(first: number, second: number): boolean {
  return ((first & 0x80) | (second & 0x81)) === 0;
}

/**
 * The first byte of a collection's value, and the value of a large collection:
 *
 *     version 3 bits | form 2 bits | type 3 bits
 *     head LARGE | elements u32 | tree u32 | tree of scores u32 | stamp u56 | hint u8     little-endian; 0 = no such tree
 *
 * The head of an extended type (record.ts) names its layout, a stream. A packed value is self-contained. A large collection's value holds addresses in this process's arena, so it never
 * leaves the process and every decoder rejects it. Large collections are transferred as units (collection-units.ts).
 */
import { DecodeError, NO_BYTES, registeredView, UnsupportedVersionError } from '#libs/foundation/kernel';
import { layoutOf, readVarint, VALUE_TYPE, type ValueType } from '../records/record.js';

const FORMAT_VERSION = 1;
export const FORM = { PACKED: 0, LARGE: 1, FRAGMENT: 2 } as const;
const VERSION_SHIFT = 5;
const FORM_SHIFT = 3;
const TYPE_MASK = 7;
export const ROOT_BYTES = 21;
const STAMP_AT = 13;
export const HINT_AT = 20;
/** The offsets of the tree addresses in a large collection's value. */
export const TREES_AT = [5, 9] as const;

const NO_VIEW = new DataView(NO_BYTES.buffer);

export function headByte(form: number, type: number): number {
  return (FORMAT_VERSION << VERSION_SHIFT) | (form << FORM_SHIFT) | layoutOf(type);
}

export type CollectionType = Exclude<ValueType, typeof VALUE_TYPE.STRING>;

export function isCollectionType(type: number): type is CollectionType {
  return layoutOf(type) >= VALUE_TYPE.HASH && layoutOf(type) <= VALUE_TYPE.STREAM;
}

/** Whether the type's elements have a score. A hash field's score is its expiry. */
export function hasScores(type: number): boolean {
  return type === VALUE_TYPE.ZSET || type === VALUE_TYPE.HASH;
}

/** Whether the type's elements have both a key and a value. */
export function hasPairs(type: number): boolean {
  return type === VALUE_TYPE.HASH || layoutOf(type) === VALUE_TYPE.STREAM;
}

export function typeOfHead(head: number): number {
  return head & TYPE_MASK;
}

/** Whether this head marks a large collection, which is stored in this process's own memory. */
export function isLargeHead(head: number): boolean {
  return ((head >>> FORM_SHIFT) & 3) === FORM.LARGE;
}

/** Returns the number of elements in a collection's value of either form, or 0 if `length` is 0. */
export function countOf(value: Uint8Array, offset: number, length: number): number {
  if (length === 0) return 0;
  return isLargeHead(value[offset]) ? readU32(value, offset + 1) : readVarint(value, offset + 1, offset + length);
}

/** Throws DecodeError unless the head has exactly this form and type. */
export function checkHead(head: number, form: number, type: number): void {
  const version = head >>> VERSION_SHIFT;
  if (version !== FORMAT_VERSION) throw new UnsupportedVersionError('a collection', version, FORMAT_VERSION);
  if (head === headByte(form, type)) return;
  throw new DecodeError(`collection of head ${head} in place of ${headByte(form, type)}`);
}

/** The value of a large collection. One object is reused for many collections. */
export class RootRecord {
  type = 0;
  count = 0;
  /** The tree of elements. A sorted set's tree is keyed by member. */
  tree = 0;
  /** A sorted set's tree by (score, member), or a hash's tree of field expiries. */
  scores = 0;
  /** The buffer that was used last, and its view. */
  private buffer: Uint8Array = NO_BYTES;
  private view: DataView = NO_VIEW;

  read(buffer: Uint8Array, offset: number): void {
    const view = this.viewOf(buffer);
    this.type = typeOfHead(view.getUint8(offset));
    this.count = view.getUint32(offset + 1, true);
    this.tree = view.getUint32(offset + 5, true);
    this.scores = view.getUint32(offset + 9, true);
  }

  clear(type: number): void {
    this.type = type;
    this.count = 0;
    this.tree = 0;
    this.scores = 0;
  }

  /** Writes everything but the stamp and the hint. */
  write(buffer: Uint8Array, offset: number): void {
    const view = this.viewOf(buffer);
    view.setUint8(offset, headByte(FORM.LARGE, this.type));
    view.setUint32(offset + 1, this.count, true);
    view.setUint32(offset + 5, this.tree, true);
    view.setUint32(offset + 9, this.scores, true);
  }

  /** A stamp identifies the collection's last change. An element event applies only to the stamp that it follows. */
  readStamp(buffer: Uint8Array, offset: number): number {
    const view = this.viewOf(buffer);
    const high = view.getInt32(offset + STAMP_AT + 4, true) & 0xffffff;
    return high * 2 ** 32 + view.getUint32(offset + STAMP_AT, true);
  }

  /** The hint is a byte that commands keep for themselves; see `Collection.hint`. */
  writeStamp(buffer: Uint8Array, offset: number, stamp: number, hint: number): void {
    const view = this.viewOf(buffer);
    view.setUint32(offset + STAMP_AT, stamp >>> 0, true);
    view.setInt32(offset + STAMP_AT + 4, (stamp / 2 ** 32) | (hint << 24), true);
  }

  private viewOf(buffer: Uint8Array): DataView {
    return buffer === this.buffer ? this.view : this.adopt(buffer);
  }

  private adopt(buffer: Uint8Array): DataView {
    this.buffer = buffer;
    return (this.view = registeredView(buffer) ?? new DataView(buffer.buffer, buffer.byteOffset, buffer.length));
  }
}

export function readU32(buffer: Uint8Array, at: number): number {
  return (buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24)) >>> 0;
}

export function writeU32(buffer: Uint8Array, at: number, value: number): void {
  buffer[at] = value;
  buffer[at + 1] = value >>> 8;
  buffer[at + 2] = value >>> 16;
  buffer[at + 3] = value >>> 24;
}

/**
 * A change as bytes, as storage nodes keep it for readers and send it to gateways:
 *
 * | offset | field |
 * |---|---|
 * | 0 | length u32, this header included |
 * | 4 | format version u8 |
 * | 5 | cause u8, see {@link CHANGE_CAUSES} |
 * | 6 | flags u8, see {@link CHANGE_FLAGS} |
 * | 7 | database u8; 255: all of them |
 * | 8 | store id u16 |
 * | 10 | partition u16 |
 * | 12 | epoch u32 |
 * | 16 | sequence of the partition's group, 64 bits |
 * | 24 | id: milliseconds, 64 bits |
 * | 32 | id: sequence, 64 bits |
 * | 40 | when the entry expires, in ms since 1970, 64 bits; 0 for never |
 * | 48 | bytes of the key, of the value and of the value before, u32 each |
 * | 60 | key, value, value before, and where there is one the trace id (16 bytes) |
 */
import { type ByteWriter, DecodeError, TRACE_ID_BYTES, UnsupportedVersionError } from '#libs/foundation/kernel';
import { type ChangeId, compareIds } from './change-id.js';

export const CHANGE_CAUSES = {
  set: 1,
  deleted: 2,
  expired: 3,
  evicted: 4,
  /** The entry got another expiry, or lost it. */
  expire: 5,
  /** All entries of a database in one partition went at once. */
  cleared: 6,
} as const;

export type ChangeCause = keyof typeof CHANGE_CAUSES;

export const CHANGE_FLAGS = {
  value: 1,
  /** The value that the entry had before. */
  oldValue: 2,
  trace: 4,
  /** A value is left out because it is too long, or no string. */
  leftOut: 8,
} as const;

export const CHANGE_VERSION = 1;
export const CHANGE_HEADER_BYTES = 60;

const NAMES = new Map<number, ChangeCause>(
  Object.entries(CHANGE_CAUSES).map(([name, code]) => [code, name as ChangeCause]),
);
const HIGH = 0x1_0000_0000;

/** A change's fields, filled in and written; one object serves many. */
export class ChangeFields {
  cause: number = CHANGE_CAUSES.set;
  flags = 0;
  database = 0;
  storeId = 0;
  partition = 0;
  epoch = 0;
  sequence = 0;
  idMs = 0;
  idSequence = 0;
  expiresAtMs = 0;
  buffer: Uint8Array = EMPTY;
  keyOffset = 0;
  keyLength = 0;
  valueOffset = 0;
  valueLength = 0;
  oldOffset = 0;
  oldLength = 0;
  traceOffset = 0;
}

export function writeChange(writer: ByteWriter, fields: ChangeFields): void {
  const { flags, buffer, keyLength, valueLength, oldLength } = fields;
  const traceBytes = (flags & CHANGE_FLAGS.trace) === 0 ? 0 : TRACE_ID_BYTES;
  const length = CHANGE_HEADER_BYTES + keyLength + valueLength + oldLength + traceBytes;
  writer.reserve(length);
  const at = writer.length;
  const { view, buffer: target } = writer;
  view.setUint32(at, length, true);
  target[at + 4] = CHANGE_VERSION;
  target[at + 5] = fields.cause;
  target[at + 6] = flags;
  target[at + 7] = fields.database;
  view.setUint16(at + 8, fields.storeId, true);
  view.setUint16(at + 10, fields.partition, true);
  view.setUint32(at + 12, fields.epoch, true);
  writeU53(view, at + 16, fields.sequence);
  writeU53(view, at + 24, fields.idMs);
  writeU53(view, at + 32, fields.idSequence);
  writeU53(view, at + 40, fields.expiresAtMs);
  view.setUint32(at + 48, keyLength, true);
  view.setUint32(at + 52, valueLength, true);
  view.setUint32(at + 56, oldLength, true);
  writer.length = at + CHANGE_HEADER_BYTES;
  writer.bytes(buffer, fields.keyOffset, keyLength);
  writer.bytes(buffer, fields.valueOffset, valueLength);
  writer.bytes(buffer, fields.oldOffset, oldLength);
  writer.bytes(buffer, fields.traceOffset, traceBytes);
}

/** Walks changes in a buffer without allocating, with every length checked. */
export class ChangeReader implements ChangeId {
  buffer: Uint8Array = EMPTY;
  offset = 0;
  length = 0;
  private view: DataView = new DataView(EMPTY.buffer);
  private next = 0;
  private end = 0;

  open(buffer: Uint8Array, offset = 0, length = buffer.length - offset): void {
    this.buffer = buffer;
    this.view = new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
    this.next = offset;
    this.end = offset + length;
  }

  /** Moves to the next change; false at the end. */
  advance(): boolean {
    const { next, end, view } = this;
    if (next === end) return false;
    if (next + CHANGE_HEADER_BYTES > end) throw new DecodeError('change is truncated');
    const length = view.getUint32(next, true);
    if (length < CHANGE_HEADER_BYTES || next + length > end) throw new DecodeError('change length is wrong');
    const version = this.buffer[next + 4];
    if (version !== CHANGE_VERSION) throw new UnsupportedVersionError('a change', version, CHANGE_VERSION);
    this.offset = next;
    this.length = length;
    const traceBytes = this.hasTrace ? TRACE_ID_BYTES : 0;
    const parts = this.keyLength + this.valueLength + this.oldLength + traceBytes;
    if (CHANGE_HEADER_BYTES + parts !== length) throw new DecodeError('change length is wrong');
    this.next = next + length;
    return true;
  }

  /** Where the next change begins. */
  get nextOffset(): number {
    return this.next;
  }

  get cause(): ChangeCause {
    const name = NAMES.get(this.buffer[this.offset + 5]);
    if (name === undefined) throw new DecodeError('change of unknown cause');
    return name;
  }

  get flags(): number {
    return this.buffer[this.offset + 6];
  }

  get database(): number {
    return this.buffer[this.offset + 7];
  }

  get storeId(): number {
    return this.view.getUint16(this.offset + 8, true);
  }

  get partition(): number {
    return this.view.getUint16(this.offset + 10, true);
  }

  get epoch(): number {
    return this.view.getUint32(this.offset + 12, true);
  }

  /** Of the entry, as its entity tag shows it. */
  get version(): number {
    return this.position % 0x1_0000;
  }

  /** Of the partition's group, which together with the epoch is the change's position. */
  get position(): number {
    return readU53(this.view, this.offset + 16);
  }

  get ms(): number {
    return readU53(this.view, this.offset + 24);
  }

  get sequence(): number {
    return readU53(this.view, this.offset + 32);
  }

  get expiresAtMs(): number {
    return readU53(this.view, this.offset + 40);
  }

  get keyOffset(): number {
    return this.offset + CHANGE_HEADER_BYTES;
  }

  get keyLength(): number {
    return this.view.getUint32(this.offset + 48, true);
  }

  get valueOffset(): number {
    return this.keyOffset + this.keyLength;
  }

  get valueLength(): number {
    return this.view.getUint32(this.offset + 52, true);
  }

  get oldOffset(): number {
    return this.valueOffset + this.valueLength;
  }

  get oldLength(): number {
    return this.view.getUint32(this.offset + 56, true);
  }

  get hasTrace(): boolean {
    return (this.flags & CHANGE_FLAGS.trace) !== 0;
  }

  get traceOffset(): number {
    return this.oldOffset + this.oldLength;
  }

  /** A copy of the id, which may be kept. */
  get id(): ChangeId {
    return { ms: this.ms, sequence: this.sequence };
  }
}

export function writeU53(view: DataView, at: number, value: number): void {
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, Math.floor(value / HIGH), true);
}

/** Of changes in the order of their ids, those behind this one. */
export function changesBehind(changes: Uint8Array, after: ChangeId): Uint8Array {
  const reader = new ChangeReader();
  reader.open(changes);
  while (reader.advance()) if (compareIds(reader, after) > 0) return changes.subarray(reader.offset);
  return EMPTY;
}

export function readU53(view: DataView, at: number): number {
  const high = view.getUint32(at + 4, true);
  if (high > 0x1fffff) throw new DecodeError('a number of a change exceeds 53 bits');
  return high * HIGH + view.getUint32(at, true);
}

const EMPTY = new Uint8Array(0);

/**
 * The binary format of a change. Storage nodes keep changes in this format and send them to gateways.
 *
 * | offset | field |
 * |---|---|
 * | 0 | length u32, including this header |
 * | 4 | format version u8 |
 * | 5 | cause u8, see {@link CHANGE_CAUSES} |
 * | 6 | flags u8, see {@link CHANGE_FLAGS} |
 * | 7 | database u8; 255 for all databases |
 * | 8 | store id u16 |
 * | 10 | partition u16 |
 * | 12 | epoch u32 |
 * | 16 | sequence in the partition's group, 64 bits |
 * | 24 | id: milliseconds, 64 bits |
 * | 32 | id: sequence, 64 bits |
 * | 40 | the entry's expiry in Unix milliseconds, 64 bits; 0 for none |
 * | 48 | lengths of the key, the value and the previous value, u32 each |
 * | 60 | key, value, previous value, and the trace id (16 bytes) if there is one |
 */
import {
  type ByteWriter,
  DecodeError,
  NO_BYTES,
  TRACE_ID_BYTES,
  UnsupportedVersionError,
} from '#libs/foundation/kernel';
import { type ChangeId, compareIds } from './change-id.js';

/** The causes of a change to an entry. */
export const CHANGE_CAUSES = {
  set: 1,
  deleted: 2,
  expired: 3,
  evicted: 4,
  /** The entry's expiry was set or removed. */
  expire: 5,
  /** All entries of a database in one partition were removed. */
  cleared: 6,
} as const;

export type ChangeCause = keyof typeof CHANGE_CAUSES;

/** The optional parts of a change. */
export const CHANGE_FLAGS = {
  value: 1,
  /** The entry's previous value. */
  oldValue: 2,
  trace: 4,
  /** A value was omitted because it is too long or not a string. The translation of a described write overrides this. */
  leftOut: 8,
  /** A transaction or script made the change. */
  transaction: 16,
  /** The change is its transaction's last one in the partition. */
  lastInTransaction: 32,
  /** In a feed of values: the place of the value has what a replay feed has there; see replay-builder.ts. */
  described: 64,
  /** The same for the place of the previous value. */
  context: 128,
} as const;

export type TransactionMark = 'continues' | 'ends';

export const CHANGE_VERSION = 1;
export const CHANGE_HEADER_BYTES = 60;

const NAMES = new Map<number, ChangeCause>(
  Object.entries(CHANGE_CAUSES).map(([name, code]) => [code, name as ChangeCause]),
);
const HIGH = 0x1_0000_0000;

/** The input of {@link writeChange}. Offsets refer to `buffer`. The object is reused. */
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
  buffer: Uint8Array = NO_BYTES;
  keyOffset = 0;
  keyLength = 0;
  valueOffset = 0;
  valueLength = 0;
  oldOffset = 0;
  oldLength = 0;
  traceOffset = 0;
  /** In a replay feed and a described change, the two bytes that precede the value. They are left out if the form is 0. */
  form = 0;
  valueType = 0;
}

/** Appends one change record. */
export function writeChange(writer: ByteWriter, fields: ChangeFields): void {
  const { flags, buffer, keyLength, valueLength, oldLength } = fields;
  const traceBytes = (flags & CHANGE_FLAGS.trace) === 0 ? 0 : TRACE_ID_BYTES;
  const formBytes = fields.form === 0 ? 0 : 2;
  const length = CHANGE_HEADER_BYTES + keyLength + formBytes + valueLength + oldLength + traceBytes;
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
  view.setUint32(at + 52, formBytes + valueLength, true);
  view.setUint32(at + 56, oldLength, true);
  writer.length = at + CHANGE_HEADER_BYTES;
  writer.bytes(buffer, fields.keyOffset, keyLength);
  if (formBytes > 0) writer.u16(fields.form | (fields.valueType << 8));
  writer.bytes(buffer, fields.valueOffset, valueLength);
  writer.bytes(buffer, fields.oldOffset, oldLength);
  writer.bytes(buffer, fields.traceOffset, traceBytes);
}

/** Iterates over the changes in a buffer, checking every length and allocating nothing per change. */
export class ChangeReader implements ChangeId {
  buffer: Uint8Array = NO_BYTES;
  offset = 0;
  length = 0;
  private view: DataView = new DataView(NO_BYTES.buffer);
  private next = 0;
  private end = 0;

  /** Positions the reader before the first change of the range. */
  open(buffer: Uint8Array, offset = 0, length = buffer.length - offset): void {
    this.buffer = buffer;
    this.view = new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
    this.next = offset;
    this.end = offset + length;
  }

  /** Moves to the next change. Returns false at the end. Throws DecodeError. */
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

  /** The offset of the next change. */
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

  /** The entry's version, as in its ETag. */
  get version(): number {
    return this.position % 0x1_0000;
  }

  /** The sequence in the partition's group. Together with the epoch, it is the change's position in the log. */
  get position(): number {
    return readU53(this.view, this.offset + 16);
  }

  /** The first part of the change's id. */
  get ms(): number {
    return readU53(this.view, this.offset + 24);
  }

  /** The second part of the change's id. */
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

  /** Whether more changes of the same transaction follow in the partition. Undefined for a change outside a transaction. */
  get transaction(): TransactionMark | undefined {
    const { flags } = this;
    if ((flags & CHANGE_FLAGS.transaction) === 0) return undefined;
    return (flags & CHANGE_FLAGS.lastInTransaction) === 0 ? 'continues' : 'ends';
  }

  get traceOffset(): number {
    return this.oldOffset + this.oldLength;
  }

  /** A copy of the id, which stays valid after the reader moves. */
  get id(): ChangeId {
    return { ms: this.ms, sequence: this.sequence };
  }
}

export function writeU53(view: DataView, at: number, value: number): void {
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, Math.floor(value / HIGH), true);
}

/** Returns a view of the changes with an id above `after`. `changes` must be in id order. */
export function changesAfter(changes: Uint8Array, after: ChangeId): Uint8Array {
  const reader = new ChangeReader();
  reader.open(changes);
  while (reader.advance()) if (compareIds(reader, after) > 0) return changes.subarray(reader.offset);
  return NO_BYTES;
}

/** Reduces the changes up to a millisecond to those of a feed of keys, in place. */
export function hideValuesUpTo(changes: Uint8Array, ms: number): void {
  const { value, oldValue, leftOut, described, context } = CHANGE_FLAGS;
  const reader = new ChangeReader();
  for (reader.open(changes); reader.advance() && reader.ms <= ms;)
    changes[reader.offset + 6] &= ~(value | oldValue | leftOut | described | context);
}

export function readU53(view: DataView, at: number): number {
  const high = view.getUint32(at + 4, true);
  if (high > 0x1fffff) throw new DecodeError('a number of a change exceeds 53 bits');
  return high * HIGH + view.getUint32(at, true);
}

import { hasExtendedType } from '#libs/data/engine';
import {
  ByteReader,
  ByteWriter,
  MAX_DATABASES,
  DecodeError,
  hasHeadroom,
  NO_BYTES,
  SLOT_COUNT,
  UnsupportedVersionError,
  viewFor,
} from '#libs/foundation/kernel';
import { EVENT_KINDS, MINORITY_EPOCH, REMOVAL_CAUSES, type RemovalCauseName } from './event-kinds.js';
import { GROUP_BITS } from './record-flags.js';
import { isByRelocation, signatureLength } from './signature.js';
import { Signer } from './signer.js';

/**
 * The event record format. An event states a change that has happened, with everything needed to apply it again. Only the primary
 * creates events; the same bytes go to the engine, the log, replicas and snapshots.
 *
 * | offset | field |
 * |---|---|
 * | 0 | record length u32, including this header |
 * | 4 | format version u8 |
 * | 5 | kind u8 |
 * | 6 | detail u8; its meaning depends on the kind |
 * | 7 | group u8: the store's replication factor at the time; 0 in snapshots |
 * | 8 | store id u16 |
 * | 10 | partition u16 |
 * | 12 | sequence in the partition's group, u64 (below 2^53); in snapshots, the entry's version |
 * | 20 | partition epoch u32; 0 in snapshots |
 * | 24 | body |
 *
 * event-kinds.ts lists the kinds with their details and bodies.
 *
 * A record has the lowest format that can express it, and format 2 if it has no flags. Formats 3 and 4 have flags in the high bits
 * of the group; see record-flags.ts. Format 5 has the layout of format 4, and marks relinks, extended value types and the bodies of
 * snapshot records. Format 6 has a signature between the header and the body; see signature.ts.
 * Format 1 is still read: its body starts at offset 20, and it has no group or epoch.
 */

/** The newest record format that this release reads and writes. */
export const EVENT_FORMAT_VERSION = 6;
/** The header length of formats 2 to 6. */
export const EVENT_HEADER_BYTES = 24;
const UNFLAGGED_FORMAT_VERSION = 2;
const EXTENDED_FORMAT_VERSION = 5;
const SIGNED_FORMAT_VERSION = 6;
const OLDEST_FORMAT_VERSION = 1;
const OLDEST_HEADER_BYTES = 20;
/** One bit for each kind whose body has the form of an entry and can have any value type. */
const TYPED_KINDS =
  (1 << EVENT_KINDS.entrySet) | (1 << EVENT_KINDS.elementsChanged) | (1 << EVENT_KINDS.collectionUnit);

/** The header fields that a batch looks up for each record. */
export interface EventOrigin {
  /** The current epoch of each partition. */
  readonly epochs: Uint32Array;
  /** The replication factor of each store, by store id. */
  readonly groups: Uint8Array;
}

const NO_ORIGIN: EventOrigin = { epochs: new Uint32Array(SLOT_COUNT), groups: new Uint8Array(0x1_0000) };

/**
 * The events of one turn, in order. The batch is reset and reused, so it allocates nothing after warm-up.
 */
export class EventBatch {
  /** Holds the records. Write a record's body here, between {@link begin} and {@link end}. */
  readonly writer = new ByteWriter(4 * 1024);
  origin: EventOrigin = NO_ORIGIN;
  readonly signer = new Signer();
  /** The records from this offset on belong to a transaction that may still be undone. -1 outside of one. */
  tentativeAt = -1;
  /** The number of events that changed entries. */
  count = 0;
  /** Changes with each reset, which makes earlier offsets invalid. */
  number = 0;
  private recordAt = 0;
  /** The end of the last complete record. Bytes that a failed command left after it are overwritten. */
  private wholeBytes = 0;

  /** The length of all complete records, in bytes. */
  get length(): number {
    return this.wholeBytes;
  }

  reset(): void {
    this.writer.reset();
    this.signer.endBatch();
    this.number = (this.number + 1) & 0xfffffff;
    this.count = 0;
    this.wholeBytes = 0;
  }

  /** Begins a record and returns the offset of its body. Write the body, then call {@link end}. */
  begin(kind: number, detail: number, storeId: number, partition: number, sequence: number): number {
    const { writer } = this;
    const at = this.wholeBytes;
    this.recordAt = at;
    writer.length = at;
    writer.reserve(EVENT_HEADER_BYTES);
    const { buffer, view } = writer;
    buffer[at + 4] = UNFLAGGED_FORMAT_VERSION;
    buffer[at + 5] = kind;
    buffer[at + 6] = detail;
    buffer[at + 7] = this.origin.groups[storeId];
    view.setUint16(at + 8, storeId, true);
    view.setUint16(at + 10, partition, true);
    view.setUint32(at + 12, sequence >>> 0, true);
    view.setUint32(at + 16, Math.floor(sequence / 0x100000000), true);
    view.setUint32(at + 20, this.origin.epochs[partition], true);
    writer.length = at + EVENT_HEADER_BYTES;
    const { signer } = this;
    if (signer.author !== undefined && signer.sign(writer, at, kind, detail, partition))
      writer.buffer[at + 4] = SIGNED_FORMAT_VERSION;
    return writer.length;
  }

  /** Appends a copy of another record, with a new position. */
  repeat(record: EventRecord, storeId: number, sequence: number): void {
    const { kind, detail, partition } = record;
    const signature = signatureOf(record);
    if (signature === undefined) this.begin(kind, detail, storeId, partition, sequence);
    else this.signer.asSigned(signature, () => this.begin(kind, detail, storeId, partition, sequence));
    this.writer.bytes(record.buffer, record.bodyOffset, record.bodyLength);
    if (kind === EVENT_KINDS.deletionMissed || kind === EVENT_KINDS.flushNoted) this.close();
    else this.end();
  }

  /**
   * Like {@link begin}, for a record that ends with a large value. The value stays in its message, and everything before it, including
   * the turn's earlier records, is written in front of it. `headBytes` is the length of the body before the value. Returns -1 if the
   * message has too little space in front of the value.
   */
  beginBefore(
    message: Uint8Array,
    valueOffset: number,
    valueLength: number,
    headBytes: number,
    kind: number,
    storeId: number,
    partition: number,
    sequence: number,
  ): number {
    const { writer, wholeBytes } = this;
    const frontBytes = wholeBytes + EVENT_HEADER_BYTES + this.signer.lengthFor(kind, 0, partition) + headBytes;
    const start = message.byteOffset + valueOffset - frontBytes;
    if (!hasHeadroom(message) || start < 0) return -1;
    const memory = new Uint8Array(message.buffer, start, frontBytes + valueLength);
    memory.set(writer.buffer.subarray(0, wholeBytes));
    writer.moveTo(memory, wholeBytes);
    return this.begin(kind, 0, storeId, partition, sequence);
  }

  /** Like {@link begin}, for a collectionRelinked record. */
  beginRelink(storeId: number, partition: number, sequence: number): number {
    const bodyAt = this.begin(EVENT_KINDS.collectionRelinked, 0, storeId, partition, sequence);
    const { buffer } = this.writer;
    buffer[this.recordAt + 4] = Math.max(buffer[this.recordAt + 4], EXTENDED_FORMAT_VERSION);
    return bodyAt;
  }

  /** Completes the current record and counts it as a change. */
  end(): void {
    this.close();
    this.count++;
  }

  /** Discards the current record, for example because the engine refused it. */
  cancel(): void {
    this.writer.length = this.wholeBytes;
    this.signer.withdraw(this.wholeBytes);
  }

  /** Discards the records after an earlier {@link length} and {@link count}. */
  truncate(length: number, count: number): void {
    this.writer.length = this.wholeBytes = length;
    this.count = count;
    this.signer.withdraw(length);
  }

  entryRemoved(
    storeId: number,
    partition: number,
    sequence: number,
    cause: RemovalCauseName,
    database: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): void {
    this.begin(EVENT_KINDS.entryRemoved, REMOVAL_CAUSES[cause], storeId, partition, sequence);
    this.writer.u8(database);
    this.writer.bytes(key, keyOffset, keyLength);
    this.end();
  }

  entryExpirySet(
    storeId: number,
    partition: number,
    sequence: number,
    database: number,
    expiresAtMs: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): void {
    this.keyedTime(EVENT_KINDS.entryExpirySet, storeId, partition, sequence, database, expiresAtMs);
    this.writer.bytes(key, keyOffset, keyLength);
    this.end();
  }

  /** Appends the creation or modification time of an entry. */
  entryTime(
    kind: typeof EVENT_KINDS.entryCreated | typeof EVENT_KINDS.entryModified,
    storeId: number,
    partition: number,
    sequence: number,
    database: number,
    timeMs: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): void {
    this.keyedTime(kind, storeId, partition, sequence, database, timeMs);
    this.writer.bytes(key, keyOffset, keyLength);
    this.end();
  }

  shardCleared(storeId: number, partition: number, sequence: number, database: number): void {
    this.begin(EVENT_KINDS.shardCleared, database, storeId, partition, sequence);
    this.end();
  }

  /** Appends the first record of an epoch. It names the previous record, so that a replica can detect a diverged log. */
  epochStarted(
    group: number,
    partition: number,
    sequence: number,
    previousEpoch: number,
    previousSequence: number,
    isMinority = false,
  ): void {
    this.begin(EVENT_KINDS.epochStarted, isMinority ? MINORITY_EPOCH : 0, 0, partition, sequence);
    this.writer.buffer[this.recordAt + 7] = group;
    this.writer.u32(previousEpoch);
    this.writer.u53(previousSequence);
    this.close();
  }

  /** Records that this node has discarded the partition in all stores. */
  partitionDropped(partition: number): void {
    this.ownRecord(EVENT_KINDS.partitionDropped, 0, partition, 0, 0);
  }

  /**
   * Records that this node discards the group's data and a snapshot follows. A log that reaches this position has all of
   * that data. See {@link readRaisedEpoch} for `raisedEpoch`.
   */
  snapshotBegun(group: number, partition: number, epoch: number, sequence: number, raisedEpoch = 0): void {
    this.ownRecord(EVENT_KINDS.snapshotBegun, group, partition, epoch, sequence);
    if (raisedEpoch === 0) return;
    this.writer.buffer[this.recordAt + 4] = EXTENDED_FORMAT_VERSION;
    this.writer.u32(raisedEpoch);
    this.close();
  }

  /** Records that the snapshot is complete. The group's next record follows this position. See {@link isPartialSnapshot}. */
  snapshotEnded(group: number, partition: number, epoch: number, sequence: number, isPartial = false): void {
    this.ownRecord(EVENT_KINDS.snapshotEnded, group, partition, epoch, sequence);
    if (!isPartial) return;
    this.writer.buffer[this.recordAt + 4] = EXTENDED_FORMAT_VERSION;
    this.writer.u8(1);
    this.close();
  }

  /** Appends complete records that another node wrote. They are not included in {@link count}. */
  addRecords(records: Uint8Array, offset: number, length: number): void {
    this.writer.length = this.wholeBytes;
    this.writer.bytes(records, offset, length);
    this.wholeBytes = this.writer.length;
  }

  /** Appends a record for this node's log only. It has no group, so it is not replicated. */
  private ownRecord(kind: number, detail: number, partition: number, epoch: number, sequence: number): void {
    this.begin(kind, detail, 0, partition, sequence);
    this.writer.buffer[this.recordAt + 7] = 0;
    this.writer.view.setUint32(this.recordAt + 20, epoch, true);
    this.close();
  }

  /** Completes the current record without counting it as a change. */
  close(): void {
    const { writer, recordAt } = this;
    const zeroCopyBytes = writer.zeroCopyAt >= recordAt ? writer.zeroCopyPiece.length : 0;
    writer.view.setUint32(recordAt, writer.length - recordAt + zeroCopyBytes, true);
    this.wholeBytes = writer.length;
    const { buffer } = writer;
    if (buffer[recordAt + 4] === SIGNED_FORMAT_VERSION) return;
    if (((TYPED_KINDS >>> buffer[recordAt + 5]) & 1) === 1 && hasExtendedType(buffer, recordAt + EVENT_HEADER_BYTES)) {
      buffer[recordAt + 4] = EXTENDED_FORMAT_VERSION;
    }
  }

  private keyedTime(
    kind: number,
    storeId: number,
    partition: number,
    sequence: number,
    database: number,
    timeMs: number,
  ): void {
    this.begin(kind, 0, storeId, partition, sequence);
    this.writer.u8(database);
    this.writer.u53(timeMs);
  }
}

/**
 * Iterates over the record headers in a buffer, checking every length and allocating nothing per record. To interpret a record, pass
 * the reader to an EventDecoder.
 */
export class EventReader {
  buffer: Uint8Array = NO_BYTES;
  format = 0;
  kind = 0;
  detail = 0;
  group = 0;
  storeId = 0;
  partition = 0;
  sequence = 0;
  epoch = 0;
  /** The location of the whole record, including its header. */
  recordOffset = 0;
  recordLength = 0;
  bodyOffset = 0;
  bodyLength = 0;

  view: DataView = new DataView(NO_BYTES.buffer);
  private next = 0;
  private end = 0;

  /** Positions the reader before the first record of the range. */
  open(buffer: Uint8Array, offset = 0, length = buffer.length - offset): void {
    if (buffer !== this.buffer) this.view = viewFor(buffer);
    this.buffer = buffer;
    this.next = offset;
    this.end = offset + length;
  }

  /** Moves to the next record. Returns false at the end. Throws DecodeError. */
  advance(): boolean {
    const at = this.next;
    if (at === this.end) return false;
    if (at + OLDEST_HEADER_BYTES > this.end) throw new DecodeError('event is truncated');
    const length = this.view.getUint32(at, true);
    const format = this.buffer[at + 4];
    const headerBytes = this.bytesBeforeBody(format, at);
    if (length < headerBytes || at + length > this.end) throw new DecodeError('event length is wrong');
    this.format = format;
    this.kind = this.buffer[at + 5];
    this.detail = this.buffer[at + 6];
    this.group = this.buffer[at + 7] & GROUP_BITS[format];
    this.storeId = this.view.getUint16(at + 8, true);
    this.partition = this.view.getUint16(at + 10, true);
    const high = this.view.getUint32(at + 16, true);
    if (high > 0x1fffff) throw new DecodeError('event sequence exceeds 53 bits');
    this.sequence = high * 0x100000000 + this.view.getUint32(at + 12, true);
    this.epoch = format === OLDEST_FORMAT_VERSION ? 0 : this.view.getUint32(at + 20, true);
    this.recordOffset = at;
    this.recordLength = length;
    this.bodyOffset = at + headerBytes;
    this.bodyLength = length - headerBytes;
    this.next = at + length;
    return true;
  }

  private bytesBeforeBody(format: number, at: number): number {
    if (format >= UNFLAGGED_FORMAT_VERSION && format < SIGNED_FORMAT_VERSION) return EVENT_HEADER_BYTES;
    if (format === SIGNED_FORMAT_VERSION)
      return EVENT_HEADER_BYTES + signatureLength(this.buffer, at + EVENT_HEADER_BYTES, this.end);
    if (format === OLDEST_FORMAT_VERSION) return OLDEST_HEADER_BYTES;
    throw new UnsupportedVersionError('an event record', format, EVENT_FORMAT_VERSION, OLDEST_FORMAT_VERSION);
  }
}

/** Whether a signature follows the record's header. */
export function isSigned({ format }: EventRecord): boolean {
  return format === SIGNED_FORMAT_VERSION;
}

export function isRelocationRecord(record: EventRecord): boolean {
  return isSigned(record) && isByRelocation(record.buffer, record.recordOffset + EVENT_HEADER_BYTES);
}

/** Returns a view of the record's signature, if it has one. */
export function signatureOf(record: EventRecord): Uint8Array | undefined {
  const { buffer, recordOffset, bodyOffset } = record;
  return isSigned(record) ? buffer.subarray(recordOffset + EVENT_HEADER_BYTES, bodyOffset) : undefined;
}

/**
 * Returns the epoch of the latest raise of a replication factor that the writer of a snapshotBegun record knew, or 0.
 * The record discards the stores that were in its group in that epoch.
 */
export function readRaisedEpoch({ buffer, bodyOffset, bodyLength }: EventRecord): number {
  if (bodyLength === 0) return 0;
  if (bodyLength !== 4) throw new DecodeError('body of a snapshotBegun record');
  return new ByteReader(buffer, bodyOffset).u32();
}

/** Whether the writer of a snapshotEnded record left out some stores of the group, so that it remains incomplete. */
export function isPartialSnapshot({ buffer, bodyOffset, bodyLength }: EventRecord): boolean {
  return bodyLength > 0 && buffer[bodyOffset] === 1;
}

/** The header and location of a reader's current record. Valid until the reader moves. */
export type EventRecord = Readonly<Omit<EventReader, 'open' | 'advance'>>;

/** The body of an entryRemoved, deletionMissed, entryExpirySet, entryCreated or entryModified record. */
export interface KeyedBody {
  database: number;
  /** The entry's expiry, creation or modification time; 0 for a removal. */
  timeMs: number;
  keyOffset: number;
  keyLength: number;
}

/** Parses the record's body into `into`. Throws DecodeError. */
export function readKeyedBody(reader: EventRecord, into: KeyedBody): void {
  const hasTime = reader.kind !== EVENT_KINDS.entryRemoved && reader.kind !== EVENT_KINDS.deletionMissed;
  const headBytes = hasTime ? 9 : 1;
  if (reader.bodyLength < headBytes) throw new DecodeError('event body is truncated');
  const { buffer, bodyOffset } = reader;
  into.database = buffer[bodyOffset];
  if (into.database >= MAX_DATABASES) throw new DecodeError(`event names a database above ${MAX_DATABASES - 1}`);
  into.timeMs = hasTime ? readU53(buffer, bodyOffset + 1) : 0;
  into.keyOffset = bodyOffset + headBytes;
  into.keyLength = reader.bodyLength - headBytes;
}

/** Returns the position of the record that precedes an epochStarted record. Throws DecodeError. */
export function readEpochStarted(reader: EventRecord): { readonly epoch: number; readonly sequence: number } {
  if (reader.bodyLength !== 12) throw new DecodeError('event body is of the wrong length');
  const { buffer, bodyOffset } = reader;
  const epoch = new DataView(buffer.buffer, buffer.byteOffset + bodyOffset, 4).getUint32(0, true);
  return { epoch, sequence: readU53(buffer, bodyOffset + 4) };
}

export function readU53(buffer: Uint8Array, at: number): number {
  let value = 0;
  for (let i = 7; i >= 0; i--) value = value * 256 + buffer[at + i];
  if (value > Number.MAX_SAFE_INTEGER) throw new DecodeError('time exceeds 53 bits');
  return value;
}

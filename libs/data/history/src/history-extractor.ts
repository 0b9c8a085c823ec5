/** Turns event records into key versions for the stores that keep a history. */
import { encodeEntryBody, type EntryHeader, isCollectionRoot, VALUE_TYPE, type ValueType } from '#libs/data/engine';
import {
  AUTHOR_ID_BYTES,
  type EntryBodyReader,
  EVENT_HEADER_BYTES,
  EventDecoder,
  EventReader,
  type EventRecord,
  type EventVisitor,
  type KeyedBody,
  type KeyedBodyReader,
  readRaisedEpoch,
  readSignature,
  removalCauseOf,
  isSigned,
  SIGNATURE_FLAGS,
  SIGNATURE_FLAGS_AT,
  signatureLength,
} from '#libs/data/events';
import { ByteWriter, NO_BYTES } from '#libs/foundation/kernel';
import { AUTHORS_DATABASE } from './history-keys.js';
import { type Cleared, NO_DATABASE } from './key-history.js';
import { copySignature, type NewVersion, type VersionCause } from './key-version.js';
import type { LinkKind } from './version-link.js';

/** Receives what a {@link HistoryExtractor} finds. */
export interface HistoryVisitor {
  /** Whether the store keeps a history. */
  keeps(storeId: number): boolean;
  /** The extractor reuses the object. */
  onVersion(version: NewVersion): void;
  /** One database of the shard, or all of them, was cleared. */
  onCleared(storeId: number, partition: number, cleared: Cleared): void;
  /**
   * The node discarded its data of the partition, and later records do not continue that history. Applies to the stores with this
   * replication factor, or to all stores if `factor` is 0. The factors are those of the epoch `raisedEpoch`.
   */
  onEnded(partition: number, factor: number, raisedEpoch?: number): void;
}

/** Reads batches of the log and reports their versions to a {@link HistoryVisitor}. */
export class HistoryExtractor {
  private readonly reader = new EventReader();
  private readonly decoder: EventDecoder<void, number>;

  constructor(visitor: HistoryVisitor) {
    this.decoder = new EventDecoder(new VersionBuilder(visitor));
  }

  /** Reads one batch, which was appended to the log at `wallMs`. Throws DecodeError. */
  extract(records: Uint8Array, offset: number, length: number, wallMs: number): void {
    const { reader, decoder } = this;
    reader.open(records, offset, length);
    while (reader.advance()) decoder.decode(reader, wallMs);
  }
}

type KeyLocation = Pick<KeyedBody, 'database' | 'keyOffset' | 'keyLength'>;

/** A transaction logs its changes a while after they were signed, so a definition is kept this much longer than its period. */
const DEFINITION_SLACK_MS = 60_000;

/** Defines what each event kind means for a history. The context is the time of the batch. */
class VersionBuilder implements EventVisitor<void, number> {
  private readonly scratch = new ByteWriter();
  private readonly version: { -readonly [Field in keyof NewVersion]: NewVersion[Field] } = {
    storeId: 0,
    partition: 0,
    database: 0,
    ms: 0,
    sequence: 0,
    epoch: 0,
    cause: 'set',
    keyBuffer: NO_BYTES,
    keyOffset: 0,
    keyLength: 0,
    payload: NO_BYTES,
    payloadOffset: 0,
    payloadLength: 0,
    signatureOffset: 0,
    signatureLength: 0,
  };

  constructor(private readonly history: HistoryVisitor) {}

  onEntrySet(record: EventRecord, body: EntryBodyReader, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    const entry = body.readEntry();
    this.locate(record, entry, wallMs);
    if (isCollectionRoot(record.buffer, entry)) this.emitLeftOut(entry);
    else this.emit('set', record.buffer, record.bodyOffset, record.bodyLength);
  }

  onCollectionUnit(record: EventRecord, body: EntryBodyReader, wallMs: number): void {
    this.emitLink('unit', record, body, wallMs);
  }

  onElementsChanged(record: EventRecord, body: EntryBodyReader, wallMs: number): void {
    this.emitLink('elements', record, body, wallMs);
  }

  /** The removal of the source is a version of its own record. */
  onCollectionRelinked(record: EventRecord, body: EntryBodyReader, wallMs: number): void {
    this.emitLink('relinked', record, body, wallMs);
  }

  onEntryRangeSet(record: EventRecord, body: EntryBodyReader, wallMs: number): void {
    this.emitLink('range', record, body, wallMs);
  }

  onEntryRemoved(record: EventRecord, body: KeyedBodyReader, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    this.locate(record, body.readKeyed(), wallMs);
    this.emit(removalCauseOf(record.detail), NO_BYTES, 0, 0);
  }

  onEntryExpirySet(record: EventRecord, body: KeyedBodyReader, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    const keyed = body.readKeyed();
    const { scratch } = this;
    this.locate(record, keyed, wallMs);
    scratch.reset();
    scratch.u53(keyed.timeMs);
    this.emit('expire', scratch.buffer, 0, scratch.length);
  }

  onShardCleared(record: EventRecord, database: number, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    const { version } = this;
    this.locate(record, { database, keyOffset: 0, keyLength: 0 }, wallMs);
    const signature = version.signatureLength === 0 ? undefined : new Uint8Array(version.signatureLength);
    if (signature !== undefined) copySignature(record.buffer, version.signatureOffset, signature.length, signature, 0);
    version.keyBuffer = NO_BYTES;
    this.history.onCleared(record.storeId, record.partition, {
      ms: wallMs,
      sequence: record.sequence,
      database,
      signature,
    });
  }

  onFlushNoted(record: EventRecord, wallMs: number): void {
    this.onShardCleared(record, NO_DATABASE, wallMs);
  }

  onDeletionMissed(record: EventRecord, body: KeyedBodyReader, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    this.locate(record, body.readKeyed(), wallMs);
    this.emit('missed', NO_BYTES, 0, 0);
  }

  onPartitionDropped({ partition }: EventRecord): void {
    this.history.onEnded(partition, 0);
  }

  onSnapshotBegun(record: EventRecord, factor: number): void {
    this.history.onEnded(record.partition, factor, readRaisedEpoch(record));
  }

  onSnapshotEnded(): void {
    // The old history ended at snapshotBegun, and the new one starts from the entries in memory.
  }

  onEntryCreated(): void {
    // A timestamp does not change the entry.
  }

  onEntryModified(): void {
    // A timestamp does not change the entry.
  }

  onEpochStarted(): void {
    // A new epoch changes no entry, and each version stores its own epoch.
  }

  onChangeNoted(): void {
    // The previous value is already in the history, and versions store no trace id or origin.
  }

  onReplyKept(): void {
    // A kept reply changes no entry.
  }

  onTransactionAdvanced(): void {
    // The changes of a transaction are ordinary events.
  }

  onUnknownKind(): void {
    // Skipped: rejecting an unknown record is the applier's job.
  }

  /** Snapshot records (group 0) are left out: a shard's new history starts from the entries in memory, which include them. */
  private isRecorded({ group, storeId }: EventRecord): boolean {
    return group > 0 && this.history.keeps(storeId);
  }

  private emitLink(kind: LinkKind, record: EventRecord, body: EntryBodyReader, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    this.locate(record, body.readEntry(), wallMs);
    this.emit(kind, record.buffer, record.bodyOffset, record.bodyLength);
  }

  private emitLeftOut({ type, expiresAtMs }: Pick<EntryHeader, 'type' | 'expiresAtMs'>): void {
    const { scratch } = this;
    scratch.reset();
    encodeEntryBody(scratch, 0, type as ValueType, expiresAtMs, NO_BYTES, 0, 0, NO_BYTES, 0, 0);
    this.emit('left-out', scratch.buffer, 0, scratch.length);
  }

  private locate(record: EventRecord, key: KeyLocation, wallMs: number): void {
    const { version } = this;
    version.storeId = record.storeId;
    version.partition = record.partition;
    version.ms = wallMs;
    version.sequence = record.sequence;
    version.epoch = record.epoch;
    const { buffer, bodyOffset } = record;
    const at = record.recordOffset + EVENT_HEADER_BYTES;
    if (isSigned(record) && buffer[at + SIGNATURE_FLAGS_AT] & SIGNATURE_FLAGS.definition)
      this.emitDefinition(record, at);
    version.database = key.database;
    version.keyBuffer = buffer;
    version.keyOffset = key.keyOffset;
    version.keyLength = key.keyLength;
    version.signatureOffset = at;
    version.signatureLength = isSigned(record) ? signatureLength(buffer, at, bodyOffset, false) : 0;
  }

  /** An author's details are a string under its id, which expires when no version can refer to it any more. */
  private emitDefinition({ buffer, bodyOffset }: EventRecord, at: number): void {
    const { version, scratch } = this;
    const { validMs, details } = readSignature(buffer.subarray(at, bodyOffset)).definition!;
    const expiresAtMs = version.ms + validMs + DEFINITION_SLACK_MS;
    version.database = AUTHORS_DATABASE;
    version.keyBuffer = buffer;
    version.keyOffset = at;
    version.keyLength = AUTHOR_ID_BYTES;
    version.signatureLength = 0;
    scratch.reset();
    encodeEntryBody(scratch, 0, VALUE_TYPE.STRING, expiresAtMs, NO_BYTES, 0, 0, details, 0, details.length);
    this.emit('set', scratch.buffer, 0, scratch.length);
  }

  private emit(cause: VersionCause, payload: Uint8Array, offset: number, length: number): void {
    const { version } = this;
    version.cause = cause;
    version.payload = payload;
    version.payloadOffset = offset;
    version.payloadLength = length;
    this.history.onVersion(version);
    version.payload = version.keyBuffer = NO_BYTES;
  }
}

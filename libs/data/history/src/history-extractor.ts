/** Turns event records into key versions for the stores that keep a history. */
import { isCollectionRoot } from '#libs/data/engine';
import {
  type EntryBodyReader,
  EventDecoder,
  EventReader,
  type EventRecord,
  type EventVisitor,
  FIRST_UNIT,
  type KeyedBody,
  type KeyedBodyReader,
  readRaisedEpoch,
  removalCauseOf,
} from '#libs/data/events';
import { entryPrefix, versionKey } from './history-keys.js';
import type { Cleared } from './key-history.js';
import { encodeExpiry, encodeLeftOut, encodeVersion, type VersionCause } from './key-version.js';
import type { Moment } from './moment.js';
import type { LinkKind } from './version-link.js';

/** Receives what a {@link HistoryExtractor} finds. */
export interface HistoryVisitor {
  /** Whether all nodes can read the versions of large values. Otherwise those are recorded without contents. */
  readonly keepsLargeValues: boolean;
  /** Whether the store keeps a history. */
  keeps(storeId: number): boolean;
  /** Receives a new version as the key and value to write to the ordered store. */
  onVersion(storeId: number, partition: number, moment: Moment, key: Uint8Array, value: Uint8Array): void;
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

/** Defines what each event kind means for a history. The context is the time of the batch. */
class VersionBuilder implements EventVisitor<void, number> {
  constructor(private readonly history: HistoryVisitor) {}

  onEntrySet(record: EventRecord, body: EntryBodyReader, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    const { buffer, bodyOffset, bodyLength, epoch } = record;
    const entry = body.readEntry();
    const version = isCollectionRoot(buffer, entry)
      ? encodeLeftOut(epoch, entry)
      : encodeVersion('set', epoch, buffer, bodyOffset, bodyLength);
    this.emit(record, entry, wallMs, version);
  }

  onCollectionUnit(record: EventRecord, body: EntryBodyReader, wallMs: number): void {
    if (this.history.keepsLargeValues || record.detail === FIRST_UNIT) this.emitLink('unit', record, body, wallMs);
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
    this.emit(record, body.readKeyed(), wallMs, versionWithoutValue(removalCauseOf(record.detail), record));
  }

  onEntryExpirySet(record: EventRecord, body: KeyedBodyReader, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    const keyed = body.readKeyed();
    this.emit(record, keyed, wallMs, encodeExpiry(record.epoch, keyed.timeMs));
  }

  onShardCleared(record: EventRecord, database: number, wallMs: number): void {
    if (!this.isRecorded(record)) return;
    this.history.onCleared(record.storeId, record.partition, { ms: wallMs, sequence: record.sequence, database });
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
    const { buffer, bodyOffset, bodyLength, epoch } = record;
    const entry = body.readEntry();
    const version = this.history.keepsLargeValues
      ? encodeVersion(kind, epoch, buffer, bodyOffset, bodyLength)
      : encodeLeftOut(epoch, entry);
    this.emit(record, entry, wallMs, version);
  }

  private emit(record: EventRecord, key: KeyLocation, wallMs: number, version: Uint8Array): void {
    const { storeId, partition, buffer, sequence } = record;
    const moment = { ms: wallMs, sequence };
    const prefix = entryPrefix(storeId, partition, key.database, buffer, key.keyOffset, key.keyLength);
    this.history.onVersion(storeId, partition, moment, versionKey(prefix, moment), version);
  }
}

function versionWithoutValue(cause: VersionCause, { epoch, buffer }: EventRecord): Uint8Array {
  return encodeVersion(cause, epoch, buffer, 0, 0);
}

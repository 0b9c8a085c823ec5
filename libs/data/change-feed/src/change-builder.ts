import {
  type EntryBodyReader,
  type EventRecord,
  type EventVisitor,
  FIRST_UNIT,
  isInTransaction,
  isLastChange,
  type KeyedBody,
  type KeyedBodyReader,
  type NoteBodyReader,
  removalCauseOf,
} from '#libs/data/events';
import { CHANGE_CAUSES, CHANGE_FLAGS, ChangeFields } from './change-record.js';

/**
 * Defines what each event kind means for the change feed. Each method fills in {@link fields} and returns whether the record is a
 * change that the feed publishes. This class serves feeds of keys, and its subclasses add the contents.
 */
export class ChangeBuilder implements EventVisitor<boolean, void> {
  readonly fields = new ChangeFields();

  /** Resets {@link fields} for the record, which gets the given id. Call it before decoding the record. */
  begin(record: EventRecord, idMs: number, idSequence: number): void {
    const { fields } = this;
    fields.buffer = record.buffer;
    fields.flags = isInTransaction(record) ? CHANGE_FLAGS.transaction : 0;
    if (isLastChange(record)) fields.flags |= CHANGE_FLAGS.lastInTransaction;
    fields.storeId = record.storeId;
    fields.partition = record.partition;
    fields.epoch = record.epoch;
    fields.sequence = record.sequence;
    fields.idMs = idMs;
    fields.idSequence = idSequence;
    fields.valueLength = 0;
    fields.oldLength = 0;
    fields.form = 0;
    fields.expiresAtMs = 0;
  }

  onEntrySet(_record: EventRecord, body: EntryBodyReader): boolean {
    const { fields } = this;
    const entry = body.readEntry();
    fields.cause = CHANGE_CAUSES.set;
    fields.database = entry.database;
    fields.expiresAtMs = entry.expiresAtMs;
    fields.keyOffset = entry.keyOffset;
    fields.keyLength = entry.keyLength;
    return true;
  }

  onElementsChanged(record: EventRecord, body: EntryBodyReader): boolean {
    return this.onEntrySet(record, body);
  }

  /** The removal of the source is reported by its own record. */
  onCollectionRelinked(record: EventRecord, body: EntryBodyReader): boolean {
    return this.onEntrySet(record, body);
  }

  onEntryRangeSet(record: EventRecord, body: EntryBodyReader): boolean {
    return this.onEntrySet(record, body);
  }

  onEntryRemoved({ detail }: EventRecord, body: KeyedBodyReader): boolean {
    this.setKeyed(CHANGE_CAUSES[removalCauseOf(detail)], body.readKeyed());
    return true;
  }

  onEntryExpirySet(_record: EventRecord, body: KeyedBodyReader): boolean {
    this.setKeyed(CHANGE_CAUSES.expire, body.readKeyed());
    return true;
  }

  onShardCleared(_record: EventRecord, database: number): boolean {
    const { fields } = this;
    fields.cause = CHANGE_CAUSES.cleared;
    fields.database = database;
    fields.keyLength = 0;
    return true;
  }

  /** The changes of a transaction are ordinary events. */
  onTransactionAdvanced(): boolean {
    return false;
  }

  /** A kept reply is not a change. */
  onReplyKept(): boolean {
    return false;
  }

  /** Adds the trace id to the change in {@link fields}. The note is not a change itself. */
  onChangeNoted(_record: EventRecord, body: NoteBodyReader): boolean {
    this.addTrace(body);
    return false;
  }

  /** COPY, RENAME and repair write a large collection in units. It is reported once, at the first of them. */
  onCollectionUnit(record: EventRecord, body: EntryBodyReader): boolean {
    return record.detail === FIRST_UNIT && this.onEntrySet(record, body);
  }

  /** A snapshot's timestamp does not change the entry. */
  onEntryCreated(): boolean {
    return false;
  }

  /** The key was absent already. */
  onDeletionMissed(): boolean {
    return false;
  }

  /** Each removal has its own record. */
  onFlushNoted(): boolean {
    return false;
  }

  /** A snapshot's timestamp does not change the entry. */
  onEntryModified(): boolean {
    return false;
  }

  /** A new epoch changes no entry. */
  onEpochStarted(): boolean {
    return false;
  }

  /** Only this node drops the partition; its entries still exist in the cluster. */
  onPartitionDropped(): boolean {
    return false;
  }

  /** A snapshot transfers changes that have already been published. */
  onSnapshotBegun(): boolean {
    return false;
  }

  /** A snapshot transfers changes that have already been published. */
  onSnapshotEnded(): boolean {
    return false;
  }

  /** Unknown kinds are skipped; rejecting them is the applier's job. */
  onUnknownKind(): boolean {
    return false;
  }

  protected addTrace(body: NoteBodyReader): void {
    const { hasTrace, traceOffset } = body.readNote();
    if (hasTrace) this.fields.flags |= CHANGE_FLAGS.trace;
    this.fields.traceOffset = traceOffset;
  }

  private setKeyed(cause: number, { database, timeMs, keyOffset, keyLength }: KeyedBody): void {
    const { fields } = this;
    fields.cause = cause;
    fields.database = database;
    fields.expiresAtMs = timeMs;
    fields.keyOffset = keyOffset;
    fields.keyLength = keyLength;
  }
}

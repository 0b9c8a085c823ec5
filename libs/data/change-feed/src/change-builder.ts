import { VALUE_TYPE } from '#libs/data/engine';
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
import { MAX_CHANGE_VALUE_BYTES } from './bounds.js';
import { CHANGE_CAUSES, CHANGE_FLAGS, ChangeFields } from './change-record.js';

/**
 * Defines what each event kind means for the change feed. Each method fills in {@link fields} and returns whether the record is a
 * change that the feed publishes. The context says whether the store's feed includes values.
 */
export class ChangeBuilder implements EventVisitor<boolean, boolean> {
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

  onEntrySet(_record: EventRecord, body: EntryBodyReader, hasValues: boolean): boolean {
    const { fields } = this;
    const entry = body.readEntry();
    fields.cause = CHANGE_CAUSES.set;
    fields.database = entry.database;
    fields.expiresAtMs = entry.expiresAtMs;
    fields.keyOffset = entry.keyOffset;
    fields.keyLength = entry.keyLength;
    if (!hasValues) return true;
    if (entry.type !== VALUE_TYPE.STRING || entry.valueLength > MAX_CHANGE_VALUE_BYTES) {
      fields.flags |= CHANGE_FLAGS.leftOut;
    } else {
      fields.flags |= CHANGE_FLAGS.value;
      fields.valueOffset = entry.valueOffset;
      fields.valueLength = entry.valueLength;
    }
    return true;
  }

  /** A change of a collection's elements is reported like a write of a packed collection: without the value. */
  onElementsChanged(record: EventRecord, body: EntryBodyReader, hasValues: boolean): boolean {
    return this.onEntrySet(record, body, hasValues);
  }

  /** The removal of the source is reported by its own record. */
  onCollectionRelinked(record: EventRecord, body: EntryBodyReader, hasValues: boolean): boolean {
    return this.onEntrySet(record, body, hasValues);
  }

  /** The record lacks the whole value. In a feed with values, only strings that are too long for it get such records. */
  onEntryRangeSet(record: EventRecord, body: EntryBodyReader, hasValues: boolean): boolean {
    if (hasValues) this.fields.flags |= CHANGE_FLAGS.leftOut;
    return this.onEntrySet(record, body, false);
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

  /** Adds the trace id and the previous value to the change in {@link fields}. The note is not a change itself. */
  onChangeNoted(_record: EventRecord, body: NoteBodyReader, hasValues: boolean): boolean {
    const { fields } = this;
    const note = body.readNote();
    if (note.hasTrace) {
      fields.flags |= CHANGE_FLAGS.trace;
      fields.traceOffset = note.traceOffset;
    }
    if (!hasValues) return false;
    if (note.isLeftOut || note.valueLength > MAX_CHANGE_VALUE_BYTES) {
      fields.flags |= CHANGE_FLAGS.leftOut;
    } else if (note.hasValue) {
      fields.flags |= CHANGE_FLAGS.oldValue;
      fields.oldOffset = note.valueOffset;
      fields.oldLength = note.valueLength;
    }
    return false;
  }

  /** COPY, RENAME and repair write a large collection in units. It is reported once, at the first of them. */
  onCollectionUnit(record: EventRecord, body: EntryBodyReader, hasValues: boolean): boolean {
    return record.detail === FIRST_UNIT && this.onEntrySet(record, body, hasValues);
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

  private setKeyed(cause: number, { database, timeMs, keyOffset, keyLength }: KeyedBody): void {
    const { fields } = this;
    fields.cause = cause;
    fields.database = database;
    fields.expiresAtMs = timeMs;
    fields.keyOffset = keyOffset;
    fields.keyLength = keyLength;
  }
}

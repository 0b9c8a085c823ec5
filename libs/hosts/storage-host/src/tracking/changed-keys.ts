/** Finds the changes in an event batch that make a cached reply stale. */
import type { EntryHeader } from '#libs/data/engine';
import {
  type EntryBodyReader,
  type EventBatch,
  EventDecoder,
  EventReader,
  type EventRecord,
  type EventVisitor,
  FIRST_UNIT,
  isStagingKey,
  KeyChangeVisitor,
  type KeyedBodyReader,
  removalCauseOf,
} from '#libs/data/events';
import { latin1Text } from '#libs/foundation/kernel';

export interface ChangeListener {
  /** Called for every record in order, with the offset of its body in the batch. */
  beforeRecord(offset: number): void;
  /** Whether the changes in this partition are wanted. */
  wants(partition: number): boolean;
  /** `isRequested` is false for expiry and eviction, which no client has asked for. */
  onKeyChanged(storeId: number, key: string, isRequested: boolean): void;
  onFlushed(storeId: number): void;
}

export class ChangedKeys extends KeyChangeVisitor implements EventVisitor<void, undefined> {
  private readonly reader = new EventReader();
  private readonly decoder = new EventDecoder<void, undefined>(this);

  constructor(private readonly listener: ChangeListener) {
    super();
  }

  /** Reports the changes from offset `from` to the end of the batch. */
  read(events: EventBatch, from: number): void {
    const { reader, decoder, listener } = this;
    reader.open(events.writer.buffer, from, events.length - from);
    while (reader.advance()) {
      listener.beforeRecord(reader.bodyOffset);
      if (listener.wants(reader.partition)) decoder.decode(reader, undefined);
    }
  }

  onEntrySet(record: EventRecord, body: EntryBodyReader): void {
    this.report(record, body.readEntry(), true);
  }

  onEntryRangeSet(record: EventRecord, body: EntryBodyReader): void {
    this.onEntrySet(record, body);
  }

  onElementsChanged(record: EventRecord, body: EntryBodyReader): void {
    this.onEntrySet(record, body);
  }

  onCollectionRelinked(record: EventRecord, body: EntryBodyReader): void {
    this.onEntrySet(record, body);
  }

  onCollectionUnit(record: EventRecord, body: EntryBodyReader): void {
    if (record.detail === FIRST_UNIT) this.onEntrySet(record, body);
  }

  onEntryRemoved(record: EventRecord, body: KeyedBodyReader): void {
    this.report(record, body.readKeyed(), removalCauseOf(record.detail) === 'deleted');
  }

  onEntryExpirySet(record: EventRecord, body: KeyedBodyReader): void {
    this.report(record, body.readKeyed(), true);
  }

  onShardCleared(record: EventRecord): void {
    this.listener.onFlushed(record.storeId);
  }

  onChangeNoted(): void {
    // A note changes no entry.
  }

  private report(
    record: EventRecord,
    key: Pick<EntryHeader, 'database' | 'keyOffset' | 'keyLength'>,
    isRequested: boolean,
  ): void {
    if (isStagingKey(record.buffer, key)) return;
    this.listener.onKeyChanged(record.storeId, latin1Text(record.buffer, key.keyOffset, key.keyLength), isRequested);
  }
}

/** Loads the entries and kept replies of a primary's next records together, as `LookAhead` does for calls. It changes no result. */
import { EntryHeader, parseEntryBody, PrefetchBatch, PREFETCH_KEYS } from '#libs/data/engine';
import {
  EVENT_KINDS,
  EventReader,
  type EventRecord,
  KEPT_REPLY_HEAD_BYTES,
  KEPT_REPLY_SLOT_AT,
} from '#libs/data/events';
import { DecodeError } from '#libs/foundation/kernel';
import type { StoreShards } from '../stores/store-shards.js';

/** Fewer bytes hold too few keys to load together. */
const MIN_BYTES = 512;
const MAX_KEY_BYTES = 128;

export class RecordLookAhead {
  private readonly reader = new EventReader();
  private readonly header = new EntryHeader();
  private readonly batch = new PrefetchBatch();
  /** The offset of each key's record. */
  private readonly offsets = new Int32Array(PREFETCH_KEYS);
  private taken = 0;
  private windowEnd = 0;
  private end = 0;

  /** Starts on records that end at this offset. */
  begin(end: number): void {
    this.end = end;
    this.windowEnd = 0;
  }

  /** Call this before a record is applied. */
  prepare(store: StoreShards, record: EventRecord): void {
    if (record.kind !== EVENT_KINDS.entrySet) return;
    if (record.recordOffset >= this.windowEnd) this.readWindow(store, record);
    if (this.taken < this.batch.count && this.offsets[this.taken] === record.recordOffset)
      store.engine.expectPrefetched(this.taken, ++this.taken);
  }

  private readWindow({ engine, keptReplies }: StoreShards, { buffer, view, recordOffset, storeId }: EventRecord): void {
    const { reader, header, batch, end } = this;
    batch.clear();
    this.taken = 0;
    if (end - recordOffset < MIN_BYTES) return;
    reader.open(buffer, recordOffset, end - recordOffset);
    try {
      while (!batch.isFull && reader.advance() && reader.storeId === storeId) {
        this.windowEnd = reader.recordOffset + reader.recordLength;
        const { kind, partition, bodyOffset: at } = reader;
        if (kind === EVENT_KINDS.replyKept && reader.bodyLength >= KEPT_REPLY_HEAD_BYTES)
          keptReplies.expect(partition, view.getInt32(at, true), view.getInt32(at + KEPT_REPLY_SLOT_AT, true));
        if (kind !== EVENT_KINDS.entrySet) continue;
        parseEntryBody(buffer, at, reader.bodyLength, header);
        if (header.keyLength > MAX_KEY_BYTES) continue;
        this.offsets[batch.count] = reader.recordOffset;
        batch.add(partition, header.database, header.keyOffset, header.keyLength);
      }
    } catch (error) {
      // A malformed record is reported when its turn comes.
      if (!(error instanceof DecodeError)) throw error;
    }
    keptReplies.prefetch();
    engine.prefetch(batch, buffer);
  }
}

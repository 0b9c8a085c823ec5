/**
 * A checkpoint has compressed values as they are, so that a full node starts without compressing them again. Each
 * dictionary precedes the first record that needs it.
 */
import { type Dictionary, EntryHeader, type EntryView, parseEntryBody } from '#libs/data/engine';
import { COMPRESSED_RECORD_KIND, DICTIONARY_RECORD_KIND, type EventBatch, type EventRecord } from '#libs/data/events';
import { DecodeError } from '#libs/foundation/kernel';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';

/** Serves one checkpoint. */
export class CompressedRecordWriter {
  private readonly written = new WeakSet<Dictionary>();

  constructor(private readonly records: EventBatch) {}

  write(storeId: number, partition: number, stored: EntryView, dictionary: Dictionary): void {
    const { records, written } = this;
    if (!written.has(dictionary)) {
      written.add(dictionary);
      records.begin(DICTIONARY_RECORD_KIND, 0, storeId, partition, dictionary.number);
      records.writer.bytes(dictionary.bytes);
      records.end();
    }
    records.begin(COMPRESSED_RECORD_KIND, 0, storeId, partition, stored.version);
    records.writer.bytes(stored.buffer, stored.bodyOffset, stored.bodyLength);
    records.end();
  }
}

export class CompressedRecordReader {
  /** By store and number. A number may be given to another dictionary during a checkpoint. */
  private readonly dictionaries = new Map<number, Dictionary | undefined>();
  private readonly header = new EntryHeader();

  constructor(private readonly pressured: PressuredWrite) {}

  addDictionary({ engine }: StoreShards, record: EventRecord): void {
    this.dictionaries.set(keyOf(record, record.sequence), engine.compression?.load(new Uint8Array(bodyOf(record))));
  }

  /** Returns false if the entry does not fit. Throws DecodeError. */
  apply(store: StoreShards, record: EventRecord, nowMs: number): boolean {
    const { partition, sequence, buffer, bodyOffset, bodyLength } = record;
    parseEntryBody(buffer, bodyOffset, bodyLength, this.header, true);
    const dictionary = this.dictionaries.get(keyOf(record, this.header.dictionary));
    if (dictionary === undefined) throw new DecodeError('compressed entry without its dictionary');
    const set = (): boolean => store.entries.setCompressed(partition, sequence, bodyOf(record), dictionary, nowMs);
    return (store.hasCapacityFor(bodyLength) && set()) || this.pressured.applyDecided(store, bodyLength, nowMs, set);
  }
}

function keyOf({ storeId }: EventRecord, number: number): number {
  return (storeId << 8) | number;
}

function bodyOf({ buffer, bodyOffset, bodyLength }: EventRecord): Uint8Array {
  return buffer.subarray(bodyOffset, bodyOffset + bodyLength);
}

/**
 * Applies the records of a draft on the primary, as new events: before a further step, and at the commit. The keys have
 * been locked since the records were made, so only their sequences, epochs and stamps have to change.
 *
 * Also copies entries between partitions, for commands whose keys are in several.
 */
import {
  ABSENT,
  type EntryRef,
  EntryHeader,
  EntryView,
  isCollectionRoot,
  parseEntryBody,
  VALUE_TYPE,
} from '#libs/data/engine';
import {
  type DatabaseKey,
  EVENT_KINDS,
  EventBatch,
  EventReader,
  type EventRecord,
  endTransactionIn,
  isLastChange,
  keyOfRecord,
  readRangeChange,
  replaceFollowedStamp,
  roleOfKind,
} from '#libs/data/events';
import { DecodeError, latin1Bytes } from '#libs/foundation/kernel';
import { EventApplier } from '../keyspace/event-applier.js';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { KeyChanges } from '../stores/draft-changes.js';
import type { Draft } from '../stores/shard-transactions.js';
import type { StoreShards } from '../stores/store-shards.js';
import { RollbackJournal } from '../stores/rollback-journal.js';
import { UnitRecords } from '../types/unit-records.js';
import { type Interruption, withError, withStatus } from './interruption.js';

/** A key gets a new snapshot once a step has to apply more than this for it. */
const SNAPSHOT_AFTER = { records: 8, bytes: 16 * 1024 } as const;

export class DraftApplier {
  private readonly applier: EventApplier;
  private readonly draft = new EventReader();
  private readonly added = new EventReader();
  private readonly header = new EntryHeader();
  private readonly entry = new EntryView();
  private readonly exported = new EventBatch();

  constructor(
    private readonly events: EventBatch,
    pressured: PressuredWrite,
  ) {
    this.applier = new EventApplier(pressured);
  }

  /**
   * Must run in a workspace. Returns false if a record was skipped, because its partition is full or its collection has
   * been replaced in spite of the lock.
   */
  apply(store: StoreShards, records: Uint8Array, nowMs: number): boolean {
    const { draft } = this;
    let isWhole = true;
    let isApplied = true;
    for (draft.open(records); draft.advance(); isWhole &&= isApplied) {
      if (isApplied || roleOfKind(draft.kind) !== 'note') isApplied = this.applyAsEvent(store, draft, nowMs);
    }
    return isWhole;
  }

  /** Why the last record that was skipped could not be applied. Another attempt would not cure a full partition. */
  get failure(): Interruption {
    return this.applier.hasMetMismatch ? withStatus('lost') : withError('PARTITION_FULL');
  }

  /** Like {@link apply}, for the changes of some keys. If it returns false or throws, the draft must be discarded. */
  applyTo(store: StoreShards, draft: Draft, keys: readonly Uint8Array[] | 'all'): boolean {
    for (const changes of draft.changes.of(keys)) if (!this.applyToKey(store, draft, changes)) return false;
    return true;
  }

  /** Returns an entry as records, valid until the next call, or undefined if they exceed `maxBytes`. */
  export(store: StoreShards, partition: number, ref: EntryRef, maxBytes: number): Uint8Array | undefined {
    const { exported, entry } = this;
    const { engine, definition } = store;
    engine.read(ref, entry);
    const { database, version, buffer, keyOffset, keyLength } = entry;
    if (entry.bodyLength > maxBytes) return undefined;
    exported.reset();
    if (isCollectionRoot(buffer, entry)) {
      const collection = engine.collectionEntry();
      collection.bind(partition, database, buffer, keyOffset, keyLength);
      if (engine.collections.isLongerThan(collection, maxBytes)) return undefined;
      const units = new UnitRecords(store, partition, collection);
      while (units.hasMore && exported.length <= maxBytes) units.writeNext(exported, version, collection);
      if (exported.length > maxBytes) return undefined;
    } else {
      exported.begin(EVENT_KINDS.entrySet, 0, definition.id, partition, version);
      exported.writer.bytes(buffer, entry.bodyOffset, entry.bodyLength);
      exported.end();
    }
    const createdAtMs = engine.times.createdAtMs(partition, ref);
    const { entryCreated } = EVENT_KINDS;
    if (createdAtMs !== 0) {
      exported.entryTime(
        entryCreated,
        definition.id,
        partition,
        0,
        database,
        createdAtMs,
        buffer,
        keyOffset,
        keyLength,
      );
    }
    return exported.writer.buffer.subarray(0, exported.length);
  }

  /**
   * Stores an exported entry in a partition, without events. The workspace must be undone afterwards. Returns false if
   * the partition is full. Throws DecodeError.
   */
  import(store: StoreShards, partition: number, records: Uint8Array, nowMs: number): boolean {
    const { draft } = this;
    // The engine may take over the memory of a large value, and the operation may have to run again.
    for (draft.open(records.slice()); draft.advance();) {
      draft.partition = partition;
      if (!save(store, draft)) throw new DecodeError('an import has a record without a key');
      if (!this.applier.apply(store, draft, nowMs)) return false;
    }
    return true;
  }

  /** Removes an entry in the way in which {@link import} stores one. */
  hide(store: StoreShards, partition: number, { database, key }: DatabaseKey, nowMs: number): void {
    if (store.find(partition, database, key) === ABSENT) return;
    const { exported } = this;
    exported.reset();
    exported.entryRemoved(store.definition.id, partition, 0, 'deleted', database, key, 0, key.length);
    this.import(store, partition, exported.writer.buffer.subarray(0, exported.length), nowMs);
  }

  private applyToKey(
    store: StoreShards,
    { partition, nowMs, changes: { records } }: Draft,
    changes: KeyChanges,
  ): boolean {
    const { snapshot, ranges, databases } = changes;
    if (snapshot !== undefined) {
      const key = latin1Bytes(changes.key);
      for (const database of databases) store.beforeChange(partition, database, key, 0, key.length);
      snapshot.undo(store, nowMs);
    }
    let bytes = 0;
    for (let i = 0; i < ranges.length; i += 2) {
      if (!this.apply(store, records.subarray(ranges[i], ranges[i + 1]), nowMs)) return false;
      bytes += ranges[i + 1] - ranges[i];
    }
    // Restoring a snapshot uses it up.
    if (snapshot !== undefined || changes.recordCount > SNAPSHOT_AFTER.records || bytes > SNAPSHOT_AFTER.bytes) {
      const key = latin1Bytes(changes.key);
      changes.snapshot ??= new RollbackJournal();
      for (const database of databases) changes.snapshot.save(store, partition, database, key, 0, key.length);
      changes.ranges = [];
      changes.recordCount = 0;
    }
    return true;
  }

  private applyAsEvent(store: StoreShards, record: EventRecord, nowMs: number): boolean {
    const { events, added, applier } = this;
    const { kind, partition } = record;
    const { length, count } = events;
    if (!this.savePart(store, record)) save(store, record);
    events.repeat(record, store.definition.id, store.nextSequence(partition));
    added.open(events.writer.buffer, length, events.length - length);
    added.advance();
    if (isLastChange(record)) endTransactionIn(events.writer.buffer, length, events.length);
    if (kind === EVENT_KINDS.elementsChanged) this.followCurrentStamp(store, added);
    applier.hasMetMismatch = false;
    if (applier.apply(store, added, nowMs) && !applier.hasMetMismatch) return true;
    events.truncate(length, count);
    store.returnSequence(partition);
    return false;
  }

  /** Saves only the range or the expiry that the record changes. Returns false unless its key has a long string. */
  private savePart(store: StoreShards, record: EventRecord): boolean {
    const { header, entry } = this;
    const { kind, partition, buffer } = record;
    const isRange = kind === EVENT_KINDS.entryRangeSet;
    const key = isRange || kind === EVENT_KINDS.entryExpirySet ? keyOfRecord(record) : undefined;
    const ref =
      key === undefined ? ABSENT : store.engine.find(partition, key.database, buffer, key.keyOffset, key.keyLength);
    if (ref === ABSENT) return false;
    store.engine.readHead(ref, entry);
    if (entry.type !== VALUE_TYPE.STRING) return false;
    store.notifyObservers(partition, entry.database, entry.buffer, entry.keyOffset, entry.keyLength);
    if (!isRange) return store.journal?.saveExpiry(store, partition, ref) === true;
    parseEntryBody(buffer, record.bodyOffset, record.bodyLength, header);
    const { start, bytes } = readRangeChange(buffer, header);
    store.journal?.saveRange(store, partition, ref, start, bytes.length);
    return true;
  }

  private followCurrentStamp(
    { engine }: StoreShards,
    { partition, buffer, bodyOffset, bodyLength }: EventRecord,
  ): void {
    const { header, entry } = this;
    parseEntryBody(buffer, bodyOffset, bodyLength, header);
    const ref = engine.find(partition, header.database, buffer, header.keyOffset, header.keyLength);
    if (ref === ABSENT) return;
    engine.read(ref, entry);
    if (!isCollectionRoot(entry.buffer, entry)) return;
    replaceFollowedStamp(buffer, header, engine.collections.stampOf(entry.buffer, entry.valueOffset));
  }
}

/** Saves the record's entry before it changes. Returns false if the record names no key. */
function save(store: StoreShards, record: EventRecord): boolean {
  const key = keyOfRecord(record);
  if (key === undefined) return false;
  // A key may have been demoted before this node learnt of its lock.
  if (record.kind !== EVENT_KINDS.entryRemoved || store.journal?.isRecording === true)
    store.loadNow(record.partition, key.database, record.buffer, key.keyOffset, key.keyLength);
  store.beforeChange(record.partition, key.database, record.buffer, key.keyOffset, key.keyLength);
  return true;
}

/**
 * Applies elementsChanged records on a replica and during replay.
 *
 * Element operations are not idempotent, so a record applies only to the stamp that it follows. A checkpoint or snapshot
 * may already contain the record's change, or a later one; the stamps then differ and the record is skipped.
 */
import {
  ABSENT,
  checkPacked,
  type CollectionType,
  encodeEntryBody,
  type EntryHeader,
  type EntryRef,
  EntryView,
  isCollectionType,
} from '#libs/data/engine';
import { ElementChange, type EventRecord, REPLACES_KEY, stampAfter } from '#libs/data/events';
import { assert, ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';
import { editMemoryBytes } from './edit-memory.js';

export type ElementOutcome = 'applied' | 'mismatch' | 'no-memory';

export class ElementApplier {
  private readonly change = new ElementChange();
  private readonly entry = new EntryView();
  private ref: EntryRef = ABSENT;
  private readonly body = new ByteWriter();

  constructor(private readonly pressured: Pick<PressuredWrite, 'freeMemoryForDecided'>) {}

  /** Reserves memory for the whole record before it changes anything. Throws DecodeError. */
  apply(store: StoreShards, record: EventRecord, header: EntryHeader, nowMs: number): ElementOutcome {
    const { change } = this;
    const { engine } = store;
    const { buffer } = record;
    const { type } = header;
    if (header.bodyLength !== record.bodyLength) throw new DecodeError('bytes after the element change');
    if (!isCollectionType(type)) throw new DecodeError(`element change for a value of type ${type}`);
    change.read(buffer, header);
    if (change.baseLength > 0) checkPacked(type, buffer, change.baseOffset, change.baseLength);
    const { editor } = engine.collections;
    const dataType = engine.collections.dataTypeOf(type);
    editor.check(dataType, buffer, change.operationsOffset, change.operationsLength);
    if (!this.findBase(store, record, header)) {
      return store.tier === undefined ? 'mismatch' : this.applyOnDisk(store, record, header, nowMs);
    }

    const { entry } = this;
    const elementCount =
      change.follows === REPLACES_KEY
        ? 0
        : engine.collections.countOf(entry.buffer, entry.valueOffset, entry.valueLength);
    const bytes = editMemoryBytes(type, editor.storeCount, editor.storeBytes, elementCount);
    if (editor.storeCount > 0 && !store.hasCapacityFor(bytes)) {
      if (!this.pressured.freeMemoryForDecided(store, bytes, nowMs)) return 'no-memory';
      // Freeing memory can move the entry, evict it or demote it.
      if (!this.findBase(store, record, header)) return this.applyOnDisk(store, record, header, nowMs);
    }
    const { limitBytes } = engine;
    engine.setLimit(Infinity);
    try {
      return this.edit(store, record, header, nowMs) ? 'applied' : 'no-memory';
    } finally {
      engine.setLimit(limitBytes);
    }
  }

  /** Defers the change if the collection is on disk, so that other keys do not wait for its value. */
  private applyOnDisk(store: StoreShards, record: EventRecord, header: EntryHeader, nowMs: number): ElementOutcome {
    const { tier } = store;
    const { partition, buffer, bodyLength } = record;
    const ref = tier?.find(partition, header.database, buffer, header.keyOffset, header.keyLength) ?? ABSENT;
    if (tier === undefined || ref === ABSENT) return 'mismatch';
    const wanted = tier.loader.wanted(partition, ref);
    if (!wanted.stub.isLarge) return 'mismatch';
    if (!this.pressured.freeMemoryForDecided(store, wanted.stub.length + bodyLength, nowMs)) return 'no-memory';
    const current = tier.loader.current(wanted);
    if (current === ABSENT) return 'mismatch';
    const mustLoad = tier.deferred.isFull;
    if (mustLoad && tier.disk.readNow(wanted.stub) === undefined) return 'no-memory';
    const { hasFailed } = tier.loader.defer(current, record, header, stampAfter(this.change.follows, record.sequence));
    // A mismatch makes a replica request a snapshot, which replaces the unreadable value.
    return (mustLoad || hasFailed) && !tier.loader.loadNow(wanted) ? 'mismatch' : 'applied';
  }

  /** Reads the entry that the change follows. Returns false if the key does not have that collection. */
  private findBase({ engine }: StoreShards, { partition, buffer }: EventRecord, header: EntryHeader): boolean {
    const { change, entry } = this;
    if (change.follows === REPLACES_KEY) return true;
    this.ref = engine.find(partition, header.database, buffer, header.keyOffset, header.keyLength);
    if (this.ref === ABSENT) return false;
    engine.read(this.ref, entry);
    return entry.type === header.type && engine.collections.hasStamp(entry.buffer, entry.valueOffset, change.follows);
  }

  /** Returns false if the process cannot allocate memory or the partition is full. */
  private edit(store: StoreShards, record: EventRecord, header: EntryHeader, nowMs: number): boolean {
    const { change, entry } = this;
    const { collections } = store.engine;
    const { editor } = collections;
    const { buffer, sequence } = record;
    const { follows, operationsOffset, operationsLength } = change;
    const dataType = collections.dataTypeOf(header.type as CollectionType);
    if (follows === REPLACES_KEY) editor.begin(buffer, change.baseOffset, change.baseLength, false);
    else editor.begin(entry.buffer, entry.valueOffset, entry.valueLength, false);
    const isWhole = editor.apply(dataType, buffer, operationsOffset, operationsLength) === operationsLength;
    const isStamped = isWhole && editor.valueLength > 0 && (editor.isLarge || collections.setStamp(editor, 0));
    if (isStamped) editor.setStamp(stampAfter(follows, sequence));
    if (follows !== REPLACES_KEY) {
      if (isStamped && this.overwrite(store, record, header, nowMs)) return true;
      store.engine.disown(record.partition, entry);
    }
    if (isStamped && this.store(store, record, header, nowMs)) return true;

    // A collection with only part of a change must not stay.
    if (editor.isLarge) collections.release(editor.buffer, 0);
    if (follows !== REPLACES_KEY) remove(store, record, header);
    if (isWhole && editor.valueLength === 0) throw new DecodeError('element change leaves no element');
    return false;
  }

  /** Writes the new root over the old one. Returns false if the entry's expiry changes too. */
  private overwrite(
    { engine, entries }: StoreShards,
    record: EventRecord,
    header: EntryHeader,
    nowMs: number,
  ): boolean {
    const { ref, entry } = this;
    const { buffer: root, valueLength: length } = engine.collections.editor;
    const { type, expiresAtMs } = header;
    return entries.setValue(
      record.partition,
      ref,
      entry,
      record.sequence & 0xffff,
      type,
      expiresAtMs,
      root,
      0,
      length,
      nowMs,
    );
  }

  private store(store: StoreShards, record: EventRecord, header: EntryHeader, nowMs: number): boolean {
    const { body } = this;
    const { buffer: value, valueLength } = store.engine.collections.editor;
    const { database, expiresAtMs, keyOffset, keyLength } = header;
    const type = header.type as CollectionType;
    body.reset();
    encodeEntryBody(body, database, type, expiresAtMs, record.buffer, keyOffset, keyLength, value, 0, valueLength);
    return store.entries.setBuilt(record.partition, record.sequence & 0xffff, body.buffer, body.length, nowMs);
  }
}

function remove({ engine, entries }: StoreShards, { partition, buffer }: EventRecord, header: EntryHeader): void {
  const { database, keyOffset, keyLength } = header;
  const ref = engine.find(partition, database, buffer, keyOffset, keyLength);
  assert(ref !== ABSENT, 'the entry of an edited collection exists');
  entries.remove(partition, ref, database, buffer, keyOffset, keyLength);
}

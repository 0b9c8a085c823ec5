/**
 * Copies one large collection over several chunks while clients keep changing it.
 *
 * The units come from a frozen view and carry its stamp. A replica or a move's target skips the key's element events
 * until it has the last unit, because their stamps do not match. The copy therefore holds those events and sends them
 * again after the units. A checkpoint holds none, because replay reads them from the log.
 *
 * An event that replaces or removes the key needs no such care: it applies at once, and the remaining records of the
 * copy are then skipped.
 */
import { type CollectionEntry, EntryHeader, type FrozenCollection, parseEntryBody } from '#libs/data/engine';
import { ElementChange, EVENT_KINDS, type EventBatch, EventReader, stampAfter } from '#libs/data/events';
import { ByteWriter, equalBytes } from '#libs/foundation/kernel';
import type { StoreShards } from '../stores/store-shards.js';
import { UnitRecords } from '../types/unit-records.js';

/** The copy starts again if its held events exceed both this and the collection's own size. */
const MAX_HELD_BYTES = 16 * 1024 * 1024;
/** Each held byte lengthens later chunks by this many bytes, so that the copy is faster than the writers. */
const PACE = 2;
/** Pacing adds at most this many times the usual length to one chunk. */
const MAX_EXTRA_CHUNKS = 8;

export class CollectionCopy {
  private readonly units: UnitRecords;
  private readonly database: number;
  private readonly key: Uint8Array;
  private readonly maxHeldBytes: number;
  private readonly held = new ByteWriter();
  /** The length of the held events that have been sent. */
  private sentBytes = 0;
  /** The stamp that the next held event must follow. */
  private stamp: number;
  private extraBytes = 0;
  private isOverrun = false;
  private readonly reader = new EventReader();
  private readonly header = new EntryHeader();
  private readonly change = new ElementChange();

  private constructor(
    private readonly store: StoreShards,
    private readonly partition: number,
    entry: CollectionEntry,
    private readonly frozen: FrozenCollection,
  ) {
    const { collections } = store.engine;
    this.units = new UnitRecords(store, partition, frozen);
    this.database = entry.database;
    this.key = entry.buffer.slice(entry.keyOffset, entry.keyOffset + entry.keyLength);
    this.stamp = collections.stampOf(frozen.buffer, 0);
    this.maxHeldBytes = Math.max(MAX_HELD_BYTES, collections.treeBytesOf(frozen.buffer, 0));
  }

  /** Freezes the entry's large collection. Returns undefined if the process cannot allocate memory. */
  static begin(store: StoreShards, partition: number, entry: CollectionEntry): CollectionCopy | undefined {
    const frozen = store.engine.collections.freeze(entry);
    return frozen === undefined ? undefined : new CollectionCopy(store, partition, entry, frozen);
  }

  /** Whether the copy cannot finish, and a new one must replace it. */
  get hasFailed(): boolean {
    return this.isOverrun || (this.units.hasMore && this.frozen.isReleased);
  }

  /** Holds the turn's element events for this key. */
  follow(events: EventBatch): void {
    const { reader, held, change } = this;
    reader.open(events.writer.buffer, 0, events.length);
    while (!this.isOverrun && reader.advance()) {
      if (!this.isNextChange()) continue;
      this.stamp = stampAfter(change.follows, reader.sequence);
      held.bytes(reader.buffer, reader.recordOffset, reader.recordLength);
      this.extraBytes += PACE * reader.recordLength;
      this.isOverrun = held.length > this.maxHeldBytes;
    }
  }

  /** Appends records until the chunk is full. Returns true when the copy is complete. `entry` is the key's current entry. */
  write(records: EventBatch, entry: CollectionEntry, chunkBytes: number): boolean {
    const { units, held } = this;
    const extraBytes = Math.min(this.extraBytes, MAX_EXTRA_CHUNKS * chunkBytes);
    const endBytes = chunkBytes + extraBytes;
    this.extraBytes -= extraBytes;
    do if (units.hasMore) units.writeNext(records, entry.version, entry);
    while (units.hasMore && records.length < endBytes);
    if (units.hasMore) return false;
    this.release();
    while (this.sentBytes < held.length && records.length < endBytes) this.writeHeld(records);
    if (this.sentBytes < held.length) return false;
    // A held event restores the expiry that the key had at the time.
    if (held.length > 0) this.writeExpiry(records, entry);
    return true;
  }

  /** Frees the frozen view. Call it if the copy is abandoned. */
  release(): void {
    this.frozen.release();
  }

  private isNextChange(): boolean {
    const { reader, header, change, key } = this;
    const { kind, storeId, partition, buffer } = reader;
    if (kind !== EVENT_KINDS.elementsChanged) return false;
    if (storeId !== this.store.definition.id || partition !== this.partition) return false;
    parseEntryBody(buffer, reader.bodyOffset, reader.bodyLength, header);
    if (header.database !== this.database || header.keyLength !== key.length) return false;
    if (!equalBytes(key, 0, buffer, header.keyOffset, key.length)) return false;
    change.read(buffer, header);
    return change.follows === this.stamp;
  }

  /** Writes the next held event as a snapshot record. It keeps its sequence, which determines the stamp. */
  private writeHeld(records: EventBatch): void {
    const { reader, held, sentBytes } = this;
    reader.open(held.buffer, sentBytes, held.length - sentBytes);
    reader.advance();
    records.begin(reader.kind, 0, reader.storeId, reader.partition, reader.sequence);
    records.writer.bytes(held.buffer, reader.bodyOffset, reader.bodyLength);
    records.end();
    this.sentBytes += reader.recordLength;
  }

  private writeExpiry(records: EventBatch, { version, expiresAtMs }: CollectionEntry): void {
    const { store, partition, database, key } = this;
    records.entryExpirySet(store.definition.id, partition, version, database, expiresAtMs, key, 0, key.length);
  }
}

import { ABSENT, type CollectionEntry, EntryView, isCollectionRoot } from '#libs/data/engine';
import {
  type DecidedTransaction,
  EVENT_KINDS,
  type EventBatch,
  type KeptReply,
  type PreparedTransaction,
  writeKeptReply,
  writeTransactionRecord,
} from '#libs/data/events';
import { BOUNDS, MAX_DATABASES } from '#libs/foundation/kernel';
import type { ShardCopy } from '../stores/shard-copies.js';
import type { StoreShards } from '../stores/store-shards.js';
import { TierSnapshot } from '../tier/tier-snapshot.js';
import { UnitRecords } from '../types/unit-records.js';
import { ColdRecords } from './cold-records.js';
import { CompressedRecordWriter } from './compressed-records.js';
import { CollectionCopy } from './collection-copy.js';

/** The entries per call of the engine's scan. A chunk may exceed its size by this many entries. */
const SCAN_ENTRIES = 32;

/**
 * A large collection that is copied unit by unit, or a large value that is handled separately. Its key starts at index
 * 0 of `key`.
 */
interface LargeCopy {
  readonly key: Uint8Array;
  /** 0 if the store does not track it. */
  readonly createdAtMs: number;
  readonly modifiedAtMs: number;
}

/**
 * The progress of a partition's snapshot: store, database, hash prefix (-1 at the end), and pending large collections
 * before that prefix.
 */
export class SnapshotPosition implements ShardCopy {
  storeIndex = 0;
  database = 0;
  prefix = 0;
  /** At most as many as one call of the scan visits. */
  readonly large: LargeCopy[] = [];
  /** The values that are read from disk. */
  readonly onDisk = new TierSnapshot();
  /** The copy of the first of {@link large}, once it has begun. */
  collection: CollectionCopy | undefined;
  /** The store's kept replies that remain to be copied, once its entries are complete. */
  replies: KeptReply[] | undefined;
  /** The same for the store's prepared and decided transactions. */
  transactions: (PreparedTransaction | DecidedTransaction)[] | undefined;

  /** The stores relink no collection in the partition until {@link end} is called. */
  constructor(
    readonly partition: number,
    private readonly stores: readonly StoreShards[],
  ) {
    for (const { copies } of stores) copies.add(this);
  }

  /** Call with the events of each turn if the receiver applies them while the snapshot arrives. */
  follow(events: EventBatch): void {
    this.collection?.follow(events);
  }

  /** Call it when the snapshot is complete or abandoned. */
  end(): void {
    this.release();
    for (const { copies } of this.stores) copies.delete(this);
  }

  /** Frees the frozen collection, if there is one. */
  release(): void {
    this.collection?.release();
    this.collection = undefined;
  }
}

/**
 * Collects a partition's entries as event records, chunk by chunk. The partition may change meanwhile. Each chunk
 * reflects the state when it was collected, so the chunks and the concurrent changes, applied in order, give the full
 * state. Large collections are copied in units, because their values are meaningful only in this process; see {@link
 * CollectionCopy}.
 */
export class ShardCopier {
  private readonly cold: ColdRecords;
  private readonly compressed: CompressedRecordWriter;
  private readonly entry = new EntryView();
  /** By store, because each has its own engine. */
  private readonly collections = new WeakMap<StoreShards, CollectionEntry>();

  constructor(
    private readonly records: EventBatch,
    private readonly chunkBytes: number,
    /**
     * A checkpoint's records refer to values on disk instead of containing them, and keep compressed values so. Their writer also references large
     * values instead of copying them, at most one per chunk.
     */
    private readonly isCheckpoint = false,
  ) {
    this.cold = new ColdRecords(records);
    this.compressed = new CompressedRecordWriter(records);
  }

  /**
   * Fills `records` with the next chunk. Returns false once everything has been collected. The chunk may be empty while
   * values are being read from disk. `stores` must be the same in every call. Stores for which `isLeftOut` returns true
   * are skipped from then on.
   */
  collect(
    position: SnapshotPosition,
    stores: readonly StoreShards[],
    isLeftOut: (store: StoreShards) => boolean = () => false,
  ): boolean {
    this.records.reset();
    for (; position.storeIndex < stores.length; position.storeIndex++, position.database = 0) {
      const store = stores[position.storeIndex];
      if (isLeftOut(store)) {
        position.prefix = 0;
        position.large.length = 0;
        position.replies = position.transactions = undefined;
        position.release();
        continue;
      }
      for (; position.database < MAX_DATABASES; position.prefix = 0) {
        if (this.collectDatabase(position, store)) return true;
        position.database = store.databases().find((each) => each > position.database) ?? MAX_DATABASES;
      }
      if (this.collectReplies(position, store) || this.collectTransactions(position, store)) return true;
      position.replies = position.transactions = undefined;
    }
    return this.records.count > 0;
  }

  /** Returns true when the chunk is full. A reply that was replaced or discarded meanwhile is skipped. */
  private collectReplies(position: SnapshotPosition, { keptReplies, definition }: StoreShards): boolean {
    const replies = (position.replies ??= keptReplies.inPartition(position.partition));
    while (replies.length > 0) {
      if (this.isFull && this.records.count > 0) return true;
      const listed = replies.pop()!;
      const kept = keptReplies.find(listed);
      if (kept?.number === listed.number) writeKeptReply(this.records, definition.id, 0, kept, kept.reply);
    }
    return false;
  }

  /** Returns true when the chunk is full. A transaction that has ended meanwhile is skipped. */
  private collectTransactions(position: SnapshotPosition, { transactions, definition }: StoreShards): boolean {
    const logged = (position.transactions ??= transactions.loggedIn(position.partition));
    while (logged.length > 0) {
      if (this.isFull && this.records.count > 0) return true;
      const current = transactions.current(logged.pop()!);
      if (current !== undefined) writeTransactionRecord(this.records, definition.id, 0, current);
    }
    return false;
  }

  /** Returns true when the chunk is full. The position records where to continue. */
  private collectDatabase(position: SnapshotPosition, store: StoreShards): boolean {
    const { engine } = store;
    const { partition, database, large } = position;
    if (store.count(partition, database) === 0 && large.length === 0) return false;
    const visit = (ref: number): void => {
      const dictionary = engine.readStored(ref, this.entry);
      if (dictionary !== undefined && !this.isCheckpoint) engine.read(ref, this.entry);
      const createdAtMs = engine.times.createdAtMs(partition, ref);
      const modifiedAtMs = engine.times.modifiedAtMs(partition, ref);
      const isZeroCopy = this.isCheckpoint && this.entry.valueLength >= BOUNDS.largeBytes;
      if (isZeroCopy || isCollectionRoot(this.entry.buffer, this.entry))
        large.push(this.largeCopy(createdAtMs, modifiedAtMs));
      else if (dictionary !== undefined && this.isCheckpoint) {
        this.compressed.write(store.definition.id, partition, this.entry, dictionary);
        this.copyTimes(store, partition, this.entry, createdAtMs, modifiedAtMs);
      } else this.copyEntry(store, partition, createdAtMs, modifiedAtMs);
    };
    for (;;) {
      if (!this.copyLarge(position, store)) return true;
      if (position.prefix < 0) return false;
      const next = this.scan(position, store, visit);
      if (next === undefined) return true;
      position.prefix = next;
      if (this.isFull && (position.prefix >= 0 || large.length > 0)) return true;
    }
  }

  /** Returns undefined while values are being read from disk. */
  private scan(position: SnapshotPosition, store: StoreShards, visit: (ref: number) => void): number | undefined {
    const { partition, database, prefix, onDisk } = position;
    const { tier, engine } = store;
    if (tier === undefined) return engine.scan(partition, database, prefix, SCAN_ENTRIES, visit);
    if (this.isCheckpoint) {
      return tier.scan(partition, database, prefix, SCAN_ENTRIES, (ref) =>
        ref < 0 ? this.cold.writeStub(store, partition, -ref) : visit(ref),
      );
    }
    return onDisk.scan(tier, partition, database, prefix, SCAN_ENTRIES, (ref, value) =>
      value === undefined ? visit(ref) : this.cold.writeValue(store, partition, -ref, value),
    );
  }

  /** Copies a large entry that was demoted after the scan had found it. Returns false while its value is being read. */
  private copyDemoted(position: SnapshotPosition, store: StoreShards, ref: number): boolean {
    const { partition, onDisk } = position;
    position.release();
    if (this.isCheckpoint) this.cold.writeStub(store, partition, ref);
    else {
      const values = onDisk.valuesOf(store.tier!, partition, [ref]);
      if (values === undefined) return false;
      this.cold.writeValue(store, partition, ref, values[0]);
    }
    return true;
  }

  private copyEntry(store: StoreShards, partition: number, createdAtMs: number, modifiedAtMs: number): void {
    const { version, buffer, bodyOffset, bodyLength } = this.entry;
    this.records.begin(EVENT_KINDS.entrySet, 0, store.definition.id, partition, version);
    this.records.writer.bytes(buffer, bodyOffset, bodyLength);
    this.records.end();
    this.copyTimes(store, partition, this.entry, createdAtMs, modifiedAtMs);
  }

  private largeCopy(createdAtMs: number, modifiedAtMs: number): LargeCopy {
    const { buffer, keyOffset, keyLength } = this.entry;
    const key = buffer.slice(keyOffset, keyOffset + keyLength);
    return { key, createdAtMs, modifiedAtMs };
  }

  /** Returns false if the chunk fills up before all large entries are copied. */
  private copyLarge(position: SnapshotPosition, store: StoreShards): boolean {
    const { partition, database, large } = position;
    for (; large.length > 0; large.shift(), position.release()) {
      const [copy] = large;
      if (this.records.writer.zeroCopyPiece.length > 0 || (this.isFull && this.records.count > 0)) return false;
      const demoted = store.tier?.find(partition, database, copy.key, 0, copy.key.length) ?? ABSENT;
      if (demoted !== ABSENT) {
        if (this.copyDemoted(position, store, demoted)) continue;
        return false;
      }
      if (this.isCheckpoint && this.copyValue(store, partition, database, copy)) continue;
      const entry = this.entryOf(store);
      entry.bind(partition, database, copy.key, 0, copy.key.length);
      // An entry that replaced it meanwhile reaches the receiver as an ordinary change.
      if (!entry.isPresent || !isCollectionRoot(entry.buffer, entry)) continue;
      if (position.collection?.hasFailed === true) position.release();
      position.collection ??= CollectionCopy.begin(store, partition, entry);
      // Without memory for a frozen view, the collection is copied in one step, during which it cannot change.
      if (position.collection === undefined) this.copyWhole(store, partition, entry);
      else if (!position.collection.write(this.records, entry, this.chunkBytes)) return false;
      this.copyTimes(store, partition, entry, copy.createdAtMs, copy.modifiedAtMs);
    }
    return true;
  }

  /**
   * References a large value, or copies it if it shares memory with other entries. Returns false if the key no longer
   * holds one.
   */
  private copyValue(store: StoreShards, partition: number, database: number, copy: LargeCopy): boolean {
    const { engine } = store;
    const { entry, records } = this;
    const ref = engine.find(partition, database, copy.key, 0, copy.key.length);
    if (ref === ABSENT) return false;
    engine.read(ref, entry);
    if (entry.valueLength < BOUNDS.largeBytes) return false;
    if (!engine.share(ref)) {
      this.copyEntry(store, partition, copy.createdAtMs, copy.modifiedAtMs);
      return true;
    }
    const { version, buffer, bodyOffset, bodyLength } = entry;
    records.begin(EVENT_KINDS.entrySet, 0, store.definition.id, partition, version);
    records.writer.zeroCopy(buffer.subarray(bodyOffset, bodyOffset + bodyLength));
    records.end();
    this.copyTimes(store, partition, entry, copy.createdAtMs, copy.modifiedAtMs);
    return true;
  }

  private copyWhole(store: StoreShards, partition: number, entry: CollectionEntry): void {
    const units = new UnitRecords(store, partition, entry);
    while (units.hasMore) units.writeNext(this.records, entry.version, entry);
  }

  private copyTimes(
    { definition }: StoreShards,
    partition: number,
    entry: EntryView,
    createdAtMs: number,
    modifiedAtMs: number,
  ): void {
    const { version, database, buffer, keyOffset, keyLength } = entry;
    const { entryCreated, entryModified } = EVENT_KINDS;
    const copy = (kind: typeof entryCreated | typeof entryModified, timeMs: number): void => {
      if (timeMs === 0) return;
      this.records.entryTime(kind, definition.id, partition, version, database, timeMs, buffer, keyOffset, keyLength);
    };
    copy(entryCreated, createdAtMs);
    copy(entryModified, modifiedAtMs);
  }

  private entryOf(store: StoreShards): CollectionEntry {
    const known = this.collections.get(store);
    if (known !== undefined) return known;
    const entry = store.engine.collectionEntry();
    this.collections.set(store, entry);
    return entry;
  }

  private get isFull(): boolean {
    const { length, zeroCopyPiece } = this.records.writer;
    return length + zeroCopyPiece.length >= this.chunkBytes;
  }
}

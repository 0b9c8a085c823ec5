/** Reads the moving entries of a frozen partition as records for their new homes, in bounded pieces. */
import { ABSENT, type CollectionEntry, type EntryRef, EntryView, isCollectionRoot, SCAN_END } from '#libs/data/engine';
import { type DatabaseKey, EVENT_KINDS, type EventBatch } from '#libs/data/events';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { Freeze, KeyHomes } from '../stores/key-homes.js';
import type { StoreShards } from '../stores/store-shards.js';
import { UnitRecords } from '../types/unit-records.js';

export const SCANNED_ENTRIES = 8_192;
const PIECE_BYTES = 256 * 1024;
/** Reading a value from the disk tier blocks, so it counts for this much of a piece. */
const DISK_READ_BYTES = 2_048;

export interface ExportedPiece {
  /** By new home. */
  readonly records: Map<number, Uint8Array[]>;
  keys: number;
}

export class PartitionExport {
  pieces = 0;
  private cursor: number;
  /** Found, and not completely read yet. The last is next. */
  private readonly keys: DatabaseKey[];
  private readonly entry = new EntryView();
  private readonly collection: CollectionEntry;
  /** Set in the middle of a large collection. */
  private units: UnitRecords | undefined;

  /** With `listed`, the partition is not scanned. */
  constructor(
    private readonly store: StoreShards,
    private readonly partition: number,
    private readonly batch: EventBatch,
    listed: readonly DatabaseKey[] | undefined,
    private readonly watchSerialOf: (database: number, key: Uint8Array) => number,
  ) {
    this.keys = listed?.filter(({ database, key }) => store.find(partition, database, key) !== ABSENT) ?? [];
    this.cursor = listed === undefined ? 0 : SCAN_END;
    this.collection = store.engine.collectionEntry();
  }

  get isDone(): boolean {
    return this.cursor === SCAN_END && this.keys.length === 0;
  }

  /** Returns undefined if a value cannot be read. */
  next(homes: KeyHomes, { exported }: Freeze): ExportedPiece | undefined {
    const { store, partition, keys, batch } = this;
    const piece: ExportedPiece = { records: new Map(), keys: 0 };
    this.pieces++;
    if (keys.length === 0 && this.cursor !== SCAN_END) this.scan(homes);
    for (let bytes = 0; bytes < PIECE_BYTES && keys.length > 0; bytes += batch.length) {
      const { database, key } = keys[keys.length - 1];
      if (store.tier !== undefined) bytes += DISK_READ_BYTES;
      const ref = store.loadNow(partition, database, key)
        ? store.engine.find(partition, database, key, 0, key.length)
        : ABSENT;
      if (ref === ABSENT) return undefined;
      if (this.units === undefined) {
        piece.keys++;
        exported.add(partition, database, 1);
      }
      const home = homes.nextHomeOf(key, 0, key.length);
      batch.reset();
      if (this.write(ref, key, home)) keys.pop();
      if (!piece.records.has(home)) piece.records.set(home, []);
      piece.records.get(home)?.push(batch.writer.toBytes());
    }
    batch.reset();
    return piece;
  }

  private scan(homes: KeyHomes): void {
    const { store, partition, entry } = this;
    this.cursor = store.scan(partition, ALL_DATABASES, this.cursor, SCANNED_ENTRIES, (ref) => {
      store.read(ref, entry);
      const { database, buffer, keyOffset, keyLength } = entry;
      // This leaves out the copies that have arrived here.
      if (homes.nextHomeOf(buffer, keyOffset, keyLength) !== partition)
        this.keys.push({ database, key: buffer.slice(keyOffset, keyOffset + keyLength) });
    });
  }

  /** Writes an entry, or its next unit. Its sequence is the serial of the key's watch. Returns whether the entry is complete. */
  private write(ref: EntryRef, key: Uint8Array, home: number): boolean {
    const { store, partition, entry, batch, collection } = this;
    const { engine, definition } = store;
    engine.read(ref, entry);
    const { database } = entry;
    const serial = this.watchSerialOf(database, key);
    if (isCollectionRoot(entry.buffer, entry)) {
      collection.bind(partition, database, key, 0, key.length);
      (this.units ??= new UnitRecords(store, home, collection)).writeNext(batch, serial, collection);
      if (this.units.hasMore) return false;
      this.units = undefined;
    } else {
      batch.begin(EVENT_KINDS.entrySet, 0, definition.id, home, serial);
      batch.writer.bytes(entry.buffer, entry.bodyOffset, entry.bodyLength);
      batch.end();
    }
    for (const [kind, timeMs] of [
      [EVENT_KINDS.entryCreated, engine.times.createdAtMs(partition, ref)],
      [EVENT_KINDS.entryModified, engine.times.modifiedAtMs(partition, ref)],
    ] as const)
      if (timeMs !== 0) batch.entryTime(kind, definition.id, home, 0, database, timeMs, key, 0, key.length);
    return true;
  }
}

/**
 * The newest versions of all shards. They are in memory until there are enough to be worth sorting into runs. For a restart,
 * each piece of the log is also saved as one block: for each shard, store u16, partition u16, length u32 and its new rows.
 */
import {
  blockKey,
  compareRows,
  encodeVersion,
  entryPrefix,
  isLargeValue,
  type NewVersion,
  readBlockKey,
  readRows,
  Row,
  type RowBuffer,
  sizeOfRow,
  versionKey,
  versionKeyLength,
  versionLength,
  versionMs,
} from '#libs/data/history';
import { ByteReader, copyBytes, crc32 } from '#libs/foundation/kernel';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { HistoryDisk } from '../history-disk.js';
import { HistoryWrites } from '../history-writes.js';
import { type ShardHistory, ShardRows, type StoreHistory } from '../store-history.js';
import { largeValueRow, RunWriter } from './run-writer.js';

/** Bounds the blocks that are kept, and therefore the memory and the work of a restart. */
const MAX_SAVED_BYTES = 16 * 1024 * 1024;
/** A block counts as at least this much, which bounds their number. */
const MIN_BLOCK_BYTES = 1024;
/** Sorting more than this at once would noticeably delay operations. */
export const MAX_SHARD_BYTES = 1024 * 1024;
/** Each block sorts up to twice its own size into runs, and at least this much. */
const MIN_SORTED_BYTES = 256 * 1024;
const SECTION_HEAD_BYTES = 8;

export class RecentVersions {
  nextBlock = 0;
  nextRun = 0;
  /** Earlier runs are from an old history, and have no checksums. */
  firstCheckedRun = 0;
  private firstBlock = 0;
  private savedBytes = 0;
  /** Oldest first. */
  private readonly shards = new Set<ShardRows>();
  private readonly unsaved = new Set<ShardRows>();

  constructor(private readonly disk: HistoryDisk) {}

  /** Versions up to `baseMs` form the run's base. */
  newRun(storeId: number, baseMs?: number): RunWriter {
    return new RunWriter(storeId, this.nextRun++, baseMs);
  }

  /** The version can be read at once. It survives a restart after the next {@link save}. */
  add(store: StoreHistory, version: NewVersion): void {
    const recent = this.rowsOf(store, version.partition);
    const length = versionLength(version);
    if (recent.rows.length === recent.savedLength) this.unsaved.add(recent);
    if (isLargeValue(length)) this.addLarge(recent, version);
    else recent.rows.addVersion(version);
    recent.extent.add(sizeOfRow(versionKeyLength(version), length), version.ms);
  }

  /** Adds the block with the new versions to a batch, and the runs that are due. */
  save(writes: HistoryWrites): void {
    for (const recent of this.unsaved) if (recent.rows.length > MAX_SHARD_BYTES) this.toRun(recent, writes);
    let budget = Math.max(MIN_SORTED_BYTES, 2 * this.unsavedBytes());
    for (const recent of this.shards) {
      if (budget <= 0 || this.savedBytes - recent.savedBytes <= MAX_SAVED_BYTES) break;
      budget -= recent.rows.length;
      this.toRun(recent, writes);
    }
    if (this.unsaved.size > 0) writes.putOther({ key: blockKey(this.nextBlock), value: this.takeBlock() });
  }

  /** Writes a shard's recent versions as its newest run. */
  pack({ recent }: ShardHistory): void {
    if (recent === undefined) return;
    const writes = new HistoryWrites();
    this.toRun(recent, writes);
    writes.applyTo(this.disk);
    this.dropBlocks();
  }

  private toRun(recent: ShardRows, writes: HistoryWrites): void {
    this.addRun(recent.store, recent.partition, recent.rows, writes);
    this.forget(recent);
  }

  /** Adds rows to a batch, as a shard's newest run. Of rows with the same key, only one is kept. */
  addRun(store: StoreHistory, partition: number, rows: RowBuffer, writes: HistoryWrites): void {
    const { buffer, starts } = rows.sorted();
    const writer = this.newRun(store.storeId);
    const row = new Row();
    for (const start of starts) {
      if (row.buffer !== buffer || compareRows(buffer, row.start, buffer, start) !== 0)
        writer.addRow(row.open(buffer, start));
    }
    const shard = store.shards[partition];
    shard.runs = [...shard.runs, writer.run];
    for (const write of writer.finish()) writes.put(store, partition, write);
  }

  forget(recent: ShardRows): void {
    recent.store.shards[recent.partition].recent = undefined;
    this.shards.delete(recent);
    this.unsaved.delete(recent);
  }

  /** Removes the blocks that no shard needs. Call it after the writes that have made them unnecessary. */
  dropBlocks(): void {
    const [oldest] = this.shards;
    const needed = oldest?.firstBlock ?? this.nextBlock;
    if (needed <= this.firstBlock) return;
    this.disk.dropRange({ from: blockKey(this.firstBlock), to: blockKey(needed) });
    this.firstBlock = needed;
  }

  /** Loads a block of an earlier process. Blocks must arrive in order, after the shards. Throws DecodeError. */
  restore({ key, value }: OrderedEntry, stores: ReadonlyMap<number, StoreHistory>): void {
    const block = readBlockKey(key);
    const row = new Row();
    for (const reader = new ByteReader(value); reader.remaining > 0;) {
      const [store, partition, length] = [stores.get(reader.u16()), reader.u16(), reader.u32()];
      const at = reader.skip(length);
      const shard = store?.shards.at(partition);
      if (store === undefined || shard === undefined || shard.sinceMs === 0 || block < shard.loadsFromBlock) continue;
      const { buffer, starts } = readRows(value.subarray(at, at + length));
      if (starts.length === 0) continue;
      const recent = this.rowsOf(store, partition, block);
      recent.checksum = crc32(value, at, length, recent.checksum);
      for (const start of starts) {
        recent.rows.addRow(row.open(buffer, start));
        recent.extent.add(row.size, versionMs(buffer, row.keyAt));
      }
      recent.savedLength = recent.rows.length;
    }
    this.nextBlock = Math.max(this.nextBlock, block + 1);
    this.savedBytes += Math.max(MIN_BLOCK_BYTES, value.length);
  }

  private addLarge({ store, partition, rows }: ShardRows, version: NewVersion): void {
    const { database, keyBuffer, keyOffset, keyLength } = version;
    const key = versionKey(entryPrefix(store.storeId, partition, database, keyBuffer, keyOffset, keyLength), version);
    const value = encodeVersion(version);
    rows.add(key, value);
    this.disk.apply([largeValueRow({ key, value })], () => undefined);
    store.shards[partition].ticket = this.disk.lastTicket;
  }

  private rowsOf(store: StoreHistory, partition: number, block = this.nextBlock): ShardRows {
    const shard = store.shards[partition];
    if (shard.recent === undefined) {
      shard.recent = new ShardRows(store, partition, block, this.savedBytes);
      this.shards.add(shard.recent);
    }
    return shard.recent;
  }

  private unsavedBytes(): number {
    let bytes = 0;
    for (const { rows, savedLength } of this.unsaved) bytes += SECTION_HEAD_BYTES + rows.length - savedLength;
    return bytes;
  }

  private takeBlock(): Uint8Array {
    const block = new Uint8Array(this.unsavedBytes());
    const view = new DataView(block.buffer);
    let at = 0;
    for (const recent of this.unsaved) {
      const rows = recent.rows.written(recent.savedLength);
      view.setUint16(at, recent.store.storeId, true);
      view.setUint16(at + 2, recent.partition, true);
      view.setUint32(at + 4, rows.length, true);
      copyBytes(rows, 0, block, at + SECTION_HEAD_BYTES, rows.length);
      at += SECTION_HEAD_BYTES + rows.length;
      recent.checksum = crc32(rows, 0, rows.length, recent.checksum);
      recent.store.savedChecksum = undefined;
      recent.savedLength = recent.rows.length;
    }
    this.unsaved.clear();
    this.nextBlock++;
    this.savedBytes += Math.max(MIN_BLOCK_BYTES, block.length);
    return block;
  }
}

import { type Cleared, clearedKey, encodeCleared, type KeyRange, shardKey } from '#libs/data/history';
import type { OrderedWrite } from '#libs/foundation/ports';
import type { HistoryDisk } from './history-disk.js';
import type { ShardHistory, ShardPlace, StoreHistory } from './store-history.js';

/** A batch of history writes, together with the resulting index entries of their shards. */
export class HistoryWrites {
  private entries: { readonly shard: ShardHistory | undefined; readonly write: OrderedWrite }[] = [];
  private readonly touched = new Map<ShardHistory, ShardPlace>();

  putCleared(store: StoreHistory, partition: number, cleared: Cleared): void {
    if (store.shards[partition].flushes.add(store.withSharedSignature(cleared)))
      this.put(store, partition, { key: clearedKey(store.storeId, partition, cleared), value: encodeCleared(cleared) });
  }

  removeCleared(store: StoreHistory, partition: number, flushes: readonly Cleared[]): void {
    for (const cleared of store.shards[partition].flushes.remove(flushes))
      this.put(store, partition, { key: clearedKey(store.storeId, partition, cleared), value: undefined });
  }

  /** Writes a shard's index entry and flushes again. */
  putShard(store: StoreHistory, partition: number): this {
    for (const cleared of store.shards[partition].flushes.all)
      this.putOther({ key: clearedKey(store.storeId, partition, cleared), value: encodeCleared(cleared) });
    return this.touch(store, partition);
  }

  /** Adds a write that belongs to a shard. */
  put(store: StoreHistory, partition: number, write: OrderedWrite): void {
    this.entries.push({ shard: store.shards[partition], write });
    this.touch(store, partition);
  }

  /** Drops the pending writes of a shard. */
  forget(shard: ShardHistory): void {
    this.entries = this.entries.filter((entry) => entry.shard !== shard);
    this.touched.delete(shard);
  }

  /** Marks the shard's index entry for writing. */
  touch(store: StoreHistory, partition: number): this {
    this.touched.set(store.shards[partition], { store, partition });
    return this;
  }

  /** Adds a write that belongs to no shard. */
  putOther(write: OrderedWrite): void {
    this.entries.push({ shard: undefined, write });
  }

  /** Writes a batch that changes layers, and then removes `garbage`. Reads of its shards wait for the batch. */
  applyTo(disk: HistoryDisk, garbage: readonly KeyRange[] = [], done?: () => void): void {
    const writes = this.entries.map(({ write }) => write);
    for (const [shard, { store, partition }] of this.touched) {
      shard.ticket = disk.lastTicket + 1;
      store.savedChecksum = undefined;
      writes.push({ key: shardKey(store.storeId, partition), value: shard.encode(store.blocks) });
    }
    disk.discard(garbage, writes, done);
  }
}

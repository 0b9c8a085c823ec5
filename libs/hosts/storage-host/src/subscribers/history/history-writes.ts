import {
  type Cleared,
  clearedKey,
  encodeCleared,
  isAfter,
  type KeyRange,
  shardKey,
  sizeOfRow,
  storeKey,
  versionMs,
} from '#libs/data/history';
import type { OrderedEntry, OrderedWrite } from '#libs/foundation/ports';
import type { HistoryDisk } from './history-disk.js';
import { numbers, type ShardHistory, type StoreHistory } from './store-history.js';

/** A batch of history writes, together with the resulting index entries of their shards. */
export class HistoryWrites {
  /** The approximate size, so that callers know when to stop adding. */
  bytes = 0;
  private entries: { readonly shard: ShardHistory | undefined; readonly write: OrderedWrite }[] = [];
  private readonly touched = new Map<ShardHistory, { readonly store: StoreHistory; readonly partition: number }>();

  /** Adds a version or a part as a loose row. */
  putVersion(store: StoreHistory, partition: number, version: OrderedEntry): void {
    const { key, value } = version;
    store.shards[partition].loose.add(sizeOfRow(key.length, value.length), versionMs(key));
    this.put(store, partition, version);
  }

  putCleared(store: StoreHistory, partition: number, cleared: Cleared): void {
    const { clears } = store.shards[partition];
    // When a history is transferred, earlier flushes can arrive after later ones.
    const later = clears.findIndex((each) => !isAfter(cleared, each));
    if (later >= 0 && !isAfter(clears[later], cleared)) return;
    clears.splice(later < 0 ? clears.length : later, 0, cleared);
    const key = clearedKey(store.storeId, partition, cleared);
    this.put(store, partition, { key, value: encodeCleared(cleared) });
  }

  /** Removes the shard's oldest flush. */
  removeCleared(store: StoreHistory, partition: number): void {
    const cleared = store.shards[partition].clears.shift();
    if (cleared === undefined) return;
    this.put(store, partition, { key: clearedKey(store.storeId, partition, cleared), value: undefined });
  }

  /** Adds a write that belongs to a shard. */
  put(store: StoreHistory, partition: number, write: OrderedWrite): void {
    this.bytes += write.key.length + (write.value?.length ?? 0);
    this.entries.push({ shard: store.shards[partition], write });
    this.touch(store, partition);
  }

  /** Drops the pending writes of a shard. */
  forget(shard: ShardHistory): void {
    this.entries = this.entries.filter((entry) => entry.shard !== shard);
    this.touched.delete(shard);
  }

  /** Marks the shard's index entry for writing. */
  touch(store: StoreHistory, partition: number): void {
    this.touched.set(store.shards[partition], { store, partition });
  }

  /** Adds a write that belongs to no shard. */
  putOther(write: OrderedWrite): void {
    this.entries.push({ shard: undefined, write });
  }

  putFloor({ storeId, floorMs }: StoreHistory): void {
    this.putOther({ key: storeKey(storeId), value: numbers(floorMs) });
  }

  finish(): readonly OrderedWrite[] {
    const lines = Array.from(this.touched, ([shard, { store, partition }]) => ({
      key: shardKey(store.storeId, partition),
      value: shard.encode(store.blocks.nextBlock),
    }));
    return [...this.entries.map(({ write }) => write), ...lines];
  }

  /** Writes a batch that changes layers, and then removes `garbage`. Reads of its shards wait for the batch. */
  applyTo(disk: HistoryDisk, garbage: readonly KeyRange[] = [], done?: () => void): void {
    const ticket = disk.lastTicket + 1;
    for (const shard of this.touched.keys()) shard.ticket = ticket;
    disk.discard(garbage, this.finish(), done);
  }
}

/** The histories of a node's stores: which exist, what the root says of them, and how they are discarded. */
import { type LossCause, MARK_KEY, pagesOf, rangeOf, storeKey } from '#libs/data/history';
import { crc32 } from '#libs/foundation/kernel';
import type { OrderedRange, OrderedWrite } from '#libs/foundation/ports';
import type { HistoryDisk } from './history-disk.js';
import { encodeRoot, MARK_BYTES } from './history-root.js';
import { RecentVersions } from './layers/recent-versions.js';
import { type ShardHistory, StoreHistory } from './store-history.js';
import type { Task } from './task.js';

const SHARD_KINDS = ['shard', 'cleared', 'version', 'value'] as const;

export class HistoryIndex {
  readonly stores = new Map<number, StoreHistory>();
  readonly recent: RecentVersions;
  /** How far the log has been read. It is saved with each batch that changes a shard. */
  mark: Uint8Array | undefined;

  constructor(private readonly disk: HistoryDisk) {
    this.recent = new RecentVersions(disk);
    disk.closingWrites = () => this.rootWrites();
  }

  /** Starts a store's history, at the same time as other owners. Any history left by an earlier process is removed. */
  begin(storeId: number, partitionCount: number, isOwner: (partition: number) => boolean): StoreHistory {
    this.drop(storeId);
    const store = this.add(storeId, partitionCount);
    store.shards.forEach((shard, partition) => {
      shard.awaitsHistory = !isOwner(partition);
    });
    return store;
  }

  /** Adds a store whose history is to be loaded from disk. It replaces the result of a load that has failed. */
  add(storeId: number, partitionCount: number): StoreHistory {
    this.stores.get(storeId)?.shards.forEach((shard) => this.end(shard, undefined));
    const store = new StoreHistory(storeId, partitionCount, this.recent);
    this.stores.set(storeId, store);
    return store;
  }

  drop(storeId: number): void {
    this.stores.get(storeId)?.shards.forEach((shard) => this.end(shard, undefined));
    this.stores.delete(storeId);
    this.discard((['store', 'page', ...SHARD_KINDS] as const).map((kind) => rangeOf(kind, storeId)));
  }

  /** Discards the shard's history, so that it starts again. That is a loss with this cause, unless another owner supplies it. */
  endShard(store: StoreHistory, partition: number, cause: LossCause): void {
    this.discard(this.detach(store, partition, cause));
  }

  /** Like {@link endShard}, but returns the ranges that the caller must discard. */
  detach(store: StoreHistory, partition: number, cause: LossCause): readonly OrderedRange[] {
    const { storeId, shards } = store;
    const pages = shards[partition].runs.map(({ id }) => pagesOf(storeId, id));
    this.end(shards[partition], cause);
    store.savedChecksum = undefined;
    return [...SHARD_KINDS.map((kind) => rangeOf(kind, storeId, partition)), ...pages];
  }

  /** Like {@link endShard}, for all shards. It removes the files, which needs no free space. */
  endAll(cause: LossCause): void {
    for (const store of this.stores.values()) {
      for (const shard of store.shards) this.end(shard, cause);
      store.savedChecksum = undefined;
    }
    this.mark = undefined;
    this.disk.clear();
  }

  /** A block has versions of many shards, so a removed one stays on disk until all of those have been packed. */
  *packAll(): Task {
    for (const shard of [...this.stores.values()].flatMap(({ shards }) => shards)) {
      this.recent.pack(shard);
      yield* this.disk.whenWritten(shard.ticket);
    }
    this.recent.dropBlocks();
  }

  private end(shard: ShardHistory, cause: LossCause | undefined): void {
    if (shard.recent !== undefined) this.recent.forget(shard.recent);
    shard.reset(cause);
  }

  private discard(ranges: readonly OrderedRange[]): void {
    this.disk.discard(ranges);
    this.recent.dropBlocks();
  }

  private rootWrites(): readonly OrderedWrite[] {
    const { firstCheckedRun, nextRun, nextBlock } = this.recent;
    const writes: OrderedWrite[] = [];
    const checksums = new Map<number, number>();
    for (const [id, store] of this.stores) {
      if (store.savedChecksum === undefined) {
        const value = store.encode();
        store.savedChecksum = crc32(value);
        writes.push({ key: storeKey(id), value });
      }
      checksums.set(id, store.savedChecksum);
    }
    const mark = this.mark ?? new Uint8Array(MARK_BYTES);
    const value = encodeRoot({ mark, firstCheckedRun, nextRun, nextBlock, checksums });
    return [...writes, { key: MARK_KEY, value }];
  }
}

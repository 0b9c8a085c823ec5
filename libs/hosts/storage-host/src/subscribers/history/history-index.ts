/** The histories of a node's stores: which exist, how they are loaded, and how they are discarded. */
import { OLD_MARK_KEY, MARK_KEY, keyAfter, pagesOf, rangeOf, decodeCleared, readShard } from '#libs/data/history';
import { ByteReader } from '#libs/foundation/kernel';
import type { OrderedEntry, OrderedRange } from '#libs/foundation/ports';
import { type HistoryDisk, isLastPage } from './history-disk.js';
import { Extent } from './layers/extent.js';
import { RecentVersions } from './layers/recent-versions.js';
import { type ShardHistory, StoreHistory } from './store-history.js';
import type { Task } from './task.js';

const LOAD_STEP = { maxEntries: 1_024, maxBytes: 256 * 1024 };
const SHARD_KINDS = ['shard', 'cleared', 'version', 'value'] as const;

export class HistoryIndex {
  readonly stores = new Map<number, StoreHistory>();
  readonly recent: RecentVersions;

  constructor(private readonly disk: HistoryDisk) {
    this.recent = new RecentVersions(disk);
  }

  /** Starts a store's history, at the same time as other owners. Any history left by an earlier process is removed. */
  begin(storeId: number, partitionCount: number, isOwner: (partition: number) => boolean): void {
    this.drop(storeId);
    this.add(storeId, partitionCount).shards.forEach((shard, partition) => {
      shard.awaitsHistory = !isOwner(partition);
    });
  }

  /** Continues a store's history with the data that is on disk. */
  add(storeId: number, partitionCount: number): StoreHistory {
    const store = new StoreHistory(storeId, partitionCount, this.recent);
    this.stores.set(storeId, store);
    return store;
  }

  drop(storeId: number): void {
    this.stores.get(storeId)?.shards.forEach((shard) => this.end(shard));
    this.stores.delete(storeId);
    this.discard((['store', 'page', ...SHARD_KINDS] as const).map((kind) => rangeOf(kind, storeId)));
  }

  /** Discards the shard's history, so that it starts again. */
  endShard({ storeId, shards }: StoreHistory, partition: number): void {
    const pages = shards[partition].runs.map(({ id }) => pagesOf(storeId, id));
    this.end(shards[partition]);
    this.discard([...SHARD_KINDS.map((kind) => rangeOf(kind, storeId, partition)), ...pages]);
  }

  /** Like {@link endShard}, for all shards of the store. */
  endStore({ storeId, shards }: StoreHistory): void {
    for (const shard of shards) this.end(shard);
    this.discard((['page', ...SHARD_KINDS] as const).map((kind) => rangeOf(kind, storeId)));
  }

  /** Loads what earlier processes have left of the added stores, and removes the rest. Returns how far they had read the log. */
  *load(nowMs: number): Task<Uint8Array | undefined> {
    const { disk, recent } = this;
    yield* this.convert();
    yield* this.each(rangeOf('garbage'), ({ key, value }) => disk.discard([{ from: key.subarray(1), to: value }]));
    yield* disk.whenWritten(disk.lastTicket);
    const orphans = new Set<number>();
    for (const kind of ['store', 'shard', 'cleared'] as const) {
      yield* this.each(rangeOf(kind), (entry) => this.restore(entry, orphans, nowMs));
    }
    yield* this.each(rangeOf('block'), (block) => recent.restore(block, this.stores));
    for (const id of orphans) this.drop(id);
    // A history that an earlier process had not finished initializing may have gaps.
    for (const store of this.stores.values()) {
      store.shards.forEach(({ sinceMs, bytes }, partition) => {
        if (sinceMs === 0 && bytes > 0) this.endShard(store, partition);
      });
    }
    return yield* disk.get(MARK_KEY);
  }

  /** Removes everything, after the stored histories turned out to be unreadable. */
  dropAll(): void {
    for (const store of this.stores.values()) for (const shard of store.shards) this.end(shard);
    this.disk.dropRange({ from: OLD_MARK_KEY, to: Uint8Array.of(0xff) });
  }

  /**
   * Takes over from a release up to 0.4.0, whose versions stay as loose rows. That release finds no mark after a rollback, so it
   * discards its history. It does not know the layers, which are therefore out of date if its mark is there.
   */
  private *convert(): Task {
    const { disk } = this;
    const mark = yield* disk.get(OLD_MARK_KEY);
    if (mark === undefined) return;
    for (const kind of ['page', 'block', 'garbage', 'value'] as const) disk.dropRange(rangeOf(kind));
    const marks = [
      { key: OLD_MARK_KEY, value: undefined },
      { key: MARK_KEY, value: mark },
    ];
    disk.discard([rangeOf('order')], marks);
    yield* disk.whenWritten(disk.lastTicket);
  }

  private *each(range: OrderedRange, visit: (entry: OrderedEntry) => void): Task {
    for (let { from } = range; ;) {
      const entries = yield* this.disk.page({ from, to: range.to }, LOAD_STEP);
      for (const entry of entries) visit(entry);
      if (isLastPage(entries, LOAD_STEP)) return;
      from = keyAfter(entries[entries.length - 1].key);
    }
  }

  /** Loads one entry of kind `store`, `shard` or `cleared`. */
  private restore({ key, value }: OrderedEntry, orphans: Set<number>, nowMs: number): void {
    const { storeId, partition } = key.length > 3 ? readShard(key) : { storeId: key[1] * 256 + key[2], partition: -1 };
    const store = this.stores.get(storeId);
    if (store === undefined) orphans.add(storeId);
    if (store === undefined || partition >= store.shards.length) return;
    const reader = new ByteReader(value);
    if (partition < 0) {
      store.floorMs = reader.u53();
      return;
    }
    const shard = store.shards[partition];
    if (key.length > 5) {
      shard.clears.push(decodeCleared(key, value));
      return;
    }
    shard.decode(reader, store.floorMs, nowMs);
    const { recent } = this;
    recent.nextBlock = Math.max(recent.nextBlock, shard.loadsFromBlock);
    recent.nextRun = Math.max(recent.nextRun, ...shard.runs.map(({ id }) => id + 1));
  }

  private end(shard: ShardHistory): void {
    if (shard.recent !== undefined) this.recent.forget(shard.recent);
    Object.assign(shard, {
      sinceMs: 0,
      loose: new Extent(),
      runs: [],
      layout: shard.layout + 1,
      hasBases: false,
      clears: [],
      resets: shard.resets + 1,
      awaitsHistory: true,
      fetch: 'none',
    });
  }

  private discard(ranges: readonly OrderedRange[]): void {
    this.disk.discard(ranges);
    this.recent.dropBlocks();
  }
}

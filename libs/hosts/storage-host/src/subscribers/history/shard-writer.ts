/** Changes a shard's history over many steps. It writes nothing more once that history has been discarded. */
import { BEGINNING, keyAfter, type KeyRange } from '#libs/data/history';
import type { OrderedEntry } from '#libs/foundation/ports';
import { type HistoryDisk, isLastPage } from './history-disk.js';
import { type HistoryIndex, HistoryWrites, type ShardHistory, type StoreHistory } from './history-index.js';
import type { Task } from './task.js';

const REMOVAL_STEP = { maxEntries: 512, maxBytes: 1024 * 1024 };

export class ShardWriter {
  readonly shard: ShardHistory;
  private readonly resets: number;

  constructor(
    private readonly parts: { readonly disk: HistoryDisk; readonly historyIndex: HistoryIndex },
    readonly store: StoreHistory,
    readonly partition: number,
  ) {
    this.shard = store.shards[partition];
    this.resets = this.shard.resets;
  }

  get isCurrent(): boolean {
    return this.parts.historyIndex.stores.get(this.store.storeId) === this.store && this.shard.resets === this.resets;
  }

  /** Stores a version or a part, without a new entry in the time order. */
  *put(entry: OrderedEntry, replaced?: OrderedEntry): Task {
    if (!this.isCurrent) return;
    const writes = new HistoryWrites();
    if (replaced !== undefined) writes.removeVersion(this.store, this.partition, replaced);
    writes.putVersion(this.store, this.partition, BEGINNING, entry);
    yield* this.parts.disk.write(writes.finish());
  }

  /** Removes the versions and parts of a range. The last step is added to `batch`, if there is one. */
  *removeAll(range: KeyRange, batch?: HistoryWrites): Task {
    const { disk } = this.parts;
    let entries = yield* disk.page(range, REMOVAL_STEP);
    while (entries.length > 0) {
      const from = keyAfter(entries[entries.length - 1].key);
      const next = isLastPage(entries, REMOVAL_STEP) ? [] : yield* disk.page({ from, to: range.to }, REMOVAL_STEP);
      if (!this.isCurrent) return;
      const writes = (next.length === 0 ? batch : undefined) ?? new HistoryWrites();
      for (const entry of entries) writes.removeVersion(this.store, this.partition, entry);
      if (writes !== batch) yield* disk.write(writes.finish());
      entries = next;
    }
  }
}

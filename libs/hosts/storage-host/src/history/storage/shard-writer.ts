/** A shard's history that is changed over many steps. Nothing more may be written once that history has been discarded. */
import type { HistoryIndex } from './history-index.js';
import type { ShardHistory, StoreHistory } from './store-history.js';

export class ShardWriter {
  readonly shard: ShardHistory;
  private readonly resets: number;

  constructor(
    private readonly parts: { readonly historyIndex: HistoryIndex },
    readonly store: StoreHistory,
    readonly partition: number,
  ) {
    this.shard = store.shards[partition];
    this.resets = this.shard.resets;
  }

  get isCurrent(): boolean {
    return this.parts.historyIndex.stores.get(this.store.storeId) === this.store && this.shard.resets === this.resets;
  }
}

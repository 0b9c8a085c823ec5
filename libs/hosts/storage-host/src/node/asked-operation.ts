import type { EntryHistory, HistoryValues, Request } from '#libs/commands';
import type { Author } from '#libs/data/events';
import type { StoreShards } from '../stores/store-shards.js';
import type { MovedHistories } from './moved-histories.js';

/** The operation on whose behalf history is read. */
export interface AskedOperation {
  readonly store: StoreShards;
  readonly partition: number;
  readonly database: number;
  readonly request: Request;
  readonly nowMs: number;
  /** Undefined if the gateway has named none. */
  readonly author: Author | undefined;
  /** Makes the operation also queue under this name, if it waits. */
  awaitKey(name: string): void;
}

/** The node's entry history, as the request path and replication use it. */
export interface EntryHistories extends MovedHistories {
  /** Returns the history as this operation sees it. The returned object is reused. */
  of(asked: AskedOperation): EntryHistory;
  /** Whether this node may still have to fetch history of the partition from other owners. */
  isArriving(partition: number): boolean;
  /** Returns the state of a store's history in the partitions that this node serves. */
  report(store: StoreShards): HistoryValues;
  /** Returns warnings for operators. */
  notices(): readonly string[];
}

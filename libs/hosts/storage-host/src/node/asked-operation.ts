import type { EntryHistory, Request } from '#libs/commands';
import type { StoreShards } from '../stores/store-shards.js';
import type { MovedPasts } from './moved-pasts.js';

/** What is asked for of the past: an operation as the keyspace has it. */
export interface AskedOperation {
  readonly store: StoreShards;
  readonly partition: number;
  readonly database: number;
  readonly request: Request;
  readonly nowMs: number;
}

/** What entries were, for those who execute operations, too. */
export interface EntryPasts extends MovedPasts {
  /** The past as this operation sees it; one object serves all. */
  of(asked: AskedOperation): EntryHistory;
  /** Whether other owners of the partition have, or may have, histories that this node is to get from them. */
  isArriving(partition: number): boolean;
  /** What people should know of. */
  notices(): readonly string[];
}

/** What HISTORY-FORGET needs of a node and the operation's store, with or without a history. */
export interface ShardErasure {
  /** No change on this node is later than this time. */
  readonly latestMs: number;
  /** The time of the latest marker that this node knows. */
  readonly markerMs: number;
  readonly hasHistory: boolean;
  /** Whether active expiry has yet to remove entries that had expired by this time. */
  hasExpired(byMs: number): boolean;
}

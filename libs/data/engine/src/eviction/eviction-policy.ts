/**
 * The interface between the engine and an eviction policy. The policy is notified whenever a record is inserted, used,
 * moved or removed, and chooses the next victims. It never removes a record itself: the visitor of {@link
 * EvictionPolicy.evict} does, because a removal is an event that the primary decides.
 *
 * A record is identified by its shard (see ShardState) and its address in the shard's log. `bytes` and `at` locate its
 * first byte (for a long entry, that of its stub). The two highest bits of that byte, and the bytes in front of the
 * record, belong to the policy.
 */

/** Which entries may be evicted: all, or those that have an expiry. */
export type EvictionScope = 'all' | 'volatile';

export interface PolicySettings {
  /** Defaults to 'all'. */
  readonly scope?: EvictionScope;
  /** session: how long an unused entry is kept, in milliseconds; 0 or undefined for no limit. */
  readonly idleTtlMs?: number;
  /** s3-fifo, w-tinylfu: an entry's cost, in place of its stored size. Must not change while the entry is stored. */
  readonly costOf?: (ref: number) => number;
  /** s3-fifo, w-tinylfu: the total cost of all entries in a full store. Defaults to the cost of the current entries. */
  readonly capacity?: number;
}

/** Receives an eviction victim. It may remove that entry and no other. */
export type VictimVisitor = (partition: number, ref: number) => void;

export interface EvictionPolicy {
  /** The page layout that the policy needs if no times are kept: an index into FRONT_BYTES in page-table.ts. */
  readonly layout: number;
  /** Whether the policy tracks every record, and so must learn the records of an earlier policy. */
  readonly mustLearn: boolean;
  /** Whether the policy uses both queues of a shard. */
  readonly usesBothQueues: boolean;
  /** Bytes of the store's budget that the policy uses. */
  readonly memoryBytes: number;
  /** The queue that a new entry belongs to. */
  queueFor(hash: number, bodyLength: number): number;
  /** A client looked up an entry that does not exist. */
  missed(hash: number): void;
  /** A new record has been written. `nowMs` is the latest time that the engine has been given. */
  inserted(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void;
  /**
   * Registers a record that predates the policy or, if `wasKnown`, a record of a loose page in a partition whose
   * evictions this node now decides.
   */
  learn(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number, wasKnown: boolean): void;
  /** A record was read or overwritten in place. `address` is -1 for a read. */
  hit(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void;
  /** A record's length is about to change in place (-1), or has changed (1). */
  resizing(shard: number, address: number, bytes: Uint8Array, at: number, sign: 1 | -1): void;
  /**
   * A record is about to become a hole and can still be read. `isKnown` is false if the policy has not learned it yet.
   */
  removing(shard: number, address: number, bytes: Uint8Array, at: number, isKnown: boolean): void;
  /** The record just inserted at `address` encodes the same entry as the known one at `old`, which is removed next. */
  recoded(shard: number, address: number, old: number): void;
  /**
   * A shard has been cleared. {@link removing} was called for each record, but the removed records stayed in the log
   * until the end.
   */
  cleared(shard: number): void;
  /**
   * Cleaning has moved a page's live records in order, with the bytes in front of them. The records of `page` are now
   * in `target` (the same page if it was only compacted), starting at `from`. A record at offset o moved to
   * `offsets[o]`.
   */
  pageMoved(shard: number, page: number, target: number, from: number, offsets: Uint16Array, isKnown: boolean): void;
  /** This node has started or stopped deciding a partition's evictions. */
  evictableChanged(partition: number): void;
  /** The engine has added empty overflow shards. */
  shardsAdded(): void;
  /** Offers up to `maxEntries` victims with bounded work, and returns how many. */
  evict(maxEntries: number, nowMs: number, visit: VictimVisitor): number;
  /** Offers up to `maxEntries` entries that have not been used for too long. */
  collectIdle(maxEntries: number, nowMs: number, visit: VictimVisitor): number;
  /** Returns the time of an entry's last use, or 0 if it is unknown. */
  idleSinceMs(bytes: Uint8Array, at: number): number;
  /** An estimate of an entry's recent uses, or undefined if the policy does not count them. */
  frequencyOf(bytes: Uint8Array, at: number): number | undefined;
  /** Frees the policy's memory. No other method is called afterwards. */
  dispose(): void;
}

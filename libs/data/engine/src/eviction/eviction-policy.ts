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
  /** By default 'all'. */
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
  /** How a record's page must be laid out where no times are kept: an index of FRONT_BYTES in page-table.ts. */
  readonly layout: number;
  /** Whether it keeps an account of every record, so that those of an earlier policy must be made known to it. */
  readonly mustLearn: boolean;
  /** Whether it keeps records in both queues of a shard. */
  readonly usesBothQueues: boolean;
  /** Bytes that it holds of the store's budget. */
  readonly memoryBytes: number;
  /** Pages that it can name in each shard. */
  readonly maxPages: number;
  /** The queue that a new entry belongs to. */
  queueFor(hash: number, bodyLength: number): number;
  /** A client has looked for an entry that is not there. */
  missed(hash: number): void;
  /** A new record has been written; `nowMs` is the latest time that the engine has heard of. */
  inserted(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void;
  /**
   * A record that was there before the policy, or (`wasKnown`) one of a loose page, whose partition this node has come to
   * decide about.
   */
  learn(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number, wasKnown: boolean): void;
  /** A record was read, or overwritten where it is; `address` is -1 for a read. */
  hit(shard: number, address: number, bytes: Uint8Array, at: number, nowMs: number): void;
  /** A record's length is about to change where it lies (-1), or has changed (1). */
  resizing(shard: number, address: number, bytes: Uint8Array, at: number, sign: 1 | -1): void;
  /** A record is about to become a hole; it still lies there. `isKnown` is false where the policy has not learnt it yet. */
  removing(shard: number, address: number, bytes: Uint8Array, at: number, isKnown: boolean): void;
  /** All records of a shard are gone, each after its own {@link removing}, while others still lay there that had gone before. */
  cleared(shard: number): void;
  /**
   * Cleaning has moved a page's live records, fronts and all, in their order: those of `page` now lie in `target` (the same
   * page where it was only compacted) from `from` on; a record that had offset o has `offsets[o]`.
   */
  pageMoved(shard: number, page: number, target: number, from: number, offsets: Uint16Array, isKnown: boolean): void;
  /** Whether a partition's victims are wanted has changed. */
  evictableChanged(partition: number): void;
  /** Offers up to `maxEntries` victims, in bounded work, and answers how many. */
  evict(maxEntries: number, nowMs: number, visit: VictimVisitor): number;
  /** Offers up to `maxEntries` entries that have not been used for too long. */
  collectIdle(maxEntries: number, nowMs: number, visit: VictimVisitor): number;
  /** When an entry was used last, or 0 where that is not known. */
  idleSinceMs(bytes: Uint8Array, at: number): number;
  /** An estimate of an entry's recent uses, or undefined if the policy does not count them. */
  frequencyOf(bytes: Uint8Array, at: number): number | undefined;
  /** Gives its memory back; it hears nothing afterwards. */
  dispose(): void;
}

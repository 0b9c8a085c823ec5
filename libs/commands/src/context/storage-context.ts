import type { MemberStats, TableStore } from '#libs/control/cluster';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { EntryHistory } from '../history/entry-history.js';
import type { Checkpoints } from './checkpoints.js';
import type { Collection, CollectionAccess } from './collections.js';
import type { Cuts } from './cuts.js';
import type { PartitionRelocation } from './relocations.js';
import type { EncodingThresholds } from './encoding-thresholds.js';
import type { Request } from '../arguments/request.js';
import type { StoreReport } from '../store/store-report.js';
import type { ShardErasure } from './shard-erasure.js';
import type { NodeSearch } from '../search/node-search.js';

/** The type code of strings. collections.ts has the others. */
export const STRING_TYPE = 0;

/** A handle to an entry, or {@link ABSENT}. Valid only until the next change to the keyspace. */
export type EntryRef = number;
export const ABSENT: EntryRef = 0;

/** An entry as byte ranges of the engine's memory. Valid only until the next change to the keyspace. */
export interface EntryView {
  readonly buffer: Uint8Array;
  readonly keyOffset: number;
  readonly keyLength: number;
  readonly valueOffset: number;
  readonly valueLength: number;
  readonly database: number;
  /** {@link STRING_TYPE} or a collection type. */
  readonly type: number;
  /** Unix time in milliseconds, or 0 if the entry does not expire. */
  readonly expiresAtMs: number;
  /** The low 16 bits of the shard's sequence at the entry's last change. */
  readonly version: number;
}

/** The memory and usage figures of an entry. A figure that the store's policy does not keep is undefined. */
export interface EntryUsage {
  /** The entry's record, the policy's bookkeeping and the index slot. */
  readonly bytes: number;
  /** An estimate of the recent uses. */
  readonly frequency: number | undefined;
  /** The time of the last use, in Unix milliseconds. */
  readonly usedAtMs: number | undefined;
}

/** A value of at least this size is in every sample. */
export const LARGE_VALUE_BYTES = 1024 * 1024;

export interface KeyFilter {
  accepts(key: Pick<EntryView, 'buffer' | 'keyOffset' | 'keyLength' | 'database'>): boolean;
}

/** A label with one of these values. */
export interface LabelChoice {
  readonly name: string;
  readonly values: ReadonlySet<string>;
}

/** Returns how many entries to sample from a partition with this many keys. */
export type SampleSize = (partitionKeys: number) => number;

/** An entry in a sample. The view is valid during the visit only. */
export interface SampledEntry {
  readonly view: EntryView;
  /** The number of entries that this one stands for: the inverse of its chance to be sampled. */
  readonly standsFor: number;
  readonly bytes: number;
  /** True for a collection whose `bytes` are extrapolated from some of its nodes. */
  readonly isEstimated: boolean;
  /** The length of a value that is only in the disk tier. */
  readonly diskBytes: number;
  /** Includes the store's idle timeout and maximum TTL. */
  readonly expires: boolean;
}

/** Why an entry is removed. The removal event records the cause. */
export type RemovalCause = 'deleted' | 'expired' | 'evicted';

/** As an expiry argument: keep the entry's current expiry. */
export const KEEP_TTL = -1;

export const NO_DIGESTS = 'ERR this storage node has no hash functions';
/** As an expiry: the entry does not expire. */
export const NO_EXPIRY = 0;

/**
 * A command's access to the keys of one operation. Each change is checked, recorded as an event and then applied, so
 * commands never touch the engine. A key is identified by its argument index in the request.
 */
export interface Keyspace extends CollectionAccess {
  /** Undefined unless the store has had a relocation. */
  placement(): TableStore['placement'];
  /** Returns the key's partition, and the epoch and sequence of the last record in its log. */
  logPositionOf(keyIndex: number): readonly [partition: number, epoch: number, sequence: number];
  /** The number of partitions in the cluster. */
  partitionCount(): number;
  /**
   * Finds an entry for a read. An expired entry is removed and reported as ABSENT. Counts a hit or a miss, and marks
   * the entry as used for the eviction policy.
   */
  lookup(keyIndex: number): EntryRef;
  /** Like `lookup`, but does not mark the entry as used. For commands such as TTL, EXISTS and TYPE. */
  peek(keyIndex: number): EntryRef;
  /** Like `lookup`, but counts no hit or miss, because Redis counts them only for reads. */
  lookupForWrite(keyIndex: number): EntryRef;
  /**
   * Returns when the entry expires, or NO_EXPIRY: the earlier of its own expiry and the end of the store's idle
   * timeout.
   */
  effectiveExpiryMs(keyIndex: number, ref: EntryRef): number;
  /** Returns the entry's creation time in Unix milliseconds, or 0 if the store does not track it. */
  createdAtMs(keyIndex: number, ref: EntryRef): number;
  /** Returns when the entry's value or expiry last changed, to the second, or 0 if the store does not track it. */
  modifiedAtMs(keyIndex: number, ref: EntryRef): number;
  usage(keyIndex: number, ref: EntryRef): EntryUsage;
  /** Returns a view of the entry. The next call overwrites the view. */
  view(ref: EntryRef): EntryView;
  /**
   * Stores a string. `value` may be the request, a scratch buffer or an entry's view, which is copied before anything
   * changes. `expiresAtMs` is a time, NO_EXPIRY or KEEP_TTL.
   *
   * Returns false, with nothing changed, if the store lacks memory. The command must then return without replying:
   * either the error reply has been written, or the operation will run again.
   */
  setString(keyIndex: number, value: Uint8Array, offset: number, length: number, expiresAtMs: number): boolean;
  /**
   * Overwrites a string that a lookup returned, or creates an absent one, from index `start` on. A shorter string is first padded with zeros, and
   * the expiry is kept. Where possible, only the changed bytes are logged. Returns false as `setString` does.
   */
  setRange(keyIndex: number, ref: EntryRef, start: number, bytes: Uint8Array): boolean;
  /**
   * Reserves memory for the key-value pairs in the arguments from `first` up to `end`, so that either all or none of them
   * are stored. Call it before setting the first pair. Returns false as `setString` does.
   */
  admitPairs(first: number, end: number, setsExpiry: boolean): boolean;
  /** Removes an entry that a lookup returned. */
  remove(keyIndex: number, ref: EntryRef, cause: RemovalCause): void;
  /** Deletes a key without reading its value. Returns false if the key does not exist. */
  delete(keyIndex: number): boolean;
  /** Reports a request to remove a key or some of its elements. If the key is absent, UNDO does not bring it back. */
  noteMissedDeletion(keyIndex: number): void;
  /** Sets the entry's expiry; NO_EXPIRY removes it. Returns false as `setString` does. */
  setExpiry(keyIndex: number, ref: EntryRef, expiresAtMs: number): boolean;
  /** The number of databases in the store. */
  readonly databases: number;
  /** Counts the entries of the connection's database in the operation's partitions. */
  size(): number;
  /** Counts them for each database of the store that has any. */
  sizes(): [database: number, keys: number][];
  /** Empties the connection's database, or the whole store, in the operation's partitions. */
  clear(scope: 'database' | 'store'): void;
  /**
   * Exchanges the entries of two different databases. The operation must cover all partitions. Returns the text of an
   * error, with nothing changed, if the databases are too large.
   */
  swapDatabases(first: number, second: number): string | undefined;
  /** Returns a random entry of the connection's database in the operation's partitions, or ABSENT. */
  random(): EntryRef;
  /**
   * Visits about `count` entries of the connection's database, starting at `cursor`, in an order that does not depend
   * on the memory layout. Returns the next cursor, which is below 2^53. Cursor 0 starts and ends a scan. `visit` must
   * not change the keyspace.
   */
  scan(cursor: number, count: number, visit: (view: EntryView) => void): number;
  /** Visits every unexpired entry of the connection's database in the operation's partitions, or in one of their slots. */
  forEach(visit: (view: EntryView) => void, slot?: number): void;
  /**
   * Visits a sample of the unexpired entries that the filter accepts, in all databases of the operation's first partition. It visits
   * up to about `size` entries and prefers the larger ones, but leaves out none of {@link LARGE_VALUE_BYTES}.
   */
  sample(size: SampleSize, filter: KeyFilter, visit: (entry: SampledEntry) => void): void;
  /**
   * Visits the unexpired time series of the connection's database in the operation's partitions that meet at least the most
   * selective choice. `visit` must not use another collection.
   */
  forEachLabelled(choices: readonly LabelChoice[], visit: (key: string, elements: Collection) => void): void;
  /** Copies an entry and its expiry over another key, in any database. Returns false as `setString` does. */
  copy(sourceIndex: number, ref: EntryRef, targetIndex: number, targetDatabase: number): boolean;
  /** Like {@link copy}, and removes the source. Both keys are unchanged if it returns false. */
  move(sourceIndex: number, ref: EntryRef, targetIndex: number, targetDatabase: number): boolean;
  /**
   * Returns the encoded filter of the store for the operation's first partition. Returns `same` if the filter still has
   * `knownVersion`, and undefined if there is no filter or it exceeds `maxBytes`.
   */
  filterCopy(knownVersion: string, maxBytes: number): Uint8Array | 'same' | undefined;
  /**
   * Pins a large value so that it can be read in place, even if its entry changes later. Returns false if the caller
   * must copy the value instead.
   */
  share(ref: EntryRef): boolean;
  /**
   * Finds an entry in any database of the store, without counting a hit or a miss. A command that passes another
   * database than the connection's must set `crossesDatabases` in its row.
   */
  lookupInDatabase(keyIndex: number, database: number): EntryRef;
  /** Calls `use`, during which `database` counts as the connection's. The command must set `crossesDatabases` in its row. */
  inDatabase<Result>(database: number, use: () => Result): Result;
  /**
   * Calls `read`, during which key index 0 stands for `key`. The command must set `readsOtherKeys` in its row. Returns the
   * text of an error instead if the key is outside the operation's partitions, or might be on disk.
   */
  withOtherKey(key: Uint8Array, read: () => void): string | undefined;
}

/** The input of a storage command. One object serves all operations, so a command must not retain any part of it. */
export interface StorageContext {
  readonly request: Request;
  /** Each operation writes exactly one reply. */
  readonly reply: ReplyWriter;
  readonly keyspace: Keyspace;
  /** The node's time in Unix milliseconds. It is read once per batch and never goes backwards. */
  readonly nowMs: number;
  /** How far `nowMs` is ahead of the wall clock after that clock was set back. See `expiryArgument`. */
  readonly aheadMs: number;
  /** The connection's database. */
  readonly database: number;
  /** True if a script has called the command. */
  readonly isInScript?: boolean;
  /** True if the command's changes take effect together with those of its follow-ups. */
  readonly isInTransaction: boolean;
  /** True if the command's destination is in another partition. See `storeResult`. */
  readonly sendsResult?: boolean;
  readonly limits: { readonly maxValueBytes: number };
  readonly encodingThresholds: EncodingThresholds;
  /** The cluster's feature level. */
  readonly featureLevel: number;
  /** Undefined if the node was built without hash functions. */
  readonly digests: { xxh3(bytes: Uint8Array): string } | undefined;
  /** The history of entries. Undefined if the node has no persistence. */
  readonly history: EntryHistory | undefined;
  readonly erasure: ShardErasure;
  /** The id of this storage node. */
  readonly nodeId: string;
  /** Builds this node's report on each store. */
  readonly storeReports: () => readonly StoreReport[];
  /** Builds this node's statistics, as for a heartbeat. Those by database describe this store, or `default`. */
  readonly nodeStats: (storeId?: number) => MemberStats;
  /** Resets this node's statistics for commands, keys, stores and filters. */
  readonly resetStatistics: () => void;
  /** The checkpoints of this node. */
  readonly checkpoints: Checkpoints;
  readonly cuts: Cuts;
  readonly relocation: PartitionRelocation;
  readonly search: NodeSearch;
  /**
   * Replies with the number of replicas that have every write to the store in the operation's partitions. The reply is
   * sent when `count` replicas do, after `timeoutMs`, or at once if there are fewer than `count` replicas.
   * The number leaves out the nodes whose ids are in `ignored`.
   */
  awaitReplicas(count: number, timeoutMs: number, ignored: readonly string[]): void;
  /**
   * A write with the route `split` must call this after each key, in order, because each partition keeps its own reply for
   * a failover. `count` is what the key adds to an integer reply. Without it, the key's reply is OK.
   */
  endKey(count?: number): void;
  /**
   * Returns a buffer of at least `bytes` bytes for building a value, valid until the next call. Check `limits` before
   * asking for more than the size of the inputs.
   */
  scratch(bytes: number): Uint8Array;
}

import { NO_EXPIRY, type Request, requestOfWords, type StorageCommand } from '#libs/commands';
import { type EntryRef, EntryView } from '#libs/data/engine';
import { assert, errorText } from '#libs/foundation/kernel';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { StoreShards } from '../stores/store-shards.js';

/** The value of {@link OperationScope.partition} for an operation that spans several partitions. */
const SEVERAL_PARTITIONS = -1;
const INITIAL_PARTITION_CAPACITY = 16;

/**
 * The operation that is being executed: its store, arguments, database, time and partitions. All parts of the keyspace
 * share one instance, which is rebound for every operation.
 */
export class OperationScope {
  store!: StoreShards;
  request!: Request;
  /** The command whose handler has run last. */
  command: StorageCommand | undefined = undefined;
  /** Whether the running handler uses no more than `StoreEngine.readHead` shows. */
  readsHeads = false;
  database = 0;
  nowMs = 0;
  /** The operation's only partition. Negative if it has several. */
  partition = 0;
  /** The first {@link partitionCount} elements are the operation's partitions. */
  partitions: Uint16Array = new Uint16Array(INITIAL_PARTITION_CAPACITY);
  partitionCount = 0;
  /**
   * Set when a lookup finds an expired entry and must leave it: on a replica, or under a lock. {@link bind} does not
   * clear it: the caller that needs it does.
   */
  hasMetExpired = false;
  /** Whether the operation's only partition also holds copies of keys from other partitions. {@link bind} does not clear it. */
  hasImports = false;
  /** Whether the operation's changes are kept as a draft, to be applied later. {@link bind} does not clear it. */
  isInDraft = false;
  /** The bytes of records that a transaction may still add. Infinity for other operations. {@link bind} does not clear it. */
  spareBytes = Infinity;
  /** Set when a write was refused because of {@link spareBytes}. The transaction must then fail. */
  isTooLarge = false;
  /** The key argument that the operation last looked up for a write, or 0. See {@link KeyLookup.findAgain}. */
  foundIndex = 0;
  /** The expiry of a key that the operation creates by pushing back the elements of a blocking pop. */
  restoredExpiryMs = NO_EXPIRY;
  /** The view through which commands read entries. Every read overwrites it. */
  readonly entry = new EntryView();
  /** If {@link partitions} has one element for each key, in their order: the arguments per key. Otherwise 0. */
  private keyStep = 0;
  /** The key argument that was hashed last, or 0, and its partition. A command asks for it several times per key. */
  private hashedIndex = 0;
  private hashedPartition = 0;

  constructor(public ownership: PartitionOwnership) {}

  /** Whether a full store allows the command. See overdraft.ts. */
  get mayOverdraw(): boolean {
    return this.command?.flags.includes('denyoom') === false;
  }

  /** Starts an operation on one partition. {@link addPartition} adds more. */
  bind(store: StoreShards, request: Request, database: number, partition: number, nowMs: number): void {
    this.store = store;
    this.request = request;
    this.database = database;
    this.nowMs = nowMs;
    this.partition = partition;
    this.partitions[0] = partition;
    this.partitionCount = 1;
    this.readsHeads = false;
    this.restoredExpiryMs = NO_EXPIRY;
    this.foundIndex = 0;
    this.hashedIndex = 0;
    this.keyStep = 0;
  }

  /**
   * Call this if all arguments are keys, each followed by `step - 1` values, and the partitions have been added in the order
   * of their first keys. If no two keys share a partition, none needs to be hashed.
   */
  orderByKeys(step: number): void {
    if (this.partitionCount * step === this.request.count - 1) this.keyStep = step;
  }

  /** Clears the state that {@link bind} keeps between the commands of a transaction. */
  endTransaction(): void {
    this.hasImports = false;
    this.isInDraft = false;
    this.spareBytes = Infinity;
    this.isTooLarge = false;
  }

  addPartition(partition: number): void {
    if (this.partitionCount === this.partitions.length) {
      const grown = new Uint16Array(this.partitions.length * 2);
      grown.set(this.partitions);
      this.partitions = grown;
    }
    this.partitions[this.partitionCount++] = partition;
    this.partition = SEVERAL_PARTITIONS;
  }

  /** See `Keyspace.withOtherKey`. */
  withOtherKey(key: Uint8Array, read: () => void): string | undefined {
    const { request, partitions, partitionCount } = this;
    if (this.store.tier !== undefined) return 'ERR a tiered store cannot read keys that the request does not name';
    const partition = this.store.partitionOf(key, 0, key.length);
    if (!this.hasImports && !partitions.subarray(0, partitionCount).includes(partition)) return errorText('CROSS_SLOT');
    this.request = requestOfWords([key]);
    try {
      read();
    } finally {
      this.request = request;
    }
    return undefined;
  }

  /** Saves the entry of a key argument before it changes, if a transaction or a backup is running. */
  beforeChange(partition: number, database: number, keyIndex: number, found?: EntryRef): void {
    const { store, request } = this;
    store.beforeChange(
      partition,
      database,
      request.buffer,
      request.offsets[keyIndex],
      request.lengths[keyIndex],
      found,
    );
  }

  /** Returns the partition of a key argument. The key is hashed only if the operation spans several partitions. */
  partitionOf(keyIndex: number): number {
    if (this.partition >= 0) return this.partition;
    // Index 0 can stand for any key.
    if (keyIndex === 0) return this.hash(keyIndex);
    const { keyStep } = this;
    if (keyStep > 0) return this.partitions[keyStep === 1 ? keyIndex - 1 : ((keyIndex - 1) / keyStep) | 0];
    return keyIndex === this.hashedIndex ? this.hashedPartition : this.hash(keyIndex);
  }

  private hash(keyIndex: number): number {
    const { buffer, offsets, lengths } = this.request;
    const partition = this.store.partitionOf(buffer, offsets[keyIndex], lengths[keyIndex]);
    assert(this.ownership.isServing(partition), 'a key is in a partition that this node does not serve');
    this.hashedIndex = keyIndex;
    this.hashedPartition = partition;
    return partition;
  }
}

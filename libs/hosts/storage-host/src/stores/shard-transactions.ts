/**
 * A store's transactions that span partitions, and the keys that they lock.
 *
 * Prepared and decided transactions are shard state: records carry them to the log, replicas and snapshots, so a new
 * primary has their locks before it serves. Drafts exist only in the primary's memory. A record may be applied twice,
 * provided that all later records are applied again as well.
 */
import {
  type DecidedTransaction,
  type PreparedTransaction,
  type TransactionRecord,
  withoutKeys,
} from '#libs/data/events';
import { ALL_DATABASES, assertNever, latin1Text } from '#libs/foundation/kernel';
import type { WatchItem } from '#libs/protocol/wire';
import type { DraftChanges, HeldNotification } from './draft-changes.js';
import { TransactionMap } from './transaction-map.js';

/** An estimate of the memory of a lock, apart from its key. */
const LOCK_BYTES = 96;
const NO_KEYS: readonly string[] = [];

export type { HeldNotification };

/** A transaction's changes in one partition so far. None of them is in the engine or the log. */
export interface Draft {
  readonly stage: 'draft';
  readonly partition: number;
  readonly id: string;
  /** The partition's epoch. The draft ends with it. */
  readonly epoch: number;
  readonly startedAtMs: number;
  /** The transaction will change nothing. */
  readonly onlyReads: boolean;
  /** The time that the first step has asked for, or else the node's time then. All steps use it, so no key expires between them. */
  readonly nowMs: number;
  /** The monotonic time of the last step. */
  usedAtMs: number;
  steps: number;
  /** The locked keys as Latin-1 text. */
  readonly keys: string[];
  readonly changes: DraftChanges;
  readonly watches: WatchItem[];
  /** The length of the records that {@link ShardTransactions.bytes} includes. */
  countedBytes: number;
  /** The memory that its changes will take beyond the length of their records. */
  grownBytes: number;
}

export type LockHolder = Draft | PreparedTransaction;

export class ShardTransactions {
  /** The holder of each locked key, by the key's Latin-1 text. A lock covers the key in all databases. */
  readonly locks = new Map<string, LockHolder>();
  /** The memory of drafts and prepared transactions. */
  bytes = 0;
  /** The memory that the changes of this node's drafts will take, also once they are prepared, and each one's part of it. */
  pendingBytes = 0;
  private readonly pending = new TransactionMap<number>();
  private readonly holders = new TransactionMap<LockHolder>();
  private readonly decisions = new TransactionMap<DecidedTransaction>();
  /** The locked keys for which operations wait, and those of them that have been unlocked. */
  private readonly contended = new Set<string>();
  private readonly unlocked = new Set<string>();

  get isEmpty(): boolean {
    return this.holders.isEmpty && this.decisions.isEmpty && this.unlocked.size === 0;
  }

  isLocked(key: Uint8Array, offset: number, length: number): boolean {
    return this.locks.size > 0 && this.locks.has(latin1Text(key, offset, length));
  }

  /** Returns the transaction's draft or prepared state. */
  holder(partition: number, id: string): LockHolder | undefined {
    return this.holders.get(partition, id);
  }

  decision(partition: number, id: string): DecidedTransaction | undefined {
    return this.decisions.get(partition, id);
  }

  all(): (LockHolder | DecidedTransaction)[] {
    return [...this.holders.all(), ...this.decisions.all()];
  }

  /** Returns the records that a snapshot of the partition must contain. */
  loggedIn(partition: number): (PreparedTransaction | DecidedTransaction)[] {
    return this.all().filter((each) => each.stage !== 'draft' && each.partition === partition) as ReturnType<
      ShardTransactions['loggedIn']
    >;
  }

  /** Returns the state that has taken the place of `logged`, which is the same object unless a flush has changed it. */
  current(logged: PreparedTransaction | DecidedTransaction): PreparedTransaction | DecidedTransaction | undefined {
    const current = (logged.stage === 'decided' ? this.decisions : this.holders).get(logged.partition, logged.id);
    return current?.stage === logged.stage ? current : undefined;
  }

  apply(record: TransactionRecord): void {
    switch (record.stage) {
      case 'prepared':
        return this.hold(record);
      case 'resolved':
        return this.release(record);
      case 'decided':
        this.decisions.set(record.partition, record.id, record);
        return;
      case 'forgotten':
        this.decisions.delete(record.partition, record.id);
        return;
      default:
        return assertNever(record);
    }
  }

  /** Locks the holder's keys. It replaces the transaction's earlier state, whose keys it must include. */
  hold(holder: LockHolder): void {
    const { partition, id } = holder;
    const earlier = this.holders.get(partition, id);
    if (earlier?.stage === 'draft') earlier.changes.release();
    this.bytes += bytesOf(holder) - bytesOf(earlier);
    this.holders.set(partition, id, holder);
    for (const key of holder.keys) this.locks.set(key, holder);
  }

  /** Locks further keys for a draft that is held, and counts its current changes. */
  extend(draft: Draft, keys: Iterable<string>, grownBytes = 0): void {
    draft.grownBytes += grownBytes;
    const { length } = draft.changes.records;
    const { partition, id } = draft;
    this.pendingBytes += length + draft.grownBytes - (this.pending.get(partition, id) ?? 0);
    this.pending.set(partition, id, length + draft.grownBytes);
    this.bytes += length - draft.countedBytes;
    draft.countedBytes = length;
    for (const key of keys) {
      if (this.locks.get(key) === draft) continue;
      this.locks.set(key, draft);
      this.bytes += key.length + LOCK_BYTES;
      draft.keys.push(key);
    }
  }

  /** Estimates the memory that a transaction's drafts in all partitions will take once they are committed. */
  draftedBytes(id: Draft['id']): number {
    let bytes = 0;
    for (const holder of this.holders.of(id))
      if (holder.stage === 'draft') bytes += holder.countedBytes + holder.grownBytes;
    return bytes;
  }

  /** Removes a draft or prepared transaction, and unlocks its keys. */
  release({ partition, id }: Pick<LockHolder, 'partition' | 'id'>): void {
    const holder = this.holders.get(partition, id);
    if (holder === undefined) return;
    this.holders.delete(partition, id);
    this.bytes -= bytesOf(holder);
    this.pendingBytes -= this.pending.get(partition, id) ?? 0;
    this.pending.delete(partition, id);
    if (holder.stage === 'draft') holder.changes.release();
    for (const key of holder.keys) {
      // A former primary can receive a prepared transaction for a key before it discards its own draft.
      if (this.locks.get(key) !== holder) continue;
      this.locks.delete(key);
      if (this.contended.delete(key)) this.unlocked.add(key);
    }
  }

  /** Makes {@link takeUnlocked} return the key once its lock ends. */
  awaitUnlock(key: string): void {
    this.contended.add(key);
  }

  /** Makes {@link takeUnlocked} return every key for which operations wait. */
  wakeAll(): void {
    if (this.contended.size === 0) return;
    for (const key of this.contended) this.unlocked.add(key);
    this.contended.clear();
  }

  /** Whether the operations that wait for the key will be woken when the turn ends. */
  isWaking(key: string): boolean {
    return this.unlocked.has(key);
  }

  takeUnlocked(): readonly string[] {
    if (this.unlocked.size === 0) return NO_KEYS;
    const keys = [...this.unlocked];
    this.unlocked.clear();
    return keys;
  }

  /**
   * Follows a flush. A prepared transaction cannot abort, so it counts as earlier than the flush and loses its changes to
   * the database. Drafts are discarded, and their transactions start again.
   */
  flush(partition: number, database: number): void {
    for (const holder of this.holders.all()) {
      if (holder.partition !== partition) continue;
      if (holder.stage === 'draft') this.release(holder);
      else {
        const records = withoutKeys(holder.records, (key) => database === ALL_DATABASES || key.database === database);
        this.hold({ ...holder, records });
      }
    }
  }

  /** Removes all state of a partition that this node discards. */
  clear(partition: number): void {
    for (const each of this.all()) {
      if (each.partition !== partition) continue;
      if (each.stage === 'decided') this.decisions.delete(each.partition, each.id);
      else this.release(each);
    }
  }
}

function bytesOf(holder: LockHolder | undefined): number {
  if (holder === undefined) return 0;
  let bytes = holder.stage === 'draft' ? holder.countedBytes : holder.records.length;
  for (const key of holder.keys) bytes += key.length + LOCK_BYTES;
  return bytes;
}

import type { RemovalCause } from '#libs/commands';
import { ABSENT, EntryView, type EntryRef } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import { ChangeNotes } from './change-notes.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoreShards } from './store-shards.js';
import type { StoreTier } from '../tier/store-tier.js';
import type { EvictionCause } from '../stats/store-statistics.js';

/** Takes entries away: decide, record the event, apply, count. Whatever the reason, an entry goes this way. */
export class EntryRemover {
  readonly notes: ChangeNotes;
  /**
   * While a start reads its log, what makes way goes without an event: nobody knows yet who leads which partition, and the next places in their sequences
   * are for what the log still has, or another primary.
   */
  isReadingLog = false;
  /** Entries that went so. */
  unrecorded = 0;
  /** Set while a transaction runs. No store then evicts or expires entries that a command has not asked for. */
  isPaused = false;
  private readonly entry = new EntryView();
  /** Of {@link collectExpired}, so that a call makes no closure. */
  private store!: StoreShards;
  private readonly expire = (partition: number, ref: EntryRef): void => {
    const { store } = this;
    if (store.decides(partition) && !this.isPinned(store, ref)) this.removeOwn(store, partition, ref, 'expired');
  };
  private readonly expireOnDisk = (partition: number, ref: EntryRef): void => {
    const { store } = this;
    if (store.tier !== undefined) this.removeFromDisk(store, store.tier, partition, ref, 'expired');
  };

  constructor(
    private readonly batch: EventBatch,
    private readonly statistics: StorageStatistics,
  ) {
    this.notes = new ChangeNotes(batch);
  }

  /** The key may lie in the entry itself: the event copies it before the entry goes. */
  remove(
    store: StoreShards,
    partition: number,
    ref: EntryRef,
    cause: RemovalCause,
    database: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): void {
    store.journal?.save(store, partition, database, key, keyOffset, keyLength);
    const old = store.isNoted ? this.notes.valueOf(store, ref) : undefined;
    const sequence = store.nextSequence(partition);
    this.batch.entryRemoved(store.definition.id, partition, sequence, cause, database, key, keyOffset, keyLength);
    if (store.isNoted) this.notes.add(store, partition, old);
    store.entries.remove(partition, ref, database, key, keyOffset, keyLength);
    if (cause === 'deleted') store.statistics.deletes++;
    else if (cause === 'expired') this.countExpired(store);
  }

  /** Removes up to `maxEntries` entries from memory whose time is over, where this node decides about them; answers how many. */
  collectExpired(store: StoreShards, maxEntries: number, nowMs: number): number {
    this.store = store;
    return store.engine.collectExpired(nowMs, maxEntries, this.expire);
  }

  /** The same for what a tiered store has on disk. */
  collectExpiredOnDisk(store: StoreShards, maxEntries: number, nowMs: number): number {
    this.store = store;
    return store.tier?.keys.collectExpired(nowMs, maxEntries, this.expireOnDisk) ?? 0;
  }

  /** Makes room in memory: what a tiered store can take to disk is not gone, so nobody hears of it. */
  evict(store: StoreShards, partition: number, ref: EntryRef, cause: EvictionCause): void {
    if (this.isPinned(store, ref)) return;
    if (store.tier !== undefined && store.tier.demote(partition, ref) !== 'refused') return;
    this.removeOwn(store, partition, ref, 'evicted');
    this.countEvicted(store, cause);
  }

  /** Deletes the entry of a key whose value is on disk, where it is; false where there is none, or its time was over. */
  deleteOnDisk(
    store: StoreShards,
    tier: StoreTier,
    partition: number,
    database: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
    nowMs: number,
  ): boolean {
    const ref = tier.find(partition, database, key, keyOffset, keyLength);
    if (ref === ABSENT) return false;
    const isExpired = store.isExpired(partition, -ref, nowMs);
    this.removeFromDisk(store, tier, partition, ref, isExpired ? 'expired' : 'deleted');
    return !isExpired;
  }

  /** Removes an entry whose value is on disk. */
  removeFromDisk(store: StoreShards, tier: StoreTier, partition: number, ref: EntryRef, cause: RemovalCause): void {
    tier.keys.read(ref, this.entry);
    const { database, buffer, keyOffset, keyLength } = this.entry;
    if (this.isReadingLog) this.unrecorded++;
    else {
      const sequence = store.nextSequence(partition);
      this.batch.entryRemoved(store.definition.id, partition, sequence, cause, database, buffer, keyOffset, keyLength);
      const before = store.definition.changes === 'values' ? 'left out' : undefined;
      if (store.isNoted) this.notes.add(store, partition, before);
    }
    tier.forget(partition, ref);
    if (cause === 'deleted') store.statistics.deletes++;
    else if (cause === 'expired') this.countExpired(store);
    else this.countEvicted(store, 'limit');
  }

  /** Whether eviction and active expiry must keep the entry, because it is locked or a transaction is running. */
  private isPinned({ engine, transactions }: StoreShards, ref: EntryRef): boolean {
    if (this.isPaused) return true;
    if (transactions.locks.size === 0) return false;
    const { entry } = this;
    engine.read(ref, entry);
    return transactions.isLocked(entry.buffer, entry.keyOffset, entry.keyLength);
  }

  private removeOwn(store: StoreShards, partition: number, ref: EntryRef, cause: RemovalCause): void {
    store.engine.read(ref, this.entry);
    const { database, buffer, keyOffset, keyLength } = this.entry;
    if (!this.isReadingLog) {
      return this.remove(store, partition, ref, cause, database, buffer, keyOffset, keyLength);
    }
    this.unrecorded++;
    store.entries.remove(partition, ref, database, buffer, keyOffset, keyLength);
  }

  private countEvicted(store: StoreShards, cause: EvictionCause): void {
    store.statistics.evicted[cause]++;
    this.statistics.evicted++;
  }

  private countExpired(store: StoreShards): void {
    store.statistics.expired++;
    this.statistics.expired++;
  }
}

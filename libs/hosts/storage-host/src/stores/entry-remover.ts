import type { RemovalCause } from '#libs/commands';
import { ABSENT, EntryView, type EntryRef } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import { partitionCell } from '#libs/protocol/wire';
import { ChangeNotes } from './change-notes.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoreShards } from './store-shards.js';
import type { StoreTier } from '../tier/store-tier.js';
import type { EvictionCause } from '../stats/store-statistics.js';

/**
 * Removes entries: it decides, records the event, applies it and counts it. Every removal goes through this class,
 * whatever its cause.
 */
export class EntryRemover {
  readonly notes: ChangeNotes;
  /**
   * Set during replay, when evictions record no event. The primaries are not known yet, and the next sequence numbers
   * belong to later log records or to another primary.
   */
  isReadingLog = false;
  /** The number of entries evicted without an event. */
  unrecorded = 0;
  /** The number of entries that were offered for eviction, and have stayed because of a lease. */
  leasedOffers = 0;
  /** Set while a transaction runs. No store then evicts or expires entries that a command has not asked for. */
  isPaused = false;
  /** Set while a draft's last command deletes keys. The entries stay, so that no value has to be saved or loaded for the undo. */
  onlyRecords = false;
  private readonly entry = new EntryView();
  /** The arguments of {@link collectExpired}, kept in fields so that a call allocates no closure. */
  private store!: StoreShards;
  private readonly expire = (partition: number, ref: EntryRef): void => {
    const { store } = this;
    if (store.decides(partition) && !this.isPinned(store, ref) && !this.isRelocated(store, partition, ref))
      this.removeOwn(store, partition, ref, 'expired');
  };
  private readonly expireOnDisk = (partition: number, ref: EntryRef): void => {
    if (this.store.decides(partition)) this.removeUnlocked(this.store, partition, ref, 'expired');
  };

  constructor(
    private readonly batch: EventBatch,
    private readonly statistics: StorageStatistics,
  ) {
    this.notes = new ChangeNotes(batch);
  }

  /** The key may point into the entry itself, because the event copies it before the entry is removed. */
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
    store.notifyObservers(partition, database, key, keyOffset, keyLength, cause === 'evicted');
    const stays = this.onlyRecords && cause === 'deleted';
    if (!stays) store.journal?.save(store, partition, database, key, keyOffset, keyLength);
    const old = store.isNoted ? this.notes.valueOf(store, ref) : undefined;
    const sequence = store.nextSequence(partition);
    this.batch.entryRemoved(store.definition.id, partition, sequence, cause, database, key, keyOffset, keyLength);
    if (store.isNoted) this.notes.add(store, partition, old);
    if (!stays) store.entries.remove(partition, ref, database, key, keyOffset, keyLength);
    if (cause === 'deleted') store.statistics.deletes++;
    else if (cause === 'expired') this.countExpired(store);
  }

  /** Removes up to `maxEntries` expired entries from memory, in partitions that this node serves. Returns how many. */
  collectExpired(store: StoreShards, maxEntries: number, nowMs: number): number {
    this.store = store;
    return store.engine.collectExpired(nowMs, maxEntries, this.expire);
  }

  /** Like {@link collectExpired}, for one entry that has expired. */
  removeExpired(store: StoreShards, partition: number, ref: EntryRef): void {
    this.store = store;
    this.expire(partition, ref);
  }

  /** Like {@link collectExpired}, for a tiered store's entries on disk. */
  collectExpiredOnDisk(store: StoreShards, maxEntries: number, nowMs: number): number {
    this.store = store;
    return store.tier?.keys.collectExpired(nowMs, maxEntries, this.expireOnDisk) ?? 0;
  }

  /** Evicts an entry from memory. If a tiered store moves it to disk instead, no event is recorded. */
  evict(store: StoreShards, partition: number, ref: EntryRef, cause: EvictionCause): void {
    if (this.isPinned(store, ref)) return;
    const isLeased = this.isLeased(store, partition, ref);
    const isKept = isLeased || this.isRelocated(store, partition, ref);
    const demotion = store.tier?.demote(partition, ref, !isKept && this.mayDrop(store, partition)) ?? 'refused';
    if (demotion === 'refused' && isLeased) this.leasedOffers++;
    if (demotion !== 'refused' || isKept) return;
    this.removeOwn(store, partition, ref, 'evicted');
    this.countEvicted(store, cause);
  }

  /**
   * Deletes a key whose value is on disk, without loading it. Returns false if it has no entry there or has expired.
   */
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

  /** Like {@link removeFromDisk}, unless a transaction needs the entry, or a gateway would miss its eviction. */
  removeUnlocked(store: StoreShards, partition: number, ref: EntryRef, cause: RemovalCause): void {
    if (this.isPinned(store, -ref) || this.isRelocated(store, partition, -ref)) return;
    if (cause === 'expired' || !this.isLeased(store, partition, -ref))
      this.removeFromDisk(store, store.tier!, partition, ref, cause);
  }

  /** Removes an entry whose value is on disk. */
  removeFromDisk(store: StoreShards, tier: StoreTier, partition: number, ref: EntryRef, cause: RemovalCause): void {
    store.read(-ref, this.entry);
    const { database, type, buffer, keyOffset, keyLength } = this.entry;
    store.notifyObservers(partition, database, buffer, keyOffset, keyLength);
    if (this.isReadingLog) this.unrecorded++;
    else {
      const sequence = store.nextSequence(partition);
      this.batch.entryRemoved(store.definition.id, partition, sequence, cause, database, buffer, keyOffset, keyLength);
      const before = store.definition.changes === 'values' || store.isMerged ? type : undefined;
      if (store.isNoted) this.notes.add(store, partition, before);
    }
    if (!this.onlyRecords) tier.forget(partition, ref);
    if (cause === 'deleted') store.statistics.deletes++;
    else if (cause === 'expired') this.countExpired(store);
    else this.countEvicted(store, 'limit');
  }

  /** Whether this node may evict an entry of a tiered store entirely. */
  private mayDrop(store: StoreShards, partition: number): boolean {
    return store.definition.policy !== 'noeviction' && !this.isReadingLog && store.decides(partition);
  }

  /** Whether eviction and active expiry must keep the entry, because it is locked or a transaction is running. */
  private isPinned(store: StoreShards, ref: EntryRef): boolean {
    const { transactions } = store;
    if (this.isPaused) return true;
    if (transactions.locks.size === 0) return false;
    const { entry } = this;
    store.readHead(ref, entry);
    return transactions.isLocked(entry.buffer, entry.keyOffset, entry.keyLength);
  }

  private isLeased(store: StoreShards, partition: number, ref: EntryRef): boolean {
    const { entry } = this;
    if (!store.leases.has(partitionCell(partition)) && store.leases.inherited.size === 0) return false;
    store.readHead(ref, entry);
    return store.isLeased(partition, entry.buffer, entry.keyOffset, entry.keyLength);
  }

  /** Such an entry may still move to the disk tier. */
  private isRelocated(store: StoreShards, partition: number, ref: EntryRef): boolean {
    const { entry } = this;
    if (store.homes?.mayHaveStrays(partition) !== true) return false;
    store.readHead(ref, entry);
    return store.homes.isPinned(partition, entry.buffer, entry.keyOffset, entry.keyLength);
  }

  private removeOwn(store: StoreShards, partition: number, ref: EntryRef, cause: RemovalCause): void {
    store.engine.readHead(ref, this.entry);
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

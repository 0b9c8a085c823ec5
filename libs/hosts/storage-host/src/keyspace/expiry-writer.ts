import { ABSENT, type EntryRef, EntryView } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';
import { ENTRY_OVERHEAD_BYTES } from './write-admission.js';

/** The most memory that a new expiry needs. A longer entry has its own block, which is reused. */
const MAX_EXTRA_BYTES = 4 * 1024;

/** Changes the expiry of an entry and records the event. A full store has a memory reserve for this. */
export class ExpiryWriter {
  private readonly entry = new EntryView();

  constructor(
    private readonly batch: EventBatch,
    private readonly pressured: PressuredWrite,
    /** Background work that can do without an expiry stays within the node's limit. */
    private readonly mayExceedNode = true,
  ) {}

  /**
   * An `expiresAtMs` of 0 removes the expiry. Returns false, with the entry unchanged, if memory is short. `key` must
   * not point into the entry itself.
   */
  set(
    store: StoreShards,
    partition: number,
    ref: EntryRef,
    expiresAtMs: number,
    nowMs: number,
    database: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): boolean {
    store.notifyObservers(partition, database, key, keyOffset, keyLength);
    store.engine.times.setChangeTime(nowMs);
    if (this.apply(store, partition, ref, expiresAtMs, database, key, keyOffset, keyLength)) return true;
    // The stubs have no memory limit, so only a full partition refuses an entry on disk.
    if (ref < 0) return false;
    // The failed attempt may have cleaned pages and moved the entry.
    const moved = store.engine.find(partition, database, key, keyOffset, keyLength);
    store.readHead(moved, this.entry);
    const bytes = Math.min(keyLength + this.entry.valueLength + ENTRY_OVERHEAD_BYTES, MAX_EXTRA_BYTES);
    return this.pressured.applyExpiry(store, bytes, nowMs, this.mayExceedNode, () => {
      // Freeing memory may have moved, demoted or evicted the entry.
      if (!store.loadNow(partition, database, key, keyOffset, keyLength)) return false;
      const found = store.engine.find(partition, database, key, keyOffset, keyLength);
      if (found === ABSENT) return true;
      return this.apply(store, partition, found, expiresAtMs, database, key, keyOffset, keyLength);
    });
  }

  private apply(
    store: StoreShards,
    partition: number,
    ref: EntryRef,
    expiresAtMs: number,
    database: number,
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
  ): boolean {
    const sequence = store.nextSequence(partition);
    const holder = ref < 0 ? store.tier! : store.engine;
    if (!holder.applyExpiry(partition, Math.abs(ref), sequence & 0xffff, expiresAtMs)) {
      store.returnSequence(partition);
      return false;
    }
    const { id } = store.definition;
    this.batch.entryExpirySet(id, partition, sequence, database, expiresAtMs, key, keyOffset, keyLength);
    return true;
  }
}

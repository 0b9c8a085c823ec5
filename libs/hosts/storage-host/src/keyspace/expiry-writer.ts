import { ABSENT, type EntryRef, EntryView } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import type { PressuredWrite } from '../memory/pressured-write.js';
import type { StoreShards } from '../stores/store-shards.js';
import { ENTRY_OVERHEAD_BYTES } from './write-admission.js';

/** What a new expiry needs at most: longer entries have a block of their own, which it takes over. */
const MAX_ROOM_BYTES = 4 * 1024;

/** Changes when entries expire, and records that; full stores have a reserve for it. */
export class ExpiryWriter {
  private readonly entry = new EntryView();

  constructor(
    private readonly batch: EventBatch,
    private readonly pressured: PressuredWrite,
  ) {}

  /** `expiresAtMs`: 0 = never. False where there is no room, when the entry stays as it is. The key must not lie in the entry itself. */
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
    if (this.apply(store, partition, ref, expiresAtMs, database, key, keyOffset, keyLength)) return true;
    // What was cleaned to find room has moved it.
    const moved = store.engine.find(partition, database, key, keyOffset, keyLength);
    store.read(moved, this.entry);
    const bytes = Math.min(keyLength + this.entry.valueLength + ENTRY_OVERHEAD_BYTES, MAX_ROOM_BYTES);
    return this.pressured.applyExpiry(store, bytes, nowMs, () => {
      // Where room was made, it may have moved or gone.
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
    if (!store.engine.applyExpiry(partition, ref, sequence & 0xffff, expiresAtMs)) {
      store.returnSequence(partition);
      return false;
    }
    const { id } = store.definition;
    this.batch.entryExpirySet(id, partition, sequence, database, expiresAtMs, key, keyOffset, keyLength);
    return true;
  }
}

import { ABSENT, type EntryRef, EntryView, SCAN_END } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { ExpiryWriter } from './expiry-writer.js';
import type { StoreShards } from '../stores/store-shards.js';

/** A step ends after this many entry bytes, because an entry whose layout changes is copied. */
const STEP_BYTES = 256 * 1024;

/** A copy of a key, because its entry may move while other entries change. */
interface FoundKey {
  readonly database: number;
  readonly key: Uint8Array;
}

/**
 * Applies a store's maximum TTL to entries that were written before it was set, or while another node was the primary.
 * The walk visits each entry once and stores the resulting expiry. The entry then expires normally, on any later
 * primary.
 *
 * An entry without a creation time counts as created when the walk began. So entries are removed on time even if there
 * is no memory for their expiries. Visiting an entry is idempotent: a step that ends early keeps its cursor, and the
 * next step starts there again.
 */
export class LifetimeWalk {
  private readonly entry = new EntryView();

  constructor(
    private readonly remover: EntryRemover,
    private readonly expiries: ExpiryWriter,
    private readonly events: EventBatch,
  ) {}

  /** Visits about `maxEntries` entries. Returns whether more can be done at once. */
  step(store: StoreShards, maxEntries: number, nowMs: number): boolean {
    const { unwalked, engine } = store;
    for (let left = maxEntries; left > 0; left--) {
      const next = unwalked.next(nowMs);
      if (next === undefined) return false;
      const [partition, place] = next;
      const overlong: FoundKey[] = [];
      const prefix = engine.scan(partition, ALL_DATABASES, place.prefix, left, (ref) => {
        left--;
        if (endOf(store, partition, ref, place.sinceMs) !== engine.expiresAtMs(ref))
          overlong.push(this.keyOf(store, ref));
      });
      const outcome = this.events.signer.asServer('expiry', store.definition, () =>
        this.bound(store, partition, overlong, place.sinceMs, nowMs),
      );
      if (outcome !== 'done') return outcome === 'some';
      if (prefix === SCAN_END) unwalked.delete(partition);
      else place.prefix = prefix;
    }
    return unwalked.size > 0;
  }

  /** `full`: no progress is possible now, because memory is full or a key is locked. */
  private bound(
    store: StoreShards,
    partition: number,
    keys: readonly FoundKey[],
    sinceMs: number,
    nowMs: number,
  ): 'done' | 'some' | 'full' {
    const { engine } = store;
    let bytes = 0;
    for (const { database, key } of keys) {
      if (bytes >= STEP_BYTES) return 'some';
      if (store.isPinned(partition, key, 0, key.length)) return 'full';
      const ref = engine.find(partition, database, key, 0, key.length);
      // The entry may have been evicted to free memory for another entry's expiry.
      if (ref === ABSENT) continue;
      engine.readHead(ref, this.entry);
      bytes += this.entry.bodyLength;
      const endsAtMs = endOf(store, partition, ref, sinceMs);
      if (endsAtMs <= nowMs) this.remover.remove(store, partition, ref, 'expired', database, key, 0, key.length);
      else if (!this.expiries.set(store, partition, ref, endsAtMs, nowMs, database, key, 0, key.length)) return 'full';
    }
    return 'done';
  }

  private keyOf({ engine }: StoreShards, ref: EntryRef): FoundKey {
    engine.readHead(ref, this.entry);
    const { database, buffer, keyOffset, keyLength } = this.entry;
    return { database, key: buffer.slice(keyOffset, keyOffset + keyLength) };
  }
}

/** Returns the entry's expiry, capped at the store's maximum TTL. */
function endOf({ engine, ttlRules }: StoreShards, partition: number, ref: EntryRef, sinceMs: number): number {
  const expiresAtMs = engine.expiresAtMs(ref);
  const createdAtMs = engine.times.createdAtMs(partition, ref) || sinceMs;
  if (ttlRules.atMost(expiresAtMs, createdAtMs) === expiresAtMs) return expiresAtMs;
  // The entry predates the walk, even if its recorded time is later: a store that has just enabled creation times
  // assigns them gradually.
  return ttlRules.atMost(expiresAtMs, Math.min(createdAtMs, sinceMs));
}

import { ABSENT, type EntryRef, EntryView, SCAN_END } from '#libs/data/engine';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { EntryRemover } from '../stores/entry-remover.js';
import type { ExpiryWriter } from './expiry-writer.js';
import type { StoreShards } from '../stores/store-shards.js';

/** A step ends after entries of so many bytes, since one whose form changes is copied. */
const STEP_BYTES = 256 * 1024;

/** Copied, since the entry may move while others are changed. */
interface FoundKey {
  readonly database: number;
  readonly key: Uint8Array;
}

/**
 * Brings a store's longest lifetime to entries that were written before it was set, or that another node has decided about so far:
 * looks at all of them once, and stores when they end as their expiry. So they go as others do, whoever decides about them then.
 *
 * An entry whose creation is not known counts as created when the walk began. So where there is no room for expiries, entries go all the
 * same, once their time is over. What has been dealt with needs nothing more: a step that ends early leaves its place as it was, and the
 * next one begins there again.
 */
export class LifetimeWalk {
  private readonly entry = new EntryView();

  constructor(
    private readonly remover: EntryRemover,
    private readonly expiries: ExpiryWriter,
  ) {}

  /** Looks at about `maxEntries` entries; whether more can be done at once. */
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
      const outcome = this.bound(store, partition, overlong, place.sinceMs, nowMs);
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
      if (store.transactions.isLocked(key, 0, key.length)) return 'full';
      const ref = engine.find(partition, database, key, 0, key.length);
      // It may have been evicted for the expiry of another one.
      if (ref === ABSENT) continue;
      engine.read(ref, this.entry);
      bytes += this.entry.bodyLength;
      const endsAtMs = endOf(store, partition, ref, sinceMs);
      if (endsAtMs <= nowMs) this.remover.remove(store, partition, ref, 'expired', database, key, 0, key.length);
      else if (!this.expiries.set(store, partition, ref, endsAtMs, nowMs, database, key, 0, key.length)) return 'full';
    }
    return 'done';
  }

  private keyOf({ engine }: StoreShards, ref: EntryRef): FoundKey {
    engine.read(ref, this.entry);
    const { database, buffer, keyOffset, keyLength } = this.entry;
    return { database, key: buffer.slice(keyOffset, keyOffset + keyLength) };
  }
}

/** The entry's expiry, or an earlier one where the store does not allow that any more. */
function endOf({ engine, ttlRules }: StoreShards, partition: number, ref: EntryRef, sinceMs: number): number {
  const expiresAtMs = engine.expiresAtMs(ref);
  const createdAtMs = engine.times.createdAtMs(partition, ref) || sinceMs;
  if (ttlRules.atMost(expiresAtMs, createdAtMs) === expiresAtMs) return expiresAtMs;
  // It is older than the walk, whatever is kept: a store that has just begun to keep times gives them to its entries bit by bit.
  return ttlRules.atMost(expiresAtMs, Math.min(createdAtMs, sinceMs));
}

/** The collections that an operation has open for reading. */
import type { Collection, Element } from '#libs/commands';
import {
  type CollectionCursor,
  CollectionDraft,
  type Collections,
  type CollectionType,
  ElementView,
  type EntryView,
  VALUE_TYPE,
} from '#libs/data/engine';
import { assert } from '#libs/foundation/kernel';

/** An operation that opens more collections than this allocates the rest. */
const MAX_POOLED_COLLECTIONS = 16;

/** Holds a copy of the entry's value (at most 4 KiB), because looking up another key can move the entry. */
class OpenCollection implements Collection {
  count = 0;
  isLarge = false;
  private type: CollectionType = VALUE_TYPE.HASH;
  private readonly slot = new CollectionDraft();
  private readonly found = new ElementView();
  private readonly cursor: CollectionCursor;

  constructor(private readonly collections: Collections) {
    this.cursor = collections.cursor();
  }

  open(type: CollectionType, entry: EntryView | undefined): void {
    const { slot, collections } = this;
    this.type = type;
    if (entry === undefined) slot.remove();
    else slot.store(type, entry.buffer, entry.valueOffset, entry.valueLength);
    this.count = collections.count(slot);
    this.isLarge = this.count > 0 && collections.isLarge(slot.buffer, 0);
  }

  find(key: Uint8Array, offset: number, length: number): Element | undefined {
    const { found } = this;
    return this.collections.types[this.type].find(this.slot, key, offset, length, found) ? found : undefined;
  }

  at(rank: number): Element | undefined {
    return this.cursor.open(this.slot, rank) ? this.cursor.element : undefined;
  }

  next(): Element | undefined {
    return this.cursor.forward() ? this.cursor.element : undefined;
  }

  previous(): Element | undefined {
    return this.cursor.backward() ? this.cursor.element : undefined;
  }

  rankOf(member: Uint8Array, offset: number, length: number): number {
    assert(this.type === VALUE_TYPE.ZSET, 'only a sorted set ranks its members');
    return this.collections.sortedSets.rank(this.slot, member, offset, length);
  }

  countBelow(score: number, inclusive: boolean): number {
    assert(this.type === VALUE_TYPE.ZSET, 'only a sorted set has scores');
    return this.collections.sortedSets.countBelow(this.slot, score, inclusive);
  }

  countBelowKey(key: Uint8Array, offset: number, length: number): number {
    assert(this.type === VALUE_TYPE.STREAM, 'only a stream is ordered by key');
    return this.collections.streams.countBelow(this.slot, key, offset, length);
  }

  scan(cursor: number, count: number, visit: (element: Element) => void): number {
    assert(this.type !== VALUE_TYPE.LIST, 'a list cannot be scanned');
    // A scan takes the type from the value, so it is the same for all keyed collections.
    return this.collections.hashes.scan(this.slot, cursor, count, visit);
  }
}

/** Reuses the open collections of earlier operations. Each store has its own, because cursors belong to its memory. */
export class OpenCollections {
  private readonly pools = new WeakMap<Collections, OpenCollection[]>();
  private openCount = 0;

  /** Prepares for the next operation. */
  reset(): void {
    this.openCount = 0;
  }

  /** `entry` is undefined for a key that does not exist. */
  open(collections: Collections, type: CollectionType, entry: EntryView | undefined): Collection {
    let pool = this.pools.get(collections);
    if (pool === undefined) this.pools.set(collections, (pool = []));
    const index = this.openCount++;
    const collection = index < pool.length ? pool[index] : new OpenCollection(collections);
    if (index === pool.length && index < MAX_POOLED_COLLECTIONS) pool.push(collection);
    collection.open(type, entry);
    return collection;
  }
}

/** A collection that an operation has open for reading. It implements the commands' `Collection`. */
import { assert, NO_BYTES } from '#libs/foundation/kernel';
import { layoutOf, VALUE_TYPE } from '../records/record.js';
import type { CollectionCursor } from './collection-cursor.js';
import type { CollectionValue } from './collection-slot.js';
import { type CollectionType, countOf, HINT_AT, isLargeHead } from './collection-value.js';
import type { DataType } from './data-type.js';
import type { Hash } from './hash.js';
import type { OrderedMap } from './ordered-map.js';
import type { PackedStrings } from './packed-reader.js';
import type { SortedSet } from './sorted-set.js';
import { ElementView } from './element-view.js';

/** The part of `Collections` that reading needs. */
interface CollectionTypes {
  readonly hashes: Hash;
  readonly sortedSets: SortedSet;
  readonly streams: OrderedMap;
  dataTypeOf(type: CollectionType): DataType;
  cursor(): CollectionCursor;
  packedStrings(value: CollectionValue): PackedStrings;
}

/** Reads the entry's value in place. Looking up another key may remove that key's entry, but moves no other. */
export class OpenCollection implements CollectionValue {
  buffer: Uint8Array = NO_BYTES;
  valueOffset = 0;
  valueLength = 0;
  count = 0;
  isLarge = false;
  private type: CollectionType = VALUE_TYPE.HASH;
  private readonly found = new ElementView();
  private readonly cursor: CollectionCursor;

  constructor(private readonly collections: CollectionTypes) {
    this.cursor = collections.cursor();
  }

  open(type: CollectionType, { buffer, valueOffset, valueLength }: CollectionValue): void {
    this.type = type;
    this.buffer = buffer;
    this.valueOffset = valueOffset;
    this.valueLength = valueLength;
    this.count = countOf(buffer, valueOffset, valueLength);
    this.isLarge = valueLength > 0 && isLargeHead(buffer[valueOffset]);
  }

  get hint(): number {
    return this.isLarge ? this.buffer[this.valueOffset + HINT_AT] : 0;
  }

  find(key: Uint8Array, offset: number, length: number): ElementView | undefined {
    const { found } = this;
    return this.collections.dataTypeOf(this.type).find(this, key, offset, length, found) ? found : undefined;
  }

  at(rank: number): ElementView | undefined {
    return this.cursor.open(this, rank) ? this.cursor.element : undefined;
  }

  next(): ElementView | undefined {
    return this.cursor.forward() ? this.cursor.element : undefined;
  }

  previous(): ElementView | undefined {
    return this.cursor.backward() ? this.cursor.element : undefined;
  }

  packedStrings(): PackedStrings | undefined {
    assert(this.type === VALUE_TYPE.HASH || this.type === VALUE_TYPE.SET, 'only a hash or set consists of strings');
    return this.isLarge || this.count === 0 ? undefined : this.collections.packedStrings(this);
  }

  rankOf(member: Uint8Array, offset: number, length: number): number {
    assert(this.type === VALUE_TYPE.ZSET, 'only a sorted set ranks its members');
    return this.collections.sortedSets.rank(this, member, offset, length);
  }

  countBelow(score: number, inclusive: boolean): number {
    assert(this.type === VALUE_TYPE.ZSET, 'only a sorted set has scores');
    return this.collections.sortedSets.countBelow(this, score, inclusive);
  }

  countBelowKey(key: Uint8Array, offset: number, length: number): number {
    assert(layoutOf(this.type) === VALUE_TYPE.STREAM, 'only an ordered map is ordered by key');
    return this.collections.streams.countBelow(this, key, offset, length);
  }

  scan(cursor: number, count: number, visit: (element: ElementView) => void): number {
    assert(this.type !== VALUE_TYPE.LIST, 'a list cannot be scanned');
    // A scan takes the type from the value, so it is the same for all keyed collections.
    return this.collections.hashes.scan(this, cursor, count, visit);
  }
}

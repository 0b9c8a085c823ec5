/**
 * Digests of entries that owners of a group can compare: 64 bits of what an entry means to clients. What owners may differ in is no part
 * of it: how a collection lies in memory, bits and order of eviction policies, when entries were used, and versions.
 */
import {
  checkEntryValue,
  type CollectionCursor,
  type CollectionEntry,
  isCollectionRoot,
  VALUE_TYPE,
} from '#libs/data/engine';
import { ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { StoreShards } from '../stores/store-shards.js';

/** Of longer values so many bytes are read at a time, of larger collections so many elements: other ones in each round. */
export const MAX_DIGESTED_BYTES = 256 * 1024;
export const MAX_DIGESTED_ELEMENTS = 4096;
/** The round `FROM_RANK + n` digests a collection's elements from rank n on. Passes use the rounds below it. */
export const FROM_RANK = 2 ** 31;

interface Reading {
  readonly entry: CollectionEntry;
  readonly cursor: CollectionCursor;
}

export class EntryDigester {
  /** Of the last entry: its digest, 32 bits signed each. */
  high = 0;
  low = 0;
  /** What was read for it. */
  bytes = 0;
  /** The last entry's value is none that anybody could have written. */
  isDamaged = false;
  /** The last entry's number of elements, and the ranks from which and before which they were read. All 0 for a string. */
  count = 0;
  firstRank = 0;
  endRank = 0;
  /** Where the last entry lies, until the store changes. */
  entry!: CollectionEntry;
  /** By store, since each has an engine of its own. */
  private readonly readings = new WeakMap<StoreShards, Reading>();
  private readonly words = new ByteWriter(64);

  /** `round` says which part of long values counts. */
  digest(store: StoreShards, ref: number, round: number): void {
    const { entry, cursor } = this.readingOf(store);
    const { engine } = store;
    engine.read(ref, entry);
    this.entry = entry;
    const { database, type, expiresAtMs, buffer, keyOffset, keyLength, valueLength } = entry;
    const { words } = this;
    this.bytes = keyLength;
    this.count = this.firstRank = this.endRank = 0;
    words.reset();
    this.addHash(store, database, buffer, keyOffset, keyLength);
    words.u8(type);
    words.u53(expiresAtMs);
    this.isDamaged = !isSound(entry);
    if (this.isDamaged) words.u8(1);
    else if (type >= VALUE_TYPE.HASH && type <= VALUE_TYPE.STREAM) this.addElements(store, cursor, round);
    else {
      words.u32(valueLength);
      const at = windowAt(round, valueLength, MAX_DIGESTED_BYTES);
      this.addBytes(store, buffer, entry.valueOffset + at, Math.min(valueLength - at, MAX_DIGESTED_BYTES));
    }
    this.high = engine.hashOf(0, words.buffer, 0, words.length);
    this.low = engine.hashLow;
  }

  /** The sum of the elements' hashes, since owners may keep them in another order. */
  private addElements(store: StoreShards, cursor: CollectionCursor, round: number): void {
    const { entry, words } = this;
    const { engine } = store;
    const isList = entry.type === VALUE_TYPE.LIST;
    const headBytes = words.length;
    let high = 0;
    let low = 0;
    let isMore = cursor.open(entry);
    const { count } = cursor;
    const first = round >= FROM_RANK ? round - FROM_RANK : windowAt(round, count, MAX_DIGESTED_ELEMENTS);
    if (first > 0) isMore = cursor.open(entry, first);
    let index = 0;
    for (; isMore && index < MAX_DIGESTED_ELEMENTS; index++) {
      this.addElement(store, cursor, isList ? index : 0);
      high = (high + engine.hashOf(0, words.buffer, headBytes, words.length - headBytes)) | 0;
      low = (low + engine.hashLow) | 0;
      words.length = headBytes;
      isMore = this.bytes < MAX_DIGESTED_BYTES && cursor.forward();
    }
    this.count = count;
    this.firstRank = first;
    this.endRank = first + index;
    words.u32(count);
    words.u32(high >>> 0);
    words.u32(low >>> 0);
  }

  private addElement(store: StoreShards, { element }: CollectionCursor, index: number): void {
    const { type } = this.entry;
    const { words } = this;
    words.u32(index);
    if (type !== VALUE_TYPE.LIST) this.addBytes(store, element.keyBuffer, element.keyOffset, element.keyLength);
    if (type !== VALUE_TYPE.SET && type !== VALUE_TYPE.ZSET) {
      this.addBytes(store, element.valueBuffer, element.valueOffset, element.valueLength);
    }
    if (type !== VALUE_TYPE.ZSET && element.score === 0) return;
    words.reserve(8);
    words.view.setFloat64(words.length, element.score, true);
    words.length += 8;
  }

  private addBytes(store: StoreShards, buffer: Uint8Array, offset: number, length: number): void {
    this.bytes += length;
    this.addHash(store, 0, buffer, offset, length);
  }

  private addHash({ engine }: StoreShards, database: number, buffer: Uint8Array, offset: number, length: number): void {
    this.words.u32(engine.hashOf(database, buffer, offset, length) >>> 0);
    this.words.u32(engine.hashLow >>> 0);
  }

  private readingOf(store: StoreShards): Reading {
    const known = this.readings.get(store);
    if (known !== undefined) return known;
    const reading = { entry: store.engine.collectionEntry(), cursor: store.engine.collections.cursor() };
    this.readings.set(store, reading);
    return reading;
  }
}

/** Large collections lie in nodes of this process, which are not checked here. */
function isSound(entry: CollectionEntry): boolean {
  if (isCollectionRoot(entry.buffer, entry)) return true;
  try {
    checkEntryValue(entry.buffer, entry.bodyOffset, entry.bodyLength);
    return true;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return false;
  }
}

/** Where the part of a round begins; all parts have had their turn after as many rounds. */
function windowAt(round: number, length: number, windowLength: number): number {
  const windows = Math.ceil(length / windowLength);
  return windows <= 1 ? 0 : (round % windows) * windowLength;
}

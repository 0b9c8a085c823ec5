/**
 * The items of a Top-K list. Each has two elements, so that it is found by its name and the lowest count comes first:
 *
 * | key                           | value                  |
 * | ----------------------------- | ---------------------- |
 * | 1, count u32 big-endian, item | Empty                  |
 * | 3, item                       | The count, big-endian  |
 *
 * Items and keys are Latin-1 text here, which sorts as their bytes do. Only an item that reaches the list becomes text.
 */
import { latin1Bytes, latin1Text, NO_BYTES } from '#libs/foundation/kernel';
import type { Mutation, OrderedElements } from '../../context/collections.js';
import { firstWhere, numberInKey } from '../base/sketch.js';

const RANKING_PREFIX = '\x01';
const RANKING_END = Uint8Array.of(2);
export const ITEM_PREFIX = 3;
export const COUNT_BYTES = 4;
const ITEM_AT = 1 + COUNT_BYTES;
/** The header precedes the ranking. */
const FIRST_RANK = 1;

/** An item's count before the command and now. It is 0 while the item is not in the list. */
interface Change {
  readonly stored: number;
  count: number;
}

export class TopList {
  /** No item with a lower count can change the list. */
  leastCount = 1;
  private elements: OrderedElements | undefined;
  private freePlaces = 0;
  private storedCount = 0;
  /** The stored items below this rank have changed. */
  private nextRank = FIRST_RANK;
  private readonly changes = new Map<string, Change>();
  /** The sorted ranking keys of the changed items that are in the list. */
  private readonly changedRanking: string[] = [];

  open(elements: OrderedElements | undefined, k: number): void {
    this.elements = elements;
    this.storedCount = elements === undefined ? 0 : elements.countBelowKey(RANKING_END, 0, 1) - FIRST_RANK;
    this.freePlaces = k - this.storedCount;
    this.nextRank = FIRST_RANK;
    const lowest = this.freePlaces > 0 ? undefined : elements!.at(FIRST_RANK);
    this.leastCount = lowest === undefined ? 1 : numberInKey(lowest.keyBuffer, lowest.keyOffset);
    if (this.changes.size === 0) return;
    this.changes.clear();
    this.changedRanking.length = 0;
  }

  /** Returns 0 for an item that is not in the stored list. */
  storedCountOf(item: string): number {
    const key = itemKey(item);
    const element = this.elements?.find(key, 0, key.length);
    return element === undefined ? 0 : numberInKey(element.valueBuffer, element.valueOffset - 1);
  }

  /** The stored items and their counts, from the highest down. */
  ranking(): [item: Uint8Array, count: number][] {
    const { elements, storedCount } = this;
    return Array.from({ length: storedCount }, (_, nth) => {
      const { keyBuffer, keyOffset, keyLength } = (nth === 0 ? elements!.at(storedCount) : elements!.previous())!;
      return [keyBuffer.subarray(keyOffset + ITEM_AT, keyOffset + keyLength), numberInKey(keyBuffer, keyOffset)];
    });
  }

  /** Raises an item's count, or lets it take the place of an item whose count is not higher. Returns that item. */
  offer(item: string, count: number): string | undefined {
    const change = this.changeOf(item);
    if (count <= change.count) return undefined;
    let expelled: string | undefined;
    if (change.count === 0 && this.freePlaces > 0) this.freePlaces--;
    else if (change.count === 0) {
      expelled = this.lowestKey().slice(ITEM_AT);
      const lowest = this.changeOf(expelled);
      if (count < lowest.count) return undefined;
      this.setCount(expelled, lowest, 0);
    }
    this.setCount(item, change, count);
    return expelled;
  }

  store(mutation: Mutation): void {
    if (this.changes.size === 0) return;
    for (const [item, { stored, count }] of this.changes) {
      const key = itemKey(item);
      if (stored > 0) mutation.remove(latin1Bytes(rankingKey(item, stored)), 0, ITEM_AT + item.length);
      if (count === 0) {
        mutation.remove(key, 0, key.length);
        continue;
      }
      const ranked = latin1Bytes(rankingKey(item, count));
      mutation.put(ranked, 0, ranked.length, NO_BYTES, 0, 0);
      mutation.put(key, 0, key.length, ranked, 1, COUNT_BYTES);
    }
  }

  private changeOf(item: string): Change {
    const change = this.changes.get(item);
    if (change !== undefined) return change;
    const stored = this.storedCountOf(item);
    return { stored, count: stored };
  }

  private setCount(item: string, change: Change, count: number): void {
    const { changedRanking, changes } = this;
    if (changes.has(item) && change.count > 0) changedRanking.splice(this.indexOf(rankingKey(item, change.count)), 1);
    const key = rankingKey(item, count);
    if (count > 0) changedRanking.splice(this.indexOf(key), 0, key);
    change.count = count;
    changes.set(item, change);
  }

  private indexOf(key: string): number {
    return firstWhere(this.changedRanking.length, (i) => this.changedRanking[i] >= key);
  }

  /** The list must not be empty. */
  private lowestKey(): string {
    const changed = this.changedRanking.at(0);
    for (; this.nextRank <= this.storedCount; this.nextRank++) {
      const { keyBuffer, keyOffset, keyLength } = this.elements!.at(this.nextRank)!;
      const key = latin1Text(keyBuffer, keyOffset, keyLength);
      if (!this.changes.has(key.slice(ITEM_AT))) return changed !== undefined && changed < key ? changed : key;
    }
    return changed!;
  }
}

function itemKey(item: string): Uint8Array {
  return latin1Bytes(String.fromCharCode(ITEM_PREFIX) + item);
}

function rankingKey(item: string, count: number): string {
  return (
    RANKING_PREFIX + String.fromCharCode(count >>> 24, (count >>> 16) & 255, (count >>> 8) & 255, count & 255) + item
  );
}

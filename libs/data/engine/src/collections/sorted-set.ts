/** Sorted sets: keyed collections whose elements also have a rank, by (score, member). Scores are not NaN, and 0 for -0. */
import { ByteWriter, compareBytes } from '#libs/foundation/kernel';
import { VALUE_TYPE } from '../records/record.js';
import type { CollectionForms } from './collection-forms.js';
import { CHANGE, type Change, type CollectionSlot, type CollectionValue } from './collection-slot.js';
import { OPERATION, type OperationCode, type OperationReader } from './element-operations.js';
import { ElementView } from './element-view.js';
import { KeyedCollection } from './keyed-collection.js';

export class SortedSet extends KeyedCollection {
  override readonly operations: readonly OperationCode[] = [OPERATION.PUT, OPERATION.REMOVE, OPERATION.REMOVE_RANGE];
  private readonly member = new ElementView();
  private readonly removedKey = new ByteWriter();

  constructor(forms: CollectionForms) {
    super(forms, VALUE_TYPE.ZSET);
  }

  override isValidScore(): boolean {
    return true;
  }

  override apply(slot: CollectionSlot, operation: OperationReader): Change {
    if (operation.code !== OPERATION.REMOVE_RANGE) return super.apply(slot, operation);
    return this.removeRange(slot, operation.index, operation.count);
  }

  /** Removes up to `count` elements, starting at a rank. */
  private removeRange(slot: CollectionSlot, rank: number, count: number): Change {
    const { forms, member, removedKey } = this;
    const total = this.count(slot);
    if (count === 0 || rank >= total) return CHANGE.NONE;
    if (rank === 0 && count >= total) return forms.removeAll(slot);
    if (forms.open(slot)) {
      forms.trees.removeMembers(rank, Math.min(count, total - rank));
      forms.settle(slot);
      return CHANGE.REMOVED;
    }
    for (let left = count; left > 0 && this.elementAt(slot, rank, member); left--) {
      removedKey.reset();
      removedKey.bytes(member.keyBuffer, member.keyOffset, member.keyLength);
      if (this.remove(slot, removedKey.buffer, 0, removedKey.length) === CHANGE.REFUSED) return CHANGE.REFUSED;
    }
    return CHANGE.REMOVED;
  }

  /** Returns the member's rank, where the lowest score has rank 0, or -1 if it is absent. */
  rank(slot: CollectionValue, key: Uint8Array, offset: number, length: number): number {
    const { trees, reader } = this.forms;
    if (!this.find(slot, key, offset, length, this.member)) return -1;
    if (!this.forms.open(slot)) {
      reader.find(key, offset, length);
      return reader.index;
    }
    return trees.rankOfScore(this.member.score, key, offset, length);
  }

  /**
   * Counts the elements with a lower score, or also an equal one if `inclusive`. This converts score bounds to ranks.
   */
  countBelow(slot: CollectionValue, score: number, inclusive: boolean): number {
    const { trees, reader } = this.forms;
    if (slot.valueLength === 0) return 0;
    if (this.forms.open(slot)) return trees.countBelowScore(score, inclusive);
    while (reader.forward()) if (inclusive ? reader.score > score : reader.score >= score) return reader.index;
    return reader.count;
  }

  /** An element belongs before the first one with a higher (score, member). */
  protected override placeOf({ score, keyBuffer, keyOffset, keyLength }: ElementView): number {
    const { reader } = this.forms;
    reader.rewind();
    while (reader.forward()) {
      if (reader.score > score) return reader.at;
      if (reader.score < score) continue;
      const { buffer } = reader;
      if (compareBytes(buffer, reader.keyOffset, reader.keyLength, keyBuffer, keyOffset, keyLength) > 0)
        return reader.at;
    }
    return reader.end;
  }

  protected override isSame(element: ElementView): boolean {
    return this.forms.reader.score === element.score;
  }
}

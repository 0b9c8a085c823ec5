/**
 * Collections whose elements are found by key: hashes, sets and the base of sorted sets. A found element's bytes belong
 * to the engine; see {@link ElementView}. Keys and values that are added must be outside the engine's memory.
 */
import { type ValueType, VALUE_TYPE } from '../records/record.js';
import type { CollectionForms } from './collection-forms.js';
import { CHANGE, type Change, type CollectionSlot, type CollectionValue } from './collection-slot.js';
import type { DataType } from './data-type.js';
import { OPERATION, type OperationCode, type OperationReader } from './element-operations.js';
import { ElementView } from './element-view.js';

export class KeyedCollection implements DataType {
  readonly operations: readonly OperationCode[] = [OPERATION.PUT, OPERATION.REMOVE];
  private readonly scanned = new ElementView();

  constructor(
    protected readonly forms: CollectionForms,
    readonly type: ValueType,
  ) {}

  count(slot: CollectionValue): number {
    return this.forms.count(slot);
  }

  isValidScore(score: number): boolean {
    return score === 0;
  }

  apply(slot: CollectionSlot, { code, element }: OperationReader): Change {
    if (code === OPERATION.PUT) return this.put(slot, element);
    return this.remove(slot, element.keyBuffer, element.keyOffset, element.keyLength);
  }

  /**
   * Adds an element (with its value in a hash, with its score in a sorted set), or replaces the one with the same key.
   */
  put(slot: CollectionSlot, element: ElementView): Change {
    const { forms } = this;
    const { reader, trees } = forms;
    if (slot.valueLength === 0) return forms.create(slot, this.type, element);
    if (forms.open(slot)) {
      const change = trees.put(element);
      // After a rejected change a sorted set has the same elements, but the rollback may have moved its root.
      if (change !== CHANGE.NONE) forms.update(slot);
      return change;
    }
    const found = reader.find(element.keyBuffer, element.keyOffset, element.keyLength);
    if (found && this.isSame(element)) return CHANGE.NONE;
    if (found && forms.overwrite(slot, element)) return CHANGE.REPLACED;
    const count = found ? reader.count : reader.count + 1;
    const { at, next } = reader;
    if (!forms.fits(count, element, next - at)) {
      return forms.unpack() ? forms.storeUnpacked(slot, trees.put(element)) : CHANGE.REFUSED;
    }
    forms.writer.splice(reader, count, at, next, this.placeOf(element));
    if (!forms.storePacked(slot, this.type)) return CHANGE.REFUSED;
    return found ? CHANGE.REPLACED : CHANGE.ADDED;
  }

  /** Fills the view with the element of a key. Returns false if there is none. */
  find(slot: CollectionValue, key: Uint8Array, offset: number, length: number, view: ElementView): boolean {
    const { forms } = this;
    if (slot.valueLength === 0) return false;
    if (forms.open(slot)) {
      if (!forms.trees.find(key, offset, length)) return false;
      forms.trees.fill(view);
      return true;
    }
    if (!forms.reader.find(key, offset, length)) return false;
    forms.reader.fill(view);
    return true;
  }

  /**
   * Removes the element of a key, and the entry if it was the last one. This can be refused only for a packed
   * collection, if the slot rejects a shorter value.
   */
  remove(slot: CollectionSlot, key: Uint8Array, offset: number, length: number): Change {
    const { forms } = this;
    const { reader, trees } = forms;
    if (slot.valueLength === 0) return CHANGE.NONE;
    if (!forms.open(slot)) return reader.find(key, offset, length) ? forms.removePacked(slot) : CHANGE.NONE;
    if (!trees.removeKey(key, offset, length)) return CHANGE.NONE;
    forms.settle(slot);
    return CHANGE.REMOVED;
  }

  /** Picks an element almost uniformly, given a random number below 2^32. Returns false if there is none. */
  random(slot: CollectionValue, randomU32: number, view: ElementView): boolean {
    return this.elementAt(slot, Math.floor((randomU32 / 2 ** 32) * this.count(slot)), view);
  }

  /**
   * Fills the view with the element at a zero-based index: by score in a sorted set, in no particular order otherwise.
   */
  elementAt(slot: CollectionValue, index: number, view: ElementView): boolean {
    const { forms } = this;
    if (slot.valueLength === 0) return false;
    if (forms.open(slot)) {
      if (!forms.trees.findRank(index)) return false;
      forms.trees.fillRanked(forms.trees.path, view);
      return true;
    }
    if (!forms.reader.seek(index)) return false;
    forms.reader.fill(view);
    return true;
  }

  /**
   * Visits elements from a cursor (0 = the beginning) and returns the next cursor, or 0 at the end. It visits at least
   * `maxElements`, always all elements whose keys share a hash, and all of a packed collection. An element that exists
   * throughout the scan is visited at least once, whatever changes between calls, including conversions. A cursor is a
   * number up to 2^32.
   */
  scan(slot: CollectionValue, cursor: number, maxElements: number, visit: (view: ElementView) => void): number {
    const { forms, scanned } = this;
    const { reader, trees } = forms;
    if (slot.valueLength === 0) return 0;
    if (!forms.open(slot)) {
      while (reader.forward()) {
        reader.fill(scanned);
        visit(scanned);
      }
      return 0;
    }
    if (cursor >= 2 ** 32 || !trees.findHash(cursor)) return 0;
    let visited = 0;
    let last = -1;
    do {
      trees.fill(scanned);
      const hash = trees.hashAtPath();
      if (visited >= Math.max(maxElements, 1) && hash !== last) return hash;
      last = hash;
      visited++;
      visit(scanned);
    } while (trees.path.forward());
    return 0;
  }

  /** Returns the position at which a packed element belongs. */
  protected placeOf(_element: ElementView): number {
    return this.forms.reader.at;
  }

  /** Whether replacing the reader's current element with this one would change nothing. */
  protected isSame(_element: ElementView): boolean {
    return this.type === VALUE_TYPE.SET;
  }
}

/**
 * Lists: elements by position, starting at 0 on the left. Values that are added must be outside the engine's memory.
 */
import { VALUE_TYPE } from '../records/record.js';
import type { CollectionForms } from './collection-forms.js';
import { CHANGE, type Change, type CollectionSlot, type CollectionValue } from './collection-slot.js';
import type { DataType } from './data-type.js';
import { OPERATION, type OperationReader } from './element-operations.js';
import type { ElementView } from './element-view.js';

export class ListCollection implements DataType {
  readonly operations = [OPERATION.PUT, OPERATION.REMOVE_RANGE, OPERATION.INSERT, OPERATION.REPLACE];

  constructor(private readonly forms: CollectionForms) {}

  count(slot: CollectionValue): number {
    return this.forms.count(slot);
  }

  isValidScore(score: number): boolean {
    return score === 0;
  }

  apply(slot: CollectionSlot, { code, element, index, count }: OperationReader): Change {
    if (code === OPERATION.PUT) return this.put(slot, element);
    if (code === OPERATION.INSERT) return this.insert(slot, index, element);
    return code === OPERATION.REPLACE ? this.set(slot, index, element) : this.removeRange(slot, index, count);
  }

  put(slot: CollectionSlot, element: ElementView): Change {
    return this.insert(slot, this.count(slot), element);
  }

  /** A list's elements have no keys. */
  find(): boolean {
    return false;
  }

  /** Removes up to `count` values, starting at a position. In a tree, the work does not grow with `count`. */
  private removeRange(slot: CollectionSlot, index: number, count: number): Change {
    const total = this.count(slot);
    if (count === 0 || index >= total) return CHANGE.NONE;
    if (count === 1) return this.remove(slot, index);
    if (index === 0) return this.trim(slot, count, total);
    if (index + count >= total) return this.trim(slot, 0, index);
    if (this.forms.open(slot)) {
      this.forms.trees.removeRange(index, count);
      this.forms.settle(slot);
      return CHANGE.REMOVED;
    }
    for (let left = count; left > 0; left--) if (this.remove(slot, index) === CHANGE.REFUSED) return CHANGE.REFUSED;
    return CHANGE.REMOVED;
  }

  /** Inserts a value so that it has this position, from 0 (leftmost) to the count (rightmost). */
  insert(slot: CollectionSlot, index: number, element: ElementView): Change {
    const { forms } = this;
    const { reader, trees } = forms;
    if (slot.valueLength === 0) return index === 0 ? forms.create(slot, VALUE_TYPE.LIST, element) : CHANGE.NONE;
    if (forms.open(slot)) {
      if (index < 0 || index > trees.root.count) return CHANGE.NONE;
      const change = trees.insertAt(index, element);
      if (change === CHANGE.ADDED) forms.update(slot);
      return change;
    }
    if (index < 0 || index > reader.count) return CHANGE.NONE;
    if (!forms.fits(reader.count + 1, element, 0)) {
      return forms.unpack() ? forms.storeUnpacked(slot, trees.insertAt(index, element)) : CHANGE.REFUSED;
    }
    reader.seek(index);
    forms.writer.splice(reader, reader.count + 1, reader.at, reader.at, reader.at);
    return forms.storePacked(slot, VALUE_TYPE.LIST) ? CHANGE.ADDED : CHANGE.REFUSED;
  }

  /** Replaces the value at a position. */
  set(slot: CollectionSlot, index: number, element: ElementView): Change {
    const { forms } = this;
    const { reader, trees } = forms;
    if (slot.valueLength === 0) return CHANGE.NONE;
    if (forms.open(slot)) {
      const change = trees.replaceAt(index, element);
      if (change === CHANGE.REPLACED) forms.update(slot);
      return change;
    }
    if (!reader.seek(index)) return CHANGE.NONE;
    const { at, next } = reader;
    if (!forms.fits(reader.count, element, next - at)) {
      return forms.unpack() ? forms.storeUnpacked(slot, trees.replaceAt(index, element)) : CHANGE.REFUSED;
    }
    forms.writer.splice(reader, reader.count, at, next, at);
    return forms.storePacked(slot, VALUE_TYPE.LIST) ? CHANGE.REPLACED : CHANGE.REFUSED;
  }

  /** Fills the view with the value at a position. Returns false if there is none. */
  get(slot: CollectionValue, index: number, view: ElementView): boolean {
    const { forms } = this;
    if (slot.valueLength === 0 || index < 0) return false;
    if (forms.open(slot)) {
      if (!forms.trees.findRank(index)) return false;
      forms.trees.fill(view);
      return true;
    }
    if (!forms.reader.seek(index)) return false;
    forms.reader.fill(view);
    return true;
  }

  /**
   * Removes the value at a position, and the entry if it was the last one. This can be refused only for a packed list,
   * if the slot rejects a shorter value.
   */
  remove(slot: CollectionSlot, index: number): Change {
    const { forms } = this;
    const { reader, trees } = forms;
    if (slot.valueLength === 0 || index < 0) return CHANGE.NONE;
    if (!forms.open(slot)) return reader.seek(index) ? forms.removePacked(slot) : CHANGE.NONE;
    if (!trees.removeAt(index)) return CHANGE.NONE;
    forms.settle(slot);
    return CHANGE.REMOVED;
  }

  /**
   * Keeps only `length` values from `start`, and removes the entry if none is left. Returns REMOVED, NONE if there was
   * nothing to remove, or REFUSED as {@link remove} does. The work does not grow with the number of removed values.
   */
  trim(slot: CollectionSlot, start: number, length: number): Change {
    const { forms } = this;
    if (slot.valueLength === 0) return CHANGE.NONE;
    const isLarge = forms.open(slot);
    const count = isLarge ? forms.trees.root.count : forms.reader.count;
    const from = Math.max(start, 0);
    const kept = Math.min(start + length, count) - from;
    if (kept === count) return CHANGE.NONE;
    if (kept > 0) return isLarge ? this.trimTree(slot, from, kept) : this.trimPacked(slot, from, kept);
    return forms.removeAll(slot);
  }

  private trimTree(slot: CollectionSlot, from: number, kept: number): Change {
    const { trees } = this.forms;
    trees.removeRange(from + kept, trees.root.count - from - kept);
    trees.removeRange(0, from);
    this.forms.settle(slot);
    return CHANGE.REMOVED;
  }

  private trimPacked(slot: CollectionSlot, from: number, kept: number): Change {
    const { reader, writer } = this.forms;
    reader.seek(from);
    const start = reader.at;
    reader.seek(from + kept - 1);
    reader.end = reader.next;
    reader.bodyOffset = start;
    writer.splice(reader, kept, start, start, -1);
    return this.forms.storePacked(slot, VALUE_TYPE.LIST) ? CHANGE.REMOVED : CHANGE.REFUSED;
  }
}

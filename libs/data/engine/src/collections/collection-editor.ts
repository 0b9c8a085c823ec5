/**
 * Applies a list of element operations to an entry's value. The primary, its replicas and replay all use it.
 *
 * Editing a packed or new collection changes nothing in the store, apart from trees that belong to the editor until the
 * caller stores the value. Editing a large collection changes its trees in place, so the caller must store the result.
 * After {@link CollectionEditor.beginInPlace}, the same holds for the entry's own bytes.
 */
import { ByteWriter, copyBytes, DecodeError } from '#libs/foundation/kernel';
import type { ValueType } from '../records/record.js';
import { COLLECTION_BOUNDS } from './collection-bounds.js';
import type { CollectionForms } from './collection-forms.js';
import { CHANGE, type CollectionSlot, type CollectionValue } from './collection-slot.js';
import { HINT_AT, isLargeHead } from './collection-value.js';
import type { DataType } from './data-type.js';
import { OPERATION, OperationReader } from './element-operations.js';

export class CollectionEditor implements CollectionSlot {
  /** The value that {@link begin} was given, until it changes. The editor's own value starts at offset 0. */
  buffer: Uint8Array;
  valueOffset = 0;
  valueLength = 0;
  isLarge = false;
  isWritable = false;
  /** The number of elements that the last {@link apply} added, replaced and removed. */
  added = 0;
  replaced = 0;
  removed = 0;
  /** The number and length of the operations that store an element, as found by the last {@link check}. */
  storeCount = 0;
  storeBytes = 0;
  private readonly value = new ByteWriter(2 * COLLECTION_BOUNDS.packedBytes);
  private readonly reader = new OperationReader();
  private mayRepack = true;
  /** Whether the last operation may overwrite the packed value that the editor began with. */
  private mayOverwrite = false;

  constructor(private readonly forms: CollectionForms) {
    this.buffer = this.value.buffer;
  }

  /**
   * Starts with a value, or with an empty collection if `length` is 0. A packed value is read in place, so it must stay
   * where it is. Without `mayRepack`, trees stay trees.
   */
  begin(value: Uint8Array, offset: number, length: number, mayRepack: boolean): void {
    this.mayRepack = mayRepack;
    this.mayOverwrite = false;
    if (length === 0 || isLargeHead(value[offset])) this.copy(value, offset, length);
    else this.show(value, offset, length, false);
  }

  /**
   * Like {@link begin}, for an entry's value, which is overwritten as long as it keeps its length. A packed value is
   * overwritten only by the last operation, after which nothing can fail.
   */
  beginInPlace({ buffer, valueOffset, valueLength }: CollectionValue, mayRepack: boolean): void {
    this.mayRepack = mayRepack;
    this.mayOverwrite = true;
    this.show(buffer, valueOffset, valueLength, isLargeHead(buffer[valueOffset]));
  }

  /** Sets {@link storeCount} and {@link storeBytes}. Throws DecodeError unless all operations are valid for the type. */
  check(dataType: DataType, operations: Uint8Array, offset: number, length: number): void {
    const { reader } = this;
    this.storeCount = 0;
    this.storeBytes = 0;
    reader.open(operations, offset, length);
    for (let at = offset; reader.advance(); at = reader.next) {
      const { code } = reader;
      if (!dataType.operations.includes(code)) throw new DecodeError(`element operation ${code} on the wrong type`);
      if (!dataType.isValidScore(reader.element.score)) throw new DecodeError('element operation has an invalid score');
      if (code === OPERATION.REMOVE || code === OPERATION.REMOVE_RANGE) continue;
      this.storeCount++;
      this.storeBytes += reader.next - at + (code === OPERATION.SET_BITS ? reader.count : 0);
    }
  }

  /**
   * Returns the length of the operations that were applied. It is less than `length` if an allocation failed. `isOpen` means
   * that the store has not changed since `Collections.open`, so an element that was found meanwhile needs no second search.
   */
  apply(dataType: DataType, operations: Uint8Array, offset: number, length: number, isOpen = false): number {
    const { reader, forms } = this;
    const end = offset + length;
    let appliedTo = offset;
    this.added = 0;
    this.replaced = 0;
    this.removed = 0;
    forms.reader.mayResume = isOpen;
    for (reader.open(operations, offset, length); reader.advance(); appliedTo = reader.next) {
      if (this.mayOverwrite && reader.next === end) this.isWritable = true;
      const countBefore = reader.code === OPERATION.REMOVE_RANGE ? forms.count(this) : 0;
      const change = dataType.apply(this, reader);
      forms.reader.mayResume = false;
      if (countBefore > 0) this.removed += countBefore - forms.count(this);
      else if (change === CHANGE.REMOVED) this.removed++;
      if (change === CHANGE.ADDED) this.added++;
      else if (change === CHANGE.REPLACED) this.replaced++;
      else if (change === CHANGE.REFUSED) break;
    }
    forms.reader.mayResume = false;
    return appliedTo - offset;
  }

  /** The collection must be large. */
  get hint(): number {
    return this.buffer[this.valueOffset + HINT_AT];
  }

  /** The collection must be large. */
  setStamp(stamp: number, hint = 0): void {
    this.forms.trees.root.writeStamp(this.buffer, this.valueOffset, stamp, hint);
  }

  store(_type: ValueType, value: Uint8Array, offset: number, length: number): boolean {
    if (!this.mayRepack && this.isLarge && !isLargeHead(value[offset])) return false;
    const { out } = this.forms.writer;
    if (value === out.buffer) {
      this.value.swapBuffers(out);
      this.show(value, offset, length, true);
    } else this.copy(value, offset, length);
    return true;
  }

  remove(): void {
    this.show(this.value.buffer, 0, 0, true);
  }

  private copy(value: Uint8Array, offset: number, length: number): void {
    const { buffer } = this.value;
    copyBytes(value, offset, buffer, 0, length);
    this.show(buffer, 0, length, true);
  }

  private show(buffer: Uint8Array, offset: number, length: number, isWritable: boolean): void {
    this.buffer = buffer;
    this.valueOffset = offset;
    this.valueLength = length;
    this.isLarge = length > 0 && isLargeHead(buffer[offset]);
    this.isWritable = isWritable;
  }
}

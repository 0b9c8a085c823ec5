/**
 * Applies a list of element operations to a copy of an entry's value. The primary, its replicas and replay all use it.
 *
 * Editing a packed or new collection changes nothing in the store, apart from trees that belong to the editor until the
 * caller stores the value. Editing a large collection changes its trees in place, so the caller must store the result.
 */
import { ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { ValueType } from '../records/record.js';
import type { CollectionForms } from './collection-forms.js';
import { CHANGE, type CollectionSlot } from './collection-slot.js';
import { isLargeHead, writeStamp } from './collection-value.js';
import type { DataType } from './data-type.js';
import { OPERATION, OperationReader } from './element-operations.js';

export class CollectionEditor implements CollectionSlot {
  readonly valueOffset = 0;
  /** The number of elements that the last {@link apply} added, replaced and removed. */
  added = 0;
  replaced = 0;
  removed = 0;
  /** The number and length of the operations that store an element, as found by the last {@link check}. */
  storeCount = 0;
  storeBytes = 0;
  private readonly value = new ByteWriter();
  private readonly reader = new OperationReader();
  private mayRepack = true;

  constructor(private readonly forms: CollectionForms) {}

  get buffer(): Uint8Array {
    return this.value.buffer;
  }

  get valueLength(): number {
    return this.value.length;
  }

  get isLarge(): boolean {
    return this.value.length > 0 && isLargeHead(this.value.buffer[0]);
  }

  /** Starts with a value, or with an empty collection if `length` is 0. Without `mayRepack`, trees stay trees. */
  begin(value: Uint8Array, offset: number, length: number, mayRepack: boolean): void {
    this.value.reset();
    this.value.bytes(value, offset, length);
    this.mayRepack = mayRepack;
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
      this.storeBytes += reader.next - at;
    }
  }

  /** Returns the length of the operations that were applied. It is less than `length` if an allocation failed. */
  apply(dataType: DataType, operations: Uint8Array, offset: number, length: number): number {
    const { reader, forms } = this;
    const countBefore = forms.count(this);
    let appliedTo = offset;
    this.added = 0;
    this.replaced = 0;
    for (reader.open(operations, offset, length); reader.advance(); appliedTo = reader.next) {
      const change = dataType.apply(this, reader);
      if (change === CHANGE.REFUSED) break;
      if (change === CHANGE.ADDED) this.added++;
      else if (change === CHANGE.REPLACED) this.replaced++;
    }
    this.removed = countBefore + this.added - forms.count(this);
    return appliedTo - offset;
  }

  /** The collection must be large. */
  setStamp(stamp: number): void {
    writeStamp(this.value.buffer, 0, stamp);
  }

  store(_type: ValueType, value: Uint8Array, offset: number, length: number): boolean {
    if (!this.mayRepack && this.isLarge && !isLargeHead(value[offset])) return false;
    this.value.reset();
    this.value.bytes(value, offset, length);
    return true;
  }

  remove(): void {
    this.value.reset();
  }
}

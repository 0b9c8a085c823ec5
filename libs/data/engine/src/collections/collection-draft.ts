import { ByteWriter } from '#libs/foundation/kernel';
import type { ValueType } from '../records/record.js';
import type { CollectionSlot } from './collection-slot.js';

/**
 * A collection that is built before it has an entry. The draft holds its value, and the store holds its trees, if any.
 */
export class CollectionDraft implements CollectionSlot {
  readonly valueOffset = 0;
  private readonly value = new ByteWriter();

  get buffer(): Uint8Array {
    return this.value.buffer;
  }

  get valueLength(): number {
    return this.value.length;
  }

  store(_type: ValueType, value: Uint8Array, offset: number, length: number): boolean {
    this.value.reset();
    this.value.bytes(value, offset, length);
    return true;
  }

  remove(): void {
    this.value.reset();
  }
}

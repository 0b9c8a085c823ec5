/** The interface through which collections access an entry, and the results that their operations return. */
import type { ValueType } from '../records/record.js';

/** The location of a collection's value. `valueLength` is 0 if there is no collection. */
export interface CollectionValue {
  readonly buffer: Uint8Array;
  readonly valueOffset: number;
  readonly valueLength: number;
}

/**
 * One key's entry, for the duration of one operation. Implementations look up the key; collections read and replace its
 * value. Read the value's location again after each `store` and `remove`.
 *
 * `store` must accept a value of the same length as the current one, because a large collection changes its trees first
 * and its fixed-length root record afterwards. The bytes passed to `store` are outside the store's memory. Neither
 * `store` nor `remove` may call {@link Collections.release}: the collection has already released whatever the old value
 * referenced.
 */
export interface CollectionSlot extends CollectionValue {
  /** Whether a change that keeps the value's length may overwrite its bytes, in place of calling `store`. */
  readonly isWritable?: boolean;
  /** Creates the entry or replaces its value. Returns false and changes nothing if memory is insufficient. */
  store(type: ValueType, value: Uint8Array, offset: number, length: number): boolean;
  /** Removes the entry, once its collection is empty. */
  remove(): void;
}

/** The result of a collection operation, in enough detail to describe it as an event. */
export const CHANGE = {
  /** Memory is insufficient; the collection is unchanged. */
  REFUSED: -1,
  /** There was nothing to change. */
  NONE: 0,
  ADDED: 1,
  /** The element existed with a different value or score. A hash's values are not compared. */
  REPLACED: 2,
  REMOVED: 3,
} as const;
export type Change = (typeof CHANGE)[keyof typeof CHANGE];

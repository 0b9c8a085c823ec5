import { latin1Bytes } from '#libs/foundation/kernel';
import { check } from './format.js';
import type { Int64 } from './int64.js';

/** A string. Redis stores one that spells an integer as that integer. */
export type Item = Uint8Array | Int64;

/** The items of a listpack, ziplist or intset, or a counted run of strings. They are decoded and checked one at a time. */
export interface Items {
  hasNext(): boolean;
  /** Throws an `RdbError` if no item is left. */
  next(): Item;
}

/** A listpack or ziplist with at least this many items does not state their number. */
export const UNKNOWN_COUNT = 0xffff;
/** The last byte of a listpack or ziplist. */
export const END_MARK = 0xff;

export function bytesOf(item: Item): Uint8Array {
  return typeof item === 'object' ? item : latin1Bytes(String(item));
}

export function integerOf(item: Item): Int64 {
  check(typeof item !== 'object', 'a string stands in place of an integer');
  return item;
}

/** Returns `count` items, each from a call of `read`. */
export function countedItems(count: number, read: () => Item): Items {
  let left = count;
  return {
    hasNext: () => left > 0,
    next: () => {
      check(left-- > 0, 'an item is missing');
      return read();
    },
  };
}

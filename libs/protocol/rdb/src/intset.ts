import { ByteCursor } from './byte-cursor.js';
import { check } from './format.js';
import type { Int64 } from './int64.js';
import { countedItems, type Items } from './items.js';

/** An intset is the width of its integers, their count, and the integers in ascending order. */
export function intsetItems(bytes: Uint8Array): Items {
  const input = new ByteCursor(bytes);
  const width = input.u32();
  const count = input.u32();
  check(width === 2 || width === 4 || width === 8, 'an intset has an unknown width');
  check(count * width === input.remaining, 'an intset has another length than it declares');
  let previous: Int64 = -Infinity;
  return countedItems(count, () => {
    const value = input.signed(width);
    check(value > previous, 'an intset is not in ascending order');
    previous = value;
    return value;
  });
}

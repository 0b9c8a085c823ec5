/**
 * Turns the element operations of a list into commands. Redis inserts and removes in the middle only by value, so the element at
 * the index is first replaced with a placeholder.
 */
import { OPERATION, type OperationReader } from '#libs/data/engine';
import { ByteReader } from '#libs/foundation/kernel';
import { type KeyCommands, valueOfElement } from './key-commands.js';

/** Each element that is removed from the middle needs a command. */
const MAX_REMOVED_IN_MIDDLE = 65_536;

/** Returns false if the operations cannot be translated. */
export function replayList(out: KeyCommands, operation: OperationReader, context: Uint8Array): boolean {
  const removals = new Removals(out);
  let length = new ByteReader(context).u32();
  let removedInMiddle = 0;
  for (let isFirst = true; operation.advance(); isFirst = false) {
    const { code, index, count } = operation;
    if (code === OPERATION.REMOVE_RANGE) {
      if (index > 0 && index + count < length && (removedInMiddle += count) > MAX_REMOVED_IN_MIDDLE) return false;
      removals.add(index, count, length);
      length -= count;
      continue;
    }
    removals.finish();
    const value = valueOfElement(operation.element);
    if (code === OPERATION.REPLACE) out.add('LSET', String(index), value);
    else if (code === OPERATION.PUT || index === length) out.extend('RPUSH', value);
    else if (index === 0) out.extend('LPUSH', value);
    else if (!isFirst) return false;
    else {
      out.add('LSET', String(index), out.placeholder);
      out.add('LINSERT', 'BEFORE', out.placeholder, value);
      out.add('LSET', String(index + 1), context.subarray(4));
    }
    if (code !== OPERATION.REPLACE) length++;
  }
  removals.finish();
  return true;
}

/** Removals that go in one direction share one LREM, because each LREM walks the list. */
class Removals {
  /** The number of placeholders, and the indexes of the first and the last one. */
  private marked = 0;
  private first = 0;
  private last = 0;

  constructor(private readonly out: KeyCommands) {}

  /** `index` and `length` do not count placeholders. */
  add(index: number, count: number, length: number): void {
    if (index > 0 && index + count < length) {
      for (let i = 0; i < count; i++) this.mark(index);
      return;
    }
    this.finish();
    if (index === 0) this.out.add('LTRIM', String(count), '-1');
    else this.out.add('LTRIM', '0', String(index - 1));
  }

  finish(): void {
    if (this.marked > 0) this.out.add('LREM', String(this.marked), this.out.placeholder);
    this.marked = 0;
  }

  private mark(index: number): void {
    if (index >= this.first && index + this.marked <= this.last) this.finish();
    const at = index < this.first ? index : index + this.marked;
    this.first = this.marked === 0 ? at : Math.min(this.first, at);
    this.last = this.marked === 0 ? at : Math.max(this.last, at);
    this.marked++;
    this.out.add('LSET', String(at), this.out.placeholder);
  }
}

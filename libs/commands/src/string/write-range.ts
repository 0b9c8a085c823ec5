import { BOUNDS } from '#libs/foundation/kernel';
import { fail, failWith } from '../context/replies.js';
import { ABSENT, type EntryRef, NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import type { StringValue } from './string-value.js';

/** One command extends a string by at most this much, because allocating more blocks the node for too long. */
const MAX_GROWTH_BYTES = BOUNDS.maxValueBytes;

/** Whether a bitmap command may extend `value` to `length` bytes. If not, writes the error reply. */
export function admitsLength(context: StorageContext, value: StringValue, length: number): boolean {
  if (length > context.limits.maxValueBytes) fail(context, 'STRING_TOO_LONG');
  else if (length - value.valueLength <= MAX_GROWTH_BYTES) return true;
  else failWith(context, `ERR one command may extend a string by at most ${MAX_GROWTH_BYTES} bytes`);
  return false;
}

/** Like `Keyspace.setRange` for the key in argument 1, but also creates a missing key. */
export function writeRange(context: StorageContext, ref: EntryRef, start: number, bytes: Uint8Array): boolean {
  if (ref !== ABSENT) return context.keyspace.setRange(1, ref, start, bytes);
  const length = start + bytes.length;
  const value = context.scratch(length).fill(0, 0, start);
  value.set(bytes, start);
  return context.keyspace.setString(1, value, 0, length, NO_EXPIRY);
}

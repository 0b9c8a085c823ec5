import { BOUNDS, copyBytes } from '#libs/foundation/kernel';
import { fail, failWith } from '../context/replies.js';
import { KEEP_TTL, NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { MISSING, type StringValue } from './string-value.js';

/** One command extends a string by at most this much, because allocating more blocks the node for too long. */
const MAX_GROWTH_BYTES = BOUNDS.maxValueBytes;

/** Whether a bitmap command may extend `value` to `length` bytes. If not, writes the error reply. */
export function admitsLength(context: StorageContext, value: StringValue, length: number): boolean {
  if (length > context.limits.maxValueBytes) fail(context, 'STRING_TOO_LONG');
  else if (length - value.valueLength <= MAX_GROWTH_BYTES) return true;
  else failWith(context, `ERR one command may extend a string by at most ${MAX_GROWTH_BYTES} bytes`);
  return false;
}

/**
 * Overwrites the string of argument 1 with `bytes`, starting at `start`. A shorter string is first padded with zeros,
 * and the expiry is kept. Returns false as `Keyspace.setString` does.
 */
export function writeRange(context: StorageContext, value: StringValue, start: number, bytes: Uint8Array): boolean {
  const { valueLength } = value;
  const length = Math.max(valueLength, start + bytes.length);
  const changed = context.scratch(length);
  copyBytes(value.buffer, value.valueOffset, changed, 0, valueLength);
  if (start > valueLength) changed.fill(0, valueLength, start);
  changed.set(bytes, start);
  return context.keyspace.setString(1, changed, 0, length, value === MISSING ? NO_EXPIRY : KEEP_TTL);
}

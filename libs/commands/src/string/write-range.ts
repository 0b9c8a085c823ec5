import { BOUNDS, copyBytes } from '#libs/foundation/kernel';
import { argumentBytes } from '../arguments/request.js';
import { ABSENT, type EntryRef, KEEP_TTL, NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { type StringValue, stringValue } from './string-value.js';

/** A string of at most this length is stored and logged whole. */
const MAX_WHOLE_BYTES = 4 * 1024;

/** Like `Keyspace.setRange`, for the key in argument 1. */
export function writeRange(context: StorageContext, ref: EntryRef, start: number, bytes: Uint8Array): boolean {
  const value = stringValue(context, ref) as StringValue;
  if (isRanged(value, start)) return context.keyspace.setRange(1, ref, start, bytes);
  const whole = padded(context, value, start, bytes.length);
  whole.set(bytes, start);
  return storeWhole(context, ref, whole, Math.max(value.valueLength, start + bytes.length));
}

/** Like {@link writeRange}, for the bytes of the request's last argument. */
export function writeLastArgument(context: StorageContext, ref: EntryRef, start: number): boolean {
  const { request } = context;
  const index = request.count - 1;
  const value = stringValue(context, ref) as StringValue;
  if (isRanged(value, start)) return context.keyspace.setRange(1, ref, start, argumentBytes(request, index));
  const length = request.lengths[index];
  const whole = padded(context, value, start, length);
  copyBytes(request.buffer, request.offsets[index], whole, start, length);
  return storeWhole(context, ref, whole, Math.max(value.valueLength, start + length));
}

/** Whether only the range is logged: the string is long, or a short or absent one would get very many zeros. */
function isRanged({ valueLength }: StringValue, start: number): boolean {
  return valueLength > MAX_WHOLE_BYTES || start >= BOUNDS.largeBytes;
}

/** Copies the string to a buffer with space for a range, and fills any gap before that with zeros. */
function padded(context: StorageContext, value: StringValue, start: number, length: number): Uint8Array {
  const { buffer, valueOffset, valueLength } = value;
  const whole = context.scratch(Math.max(valueLength, start + length));
  copyBytes(buffer, valueOffset, whole, 0, valueLength);
  return start > valueLength ? whole.fill(0, valueLength, start) : whole;
}

function storeWhole({ keyspace }: StorageContext, ref: EntryRef, whole: Uint8Array, length: number): boolean {
  return keyspace.setString(1, whole, 0, length, ref === ABSENT ? NO_EXPIRY : KEEP_TTL);
}

import { fail } from '../context/replies.js';
import { NO_EXPIRY, type StorageContext } from '../context/storage-context.js';

/**
 * Sets a key to the value in argument `valueIndex`. With an expiry in the past, it only deletes the key, as Redis 8 does.
 * Returns false after replying with an error.
 */
export function storeValue(
  context: StorageContext,
  keyIndex: number,
  valueIndex: number,
  expiresAtMs: number,
): boolean {
  const { request, keyspace } = context;
  const length = request.lengths[valueIndex];
  if (length > context.limits.maxValueBytes) {
    fail(context, 'STRING_TOO_LONG');
    return false;
  }
  if (expiresAtMs > NO_EXPIRY && expiresAtMs <= context.nowMs) {
    keyspace.delete(keyIndex);
    return true;
  }
  return keyspace.setString(keyIndex, request.buffer, request.offsets[valueIndex], length, expiresAtMs);
}

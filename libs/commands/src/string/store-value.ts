import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';

/**
 * Sets a key to the value that argument `valueIndex` holds. With an expiry in the past it is there for nobody, and goes as whatever has
 * expired: so that those who follow changes hear of both, as of Redis. False where it did not happen: then an error was answered.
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
  return keyspace.setString(keyIndex, request.buffer, request.offsets[valueIndex], length, expiresAtMs);
}

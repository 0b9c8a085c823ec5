/** Writes a hash with the expiries of its fields. read-hash.ts describes the two encodings. */
import { FIELD_EXPIRY_VERSION, TYPES, VALKEY_VERSION } from './format.js';
import type { RdbWriter } from './rdb-writer.js';
import { VALKEY_NO_EXPIRY } from './read-hash.js';
import type { RdbHash, RdbValue } from './value.js';

/** Redis 7.4 and Valkey 9 each read only their own encoding. */
export type FieldExpiryFormat = 'redis' | 'valkey';

/** The first RDB version with each encoding. */
export const FIELD_EXPIRY_VERSIONS = { redis: FIELD_EXPIRY_VERSION, valkey: VALKEY_VERSION } as const;

export function hasFieldExpiries(value: RdbValue): boolean {
  return value.type === 'hash' && value.expiries.some((timeMs) => timeMs !== 0);
}

/** Writes the type byte and the value. In a file, the key is between them. */
export function writeExpiringHash(out: RdbWriter, hash: RdbHash, format: FieldExpiryFormat, key?: Uint8Array): void {
  const { fields, values, expiries } = hash;
  const isRedis = format === 'redis';
  const earliestMs = expiries.reduce((least, timeMs) => Math.min(least, timeMs || Infinity), Infinity);
  out.u8(isRedis ? TYPES.hashExpiring : TYPES.valkeyHashExpiring);
  if (key !== undefined) out.string(key);
  if (isRedis) out.i64(earliestMs);
  out.unsigned(fields.count);
  for (const [index, timeMs] of expiries.entries()) {
    if (isRedis) out.unsigned(timeMs === 0 ? 0 : timeMs - earliestMs + 1);
    out.string(fields.at(index));
    out.string(values.at(index));
    if (!isRedis) out.i64(timeMs || VALKEY_NO_EXPIRY);
  }
}

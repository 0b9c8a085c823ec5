/** The requests for all keys with a prefix. */
import { base64Of, base64UrlOf, type Bytes } from '../data/bytes.js';
import { get, post, storePath } from './client.js';
import type { Database } from './keys.js';
import type { MemoryReport } from './replies.js';

export const MEMORY_ROUTE = 'GET stores/{store}/memory';
export const UNLINK_ROUTE = 'POST stores/{store}/unlink';

export interface PrefixAddress {
  readonly store: string;
  /** Undefined for all databases. */
  readonly database?: number;
  readonly prefix: Bytes;
}

export function readMemory({ store, database, prefix }: PrefixAddress, count: number): Promise<MemoryReport> {
  return get(`${storePath(store)}/memory`, { prefix: base64UrlOf(prefix), encoding: 'base64url', database, count });
}

/** Returns the number of keys that were deleted, or would be. */
export async function unlinkMatch({ store, database }: Database, pattern: Bytes, isDryRun: boolean): Promise<number> {
  const json = { match: base64Of(pattern), encoding: 'base64', dry_run: isDryRun };
  return (await post<{ keys: number }>(`${storePath(store)}/unlink`, json, { query: { database }, isLong: true })).keys;
}

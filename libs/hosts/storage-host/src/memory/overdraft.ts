/**
 * Bounds the memory beyond the limits that stores without eviction may use for the writes that Redis allows when it is
 * full: those without the flag `denyoom`. They are the ways out of a full store, such as EXPIRE, RENAME and XREADGROUP.
 *
 * The node's bound depends only on its entries, so it also holds for replicas, snapshots and replay. Those may use a
 * larger share than primaries, which do not see each other's latest writes. Compressed values double the shares,
 * because another owner, or a restore, has other dictionaries and may save less.
 */
import type { StoreShards } from '../stores/store-shards.js';

/** The shares of the node's limit, for a primary's writes and for records that are already decided. */
export const PRIMARY_SHARE = 1 / 16;
export const DECIDED_SHARE = 1 / 8;
/** Beyond those shares, the node may use this much for each entry's expiry. */
const EXPIRY_BYTES = 8;

/** Returns by how much the node may exceed its limit. That is 0 if all of its stores evict. */
export function nodeOverdraft(stores: Iterable<StoreShards>, limitBytes: number, share: number): number {
  let keptBytes = 0;
  let savedBytes = 0;
  let expiring = 0;
  for (const store of stores) {
    if (store.keepsAllInMemory) {
      keptBytes += store.heldBytes;
      expiring += store.engine.expiringEntries;
    } else if (store.definition.evictionScope === 'volatile') keptBytes += store.engine.persistentBytes;
    else continue;
    savedBytes += store.engine.savedBytes;
  }
  return (
    (Math.min(keptBytes, limitBytes) + Math.min(keptBytes, savedBytes, limitBytes)) * share + expiring * EXPIRY_BYTES
  );
}

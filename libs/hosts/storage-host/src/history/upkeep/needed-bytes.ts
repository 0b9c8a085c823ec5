import type { StoreShards } from '../../stores/store-shards.js';

/** About what a version takes beyond its plain entry in memory. It has the key twice, a time and an author. */
const VERSION_OVERHEAD_BYTES = 48;

/** Estimates the size of a history that has only the store's current values. */
export function neededBytesOf(store: StoreShards): number {
  let keys = 0;
  for (let partition = 0; partition < store.engine.partitionCount; partition++) keys += store.count(partition);
  return store.engine.usedBytes + store.engine.savedBytes + VERSION_OVERHEAD_BYTES * keys;
}

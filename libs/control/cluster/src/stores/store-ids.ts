/**
 * Assigns store ids. Operations, events and partition transfers carry ids instead of names, so an id is also the
 * store's generation: a message in flight for a dropped store finds no store, not even a later one with the same name.
 */
import type { TableStore } from '../table/cluster-table.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { DEFAULT_STORE_ID, DEFAULT_STORE_NAME, type StoreDefinition } from './store-definition.js';

/** Returns the next free id after `lastId`, wrapping around, so that an id is reused as late as possible. */
export function nextStoreId(stores: readonly TableStore[], lastId: number): number {
  const used = new Set(stores.map(({ id }) => id));
  let id = lastId;
  do id = id >= CLUSTER_LIMITS.maxStoreId ? DEFAULT_STORE_ID + 1 : id + 1;
  while (used.has(id));
  return id;
}

/** Returns the id that was assigned later, allowing for a wrap-around. 0 means that none was assigned. */
export function laterStoreId(a: number, b: number): number {
  if (a === 0 || b === 0) return a || b;
  return ((b - a) & CLUSTER_LIMITS.maxStoreId) < CLUSTER_LIMITS.maxStoreId / 2 ? b : a;
}

/** Assigns ids to the stores of a new cluster. */
export function numberedStores(definitions: readonly StoreDefinition[]): TableStore[] {
  let lastId = DEFAULT_STORE_ID;
  return definitions.map((definition) => ({
    ...definition,
    id: definition.name === DEFAULT_STORE_NAME ? DEFAULT_STORE_ID : ++lastId,
  }));
}

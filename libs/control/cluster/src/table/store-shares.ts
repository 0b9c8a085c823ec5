/** Decides when a confined user must leave room for the users of other stores. */
import { DEFAULT_STORE_NAME, GROUP_STORE } from '../stores/store-definition.js';
import type { ClusterTable } from './cluster-table.js';

type Stores = Pick<ClusterTable, 'stores'> | undefined;

/** The confined users of one store may take this part of a limit that all stores share. */
export const STORE_SHARE = 1 / 4;

/** Whether clients have any store besides `default`. */
export function hasNamedStores(table: Stores): boolean {
  return table !== undefined && table.stores.some(isNamed);
}

/** Returns the store whose share limits a user. `ownStore` is the store that confines the user, if any. */
export function limitingStore(ownStore: string | undefined, table: Stores): string | undefined {
  return ownStore !== undefined && hasNamedStores(table) ? ownStore : undefined;
}

function isNamed({ name }: { readonly name: string }): boolean {
  return name !== DEFAULT_STORE_NAME && name !== GROUP_STORE;
}

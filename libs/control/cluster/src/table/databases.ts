import { DEFAULT_DATABASES } from '#libs/foundation/kernel';
import { DEFAULT_STORE_NAME } from '../stores/store-definition.js';
import { isUsed } from '../versions.js';
import type { ClusterTable } from './cluster-table.js';

export const DATABASES_PATH = 'cluster.databases';

/** The number of databases in a store. The previous release reaches only database 0 of a named store. */
export function databasesOf(
  table: Pick<ClusterTable, 'settings' | 'featureLevel'> | undefined,
  store = DEFAULT_STORE_NAME,
): number {
  if (store !== DEFAULT_STORE_NAME && !isUsed('manyDatabases', table?.featureLevel ?? 0)) return 1;
  return Number(table?.settings.find(({ path }) => path === DATABASES_PATH)?.value ?? DEFAULT_DATABASES);
}

import { DEFAULT_DATABASES } from '#libs/foundation/kernel';
import type { ClusterTable } from './cluster-table.js';

export const DATABASES_PATH = 'cluster.databases';

/** The number of databases in each store. */
export function databasesOf(table: Pick<ClusterTable, 'settings'> | undefined): number {
  return Number(table?.settings.find(({ path }) => path === DATABASES_PATH)?.value ?? DEFAULT_DATABASES);
}

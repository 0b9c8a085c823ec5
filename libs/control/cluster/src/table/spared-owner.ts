import { isLive, type ClusterTable, type TablePartition } from './cluster-table.js';
import { storeOnlyAt } from '../stores/store-copies.js';

/**
 * Whether a partition does without one of its owners for a while, as for a restart: those that stay have every store, and are a majority. Who
 * leads it must have been succeeded before. The copy is out of date then, and not gone.
 */
export function canSpare(
  table: Pick<ClusterTable, 'nodes' | 'stores'>,
  partition: Pick<TablePartition, 'owners'>,
  owner: number,
): boolean {
  const staying = partition.owners.filter((each) => {
    const { status } = table.nodes[each];
    return each !== owner && isLive(status) && status !== 'draining';
  });
  return 2 * staying.length > partition.owners.length && storeOnlyAt(table, partition, owner) === undefined;
}

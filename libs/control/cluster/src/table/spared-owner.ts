import { isLive, type ClusterTable, type TablePartition } from './cluster-table.js';
import { storeOnlyAt } from '../stores/store-replicas.js';

/**
 * Whether a partition can do without one of its owners temporarily, as during a restart. The remaining owners must be a
 * majority and hold every store. If that owner is the primary, leadership must be transferred first. Its replica
 * becomes stale but is not lost.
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

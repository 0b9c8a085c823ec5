/** The REST form of the storage nodes' progress in comparing replicas. */
import type { TableStore } from '#libs/control/cluster';
import type { RepairView } from '#libs/commands';
import { noFigures } from '#libs/durability/replication';
import type { RepairReply } from './cluster-schemas.js';

/** A node that does not reply is shown with zeros. */
export function repairReply({ nodeId, report }: RepairView, stores: readonly TableStore[]): RepairReply {
  const { storeId, passes = 0, shards = 0, shardsDone = 0, figures = noFigures() } = report ?? {};
  const { compared, different, healed, unhealed, skippedShards } = figures;
  return {
    node: nodeId,
    state: report === undefined ? 'silent' : report.isRunning ? 'comparing' : 'idle',
    store: stores.find(({ id }) => id === storeId)?.name ?? null,
    passes,
    shards,
    shards_done: shardsDone,
    shards_skipped: skippedShards,
    compared,
    different,
    healed,
    unhealed,
  };
}

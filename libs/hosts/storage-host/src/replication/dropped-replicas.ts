import type { RoutingTable } from '#libs/control/cluster';
import { groupOf, partitionOf } from '#libs/durability/replication';
import type { NodeStores } from '../node/node-stores.js';
import { holdsGroup } from './group-roles.js';
import type { ReplicatedLog } from './replicated-log.js';

/**
 * An owner whose place is further back now has no copy of some stores any more. Asked only where the table before still gave it one: what
 * is copied to it may arrive before the table that says so.
 */
export function dropReplicas(
  routing: RoutingTable,
  partition: number,
  before: RoutingTable | undefined,
  { nodeId, stores }: { readonly nodeId: string; readonly stores: NodeStores },
  log: ReplicatedLog,
): void {
  const { positions } = stores;
  for (const factor of stores.factorsInUse()) {
    const group = groupOf(partition, factor);
    const isEmpty = positions.sequences[group] === 0 && !positions.isLost(group);
    if (isEmpty || holdsGroup(routing, partition, factor, nodeId)) continue;
    if (before !== undefined && !holdsGroup(before, partition, factor, nodeId)) continue;
    for (const store of stores.ofGroup(group)) store.entries.clear(partitionOf(group));
    positions.forgetGroup(group);
    // In the log it is a copy of nothing.
    log.snapshotBegun(group, 0, 0);
    log.snapshotEnded(group, 0, 0);
  }
}

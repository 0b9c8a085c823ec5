/** Joins the cluster table with the members' heartbeats, for CLUSTER MEMBERS. */
import type { MemberView } from '#libs/commands';
import { isLive, laterStoreId, type RoutingTable } from '#libs/control/cluster';
import type { NodeReports } from './node-reports.js';

export function memberViews(routing: RoutingTable, reports: NodeReports): MemberView[] {
  const heartbeats = routing.nodes.map(({ nodeId }) => reports.recentHeartbeatOf(nodeId));
  const lagMs = new Map<string, number>();
  for (const delay of heartbeats.flatMap((heartbeat) => heartbeat?.delays?.replicas ?? [])) {
    lagMs.set(delay.nodeId, Math.max(delay.lagMs, lagMs.get(delay.nodeId) ?? 0));
  }
  const owned = routing.nodes.map(() => 0);
  for (const { owners } of routing.table.partitions) for (const owner of owners) owned[owner]++;
  const { lastStoreId = 0 } = routing.table;
  return routing.nodes.map((node, index) => {
    const heartbeat = heartbeats[index];
    const unserved = heartbeat?.replication?.lagging.filter(({ partition, owners }) => {
      const position = partition < routing.partitionCount ? routing.ownersOf(partition).indexOf(index) : -1;
      return position >= 0 && ((owners >>> position) & 1) === 1;
    });
    return {
      node,
      // Without a leading coordinator, the table does not record failures.
      state: isLive(node.status) && reports.isSilent(node.nodeId) ? 'suspect' : node.status,
      heartbeat,
      partitions: owned[index],
      primaryOf: [...routing.partitionsOf(index)],
      unservedPartitions: unserved?.length ?? 0,
      replicaLagMs: lagMs.get(node.nodeId) ?? 0,
      knowsLostStores: laterStoreId(lastStoreId, heartbeat?.keptStoreId ?? 0) !== lastStoreId,
    };
  });
}

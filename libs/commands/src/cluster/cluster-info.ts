import { COORDINATOR_DATA_LOST, RECOVERY_ADVICE } from '#libs/control/cluster';
import { latin1Bytes, SLOT_COUNT } from '#libs/foundation/kernel';
import { defineGatewayCommand } from '../table/define-command.js';
import type { ClusterView } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { announcedNodes, announcedShards } from './announced-shards.js';
import { isClusterMode } from './cluster-mode.js';
import { coordinatorsState } from './coordinators-state.js';

/** CLUSTER INFO: Redis's fields about the cluster, followed by HyperCache's. */
export const clusterInfo = defineGatewayCommand({
  id: 201,
  name: 'cluster|info',
  arity: 2,
  flags: ['stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Returns the state of the cluster.',
  complexity: 'O(1)',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext): void {
  if (isClusterMode(context)) context.reply.verbatim('txt', latin1Bytes(renderClusterInfo(context)));
}

/** The number of replicas that stores ask for, the number that is possible, and the reason for any shortage. */
function replicationFields(cluster: ClusterView): readonly (readonly [string, string | number])[] {
  const report = cluster.replication();
  if (report === undefined) return [];
  return [
    ['hypercache_copies_wanted', report.wanted],
    ['hypercache_copies_possible', report.possible],
    ['hypercache_copies_shortage', report.shortage ?? ''],
    ['hypercache_partitions_under_replicated', report.underReplicated],
    ['hypercache_partitions_changing_owners', report.changing],
    ['hypercache_partitions_lagging', cluster.laggingPartitions()],
  ];
}

/** Without coordinators, data is served by the last table. `cluster_state` shows whether it is available. */
function coordinatorFields(cluster: ClusterView): readonly (readonly [string, string | number])[] {
  const leaderless = cluster.leaderless();
  return [
    ['hypercache_coordinators', coordinatorsState(cluster)],
    ...(leaderless === undefined ? [] : [['hypercache_leaderless_since_ms', leaderless.sinceMs] as const]),
    ...(leaderless?.isDataLost
      ? [['hypercache_coordinators_lost', `${COORDINATOR_DATA_LOST}; ${RECOVERY_ADVICE}`] as const]
      : []),
  ];
}

function healthFields(cluster: ClusterView): readonly (readonly [string, string | number])[] {
  const health = cluster.health();
  return [
    ['hypercache_health', health.state],
    ['hypercache_slow_nodes', health.slowNodes.join(',')],
    ['hypercache_lagging_replicas', health.laggingReplicas.join(',')],
    ['hypercache_refusing_disks', health.refusingDisks.join(',')],
    ['hypercache_down_nodes', health.downNodes.join(',')],
    ['hypercache_missing_coordinators', health.missingCoordinators.join(',')],
    ['hypercache_split', health.isSplit ? 1 : 0],
    ['hypercache_busy_nodes', health.busyNodes.map(({ nodeId, work }) => `${nodeId}=${work}`).join(',')],
  ];
}

function sicknessFields(cluster: ClusterView): readonly (readonly [string, string])[] {
  const { overdueSyncs, sickNodes } = cluster.health();
  const demoted = sickNodes.filter(({ isDemoted }) => isDemoted);
  const hindered = sickNodes.filter(({ obstacle }) => obstacle !== undefined);
  return [
    ['hypercache_overdue_syncs', overdueSyncs.join(',')],
    ['hypercache_sick_nodes', sickNodes.map(({ nodeId, cause }) => `${nodeId}=${cause}`).join(',')],
    ['hypercache_demoted_nodes', demoted.map(({ nodeId }) => nodeId).join(',')],
    ['hypercache_demotion_obstacles', hindered.map(({ nodeId, obstacle }) => `${nodeId}=${obstacle}`).join(',')],
  ];
}

export function renderClusterInfo({ cluster, session }: GatewayContext): string {
  // A slot is ok if every store is served in it.
  const { state, slots: ok, refusedStores, cause } = cluster.coverage();
  const shards = announcedShards(cluster);
  const fields: readonly (readonly [string, string | number])[] = [
    ['cluster_state', state],
    ['cluster_slots_assigned', SLOT_COUNT],
    ['cluster_slots_ok', ok],
    ['cluster_slots_pfail', 0],
    ['cluster_slots_fail', SLOT_COUNT - ok],
    ['cluster_known_nodes', announcedNodes(shards).length + cluster.absent.length],
    ['cluster_size', new Set(shards.map(({ primary }) => primary)).size],
    ['cluster_current_epoch', cluster.currentEpoch],
    ['cluster_my_epoch', cluster.currentEpoch],
    ['cluster_stats_messages_sent', 0],
    ['cluster_stats_messages_received', 0],
    ['total_cluster_links_buffer_limit_exceeded', 0],
    ['hypercache_cluster_id', cluster.clusterId],
    ['hypercache_partitions', cluster.partitionCount],
    ['hypercache_table_version', cluster.tableVersion],
    ['hypercache_feature_level', cluster.featureLevel],
    ['hypercache_members', cluster.nodes.length],
    ['hypercache_absent_members', cluster.absent.length],
    [
      'hypercache_held_back_ms',
      cluster
        .heldBack()
        .map(({ nodeId, forMs }) => `${nodeId}=${forMs}`)
        .join(','),
    ],
    [
      'hypercache_refused_stores',
      refusedStores.filter((name) => session.permissions?.allowsStore(name) !== false).join(','),
    ],
    ...(cause === undefined
      ? []
      : ([
          ['hypercache_unavailable_reason', cause.reason],
          ['hypercache_incomplete_nodes', cause.nodeIds.join(',')],
        ] as const)),
    ['hypercache_rebalance_stopped', cluster.rebalanceStopped ? 1 : 0],
    ...coordinatorFields(cluster),
    ...replicationFields(cluster),
    ...healthFields(cluster),
    ...(cluster.mode === 'standalone' ? [['hypercache_mode', cluster.mode] as const] : []),
    ...sicknessFields(cluster),
  ];
  return fields.map(([name, value]) => `${name}:${value}\r\n`).join('');
}

import { type DiskStats, isSyncOverdue } from '#libs/control/cluster';
import { defineGatewayCommand } from '../table/define-command.js';
import type { MemberView } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { replyFields, type Field } from '../store/definition-reply.js';

/** CLUSTER MEMBERS: the members of every role, with the figures of their last heartbeats. It asks no other node. */
export const clusterMembers = defineGatewayCommand({
  id: 238,
  name: 'cluster|members',
  arity: 2,
  flags: ['stale'],
  group: 'cluster',
  since: 'hypercache',
  categories: ['admin', 'dangerous'],
  summary: 'Returns the gateways, storage nodes and coordinators, with their state, load and replication lag.',
  complexity: 'O(N+P) where N is the number of nodes and P the number of partitions.',
  tips: ['nondeterministic_output'],
  run,
});

function run({ cluster, reply }: GatewayContext): void {
  const members = cluster.members();
  reply.arrayHeader(members.length);
  for (const member of members)
    replyFields(reply, [...tableFields(member), ...heartbeatFields(member), ...problemFields(member)]);
}

function tableFields({ node, state, partitions, primaryOf }: MemberView): Field[] {
  return [
    ['id', node.nodeId],
    ['role', node.role],
    ['state', state],
    ['host', node.endpoints.host],
    ['zone', node.zone],
    ['version', node.softwareVersion],
    ['incarnation', String(node.incarnation)],
    ['partitions', partitions],
    ['primaries', primaryOf.length],
    ['primary_of', new Set(primaryOf.map(String))],
  ];
}

function heartbeatFields({ node, heartbeat, unservedPartitions, replicaLagMs }: MemberView): Field[] {
  if (heartbeat === undefined) return [];
  const { stats, replication, tableVersion } = heartbeat;
  const { details } = stats;
  const common: Field[] = [
    ['table_version', tableVersion],
    ['operations', stats.operations],
  ];
  if (node.role === 'coordinator') return [['table_version', tableVersion], ...diskFields(stats.disk)];
  if (node.role === 'gateway') return [...common, ['connections', stats.connections]];
  const storesLimitBytes = stats.stores.reduce((sum, { limitBytes }) => sum + limitBytes, 0);
  const detailFields: Field[] | undefined = details && [
    ['primary_keys', details.served.reduce((sum, { keys }) => sum + keys, 0)],
    ['persistent', Number(details.isLogging)],
    ['checkpoint_failed', Number(details.lastSaveFailed)],
    ...(details.hasRdbFile === true ? [['has_rdb_file', 1] as const] : []),
  ];
  return [
    ...common,
    ['keys', stats.keys],
    ['used_bytes', stats.usedBytes],
    ['limit_bytes', stats.limitBytes],
    ['stores_limit_bytes', Math.min(stats.limitBytes, storesLimitBytes)],
    ['hits', stats.hits],
    ['misses', stats.misses],
    ['evicted', stats.evicted],
    ['cpu_ms', stats.cpuMs],
    ['unserved_partitions', unservedPartitions],
    ['lagging_partitions', replication?.laggingCount ?? 0],
    ['replica_lag_ms', Math.round(replicaLagMs)],
    ['clock_error_ms', Math.round(replication?.clockErrorMs ?? 0)],
    ['log_unwritable', Number(stats.logRefuses)],
    ...(detailFields ?? []),
    ...diskFields(stats.disk),
    ['sync_overdue', Number(isSyncOverdue(heartbeat.vitals))],
  ];
}

/** Each field is present only while the member reports that problem. */
function problemFields({ heartbeat, knowsLostStores }: MemberView): Field[] {
  const fields: Field[] = [];
  if (heartbeat?.slowNatsServer) fields.push(['slow_nats_server', heartbeat.slowNatsServer]);
  if (heartbeat?.raftWriteWaitMs) fields.push(['raft_write_wait_ms', heartbeat.raftWriteWaitMs]);
  if (knowsLostStores) fields.push(['knows_lost_stores', 1]);
  return fields;
}

function diskFields(disk: DiskStats | undefined): Field[] {
  if (disk === undefined) return [];
  return [
    ['disk_free_bytes', disk.freeBytes],
    ['disk_capacity_bytes', disk.capacityBytes],
    ['disk_full', Number(disk.isFull)],
  ];
}

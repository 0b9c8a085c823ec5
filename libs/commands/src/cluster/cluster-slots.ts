import { type ReplyData, writeData } from '../context/reply-data.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { ClusterNodeView, PortShard } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { announcedShards } from './announced-shards.js';
import { announcesSlots } from './cluster-mode.js';

/** CLUSTER SLOTS. At a gateway: one range of all slots, with the primary gateway and then the other gateways that are not down. */
export const clusterSlots = defineGatewayCommand({
  id: 203,
  name: 'cluster|slots',
  arity: 2,
  flags: ['stale'],
  group: 'cluster',
  since: '3.0.0',
  summary:
    'Returns one range of all slots, with one gateway as its primary and the others as replicas. A cluster port returns the real ranges.',
  complexity: 'O(N) where N is the number of gateways.',
  deprecated: { since: '7.0.0', replacedBy: '`CLUSTER SHARDS`' },
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext): void {
  if (!announcesSlots(context)) return;
  const entries = primariesFirst(announcedShards(context.cluster));
  const showsReplicas = !demotesPrimaries(context);
  const rows = entries.flatMap(({ primary, replicas, ranges }) => {
    const nodes = onePerAddress([primary, ...replicas.filter(({ state }) => showsReplicas && state !== 'down')]);
    return ranges.map((range) => [...range, ...nodes.map(nodeData)]);
  });
  writeData(context.reply, rows);
}

/**
 * After a MOVED to a slot's replica, redis-py takes the slot's old primary for a replica of all its slots, and leaves it out of
 * SCAN, KEYS and flushes. So it is shown no replicas of a cluster port, unless it reads from them.
 */
function demotesPrimaries({ cluster, session }: Partial<GatewayContext>): boolean {
  // A script's call has no session.
  if (session === undefined || session.isReadOnly) return false;
  return /^(redis|valkey)-py/.test(session.libraryName) && cluster?.portShards?.() !== undefined;
}

/**
 * redis-py and node-redis give a node the role in which it appears first, and send commands such as KEYS only to
 * primaries. So if there are several primaries, each is first listed with one slot and no replicas.
 */
function primariesFirst(shards: readonly PortShard[]): readonly PortShard[] {
  if (shards.length === 1) return shards;
  const leading = new Map<ClusterNodeView, PortShard>();
  const rest = shards.map((shard): PortShard => {
    const { primary } = shard;
    if (leading.has(primary)) return shard;
    const [[first, last], ...others] = shard.ranges;
    leading.set(primary, { primary, replicas: [], ranges: [[first, first]] });
    return { ...shard, ranges: first === last ? others : [[first + 1, last], ...others] };
  });
  return [...leading.values(), ...rest];
}

/** Gateways may share a port. Clients identify these nodes by address, and one address cannot be both primary and replica. */
function onePerAddress(nodes: readonly ClusterNodeView[]): ClusterNodeView[] {
  return nodes.filter(
    (node) => node === nodes.find(({ host, respPort }) => host === node.host && respPort === node.respPort),
  );
}

function nodeData({ host, respPort, redisId, zone }: ClusterNodeView): ReplyData {
  return [host, respPort, redisId, { 'availability-zone': zone || undefined }];
}

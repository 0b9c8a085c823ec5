/** CLUSTER REPLICAS, its old name SLAVES, and MYSHARDID. */
import { latin1Bytes, sha1Hex } from '#libs/foundation/kernel';
import { argumentText, quotedText } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { announcedNodes, listedShards } from './announced-shards.js';
import { announcesSlots } from './cluster-mode.js';
import { nodeLine } from './cluster-nodes.js';

const LISTS_REPLICAS = {
  arity: 3,
  flags: ['admin', 'stale'],
  group: 'cluster',
  summary: 'Returns the lines of CLUSTER NODES for the gateways that are announced as replicas.',
  complexity: 'O(N) where N is the number of gateways.',
  arguments: [{ name: 'node-id', type: 'string' }],
  tips: ['nondeterministic_output'],
  run: listReplicas,
} as const;

export const clusterReplicas = defineGatewayCommand({
  ...LISTS_REPLICAS,
  id: 1312,
  name: 'cluster|replicas',
  since: '5.0.0',
});

export const clusterSlaves = defineGatewayCommand({
  ...LISTS_REPLICAS,
  id: 1313,
  name: 'cluster|slaves',
  since: '3.0.0',
  deprecated: { since: '5.0.0', replacedBy: '`CLUSTER REPLICAS`' },
});

export const clusterMyshardid = defineGatewayCommand({
  id: 1314,
  name: 'cluster|myshardid',
  arity: 2,
  flags: ['loading', 'stale'],
  group: 'cluster',
  since: '7.2.0',
  summary: 'Returns the id of the shard, which is the same at all gateways.',
  complexity: 'O(1)',
  tips: ['nondeterministic_output'],
  run: (context) => {
    if (!announcesSlots(context)) return;
    const { clusterId, self } = context.cluster;
    const isPort = context.cluster.portShards?.() !== undefined;
    context.reply.bulkText(sha1Hex(latin1Bytes(isPort ? `${clusterId}/${self.id}` : clusterId)));
  },
});

function listReplicas(context: GatewayContext): void {
  if (!announcesSlots(context)) return;
  const { request, reply, cluster } = context;
  const shards = listedShards(cluster);
  const id = argumentText(request, 2);
  if (!announcedNodes(shards).some(({ redisId }) => redisId === id))
    return reply.error(`ERR Unknown node ${quotedText(request, 2)}`);
  const led = shards.filter(({ primary }) => primary.redisId === id);
  if (led.length === 0) return reply.error('ERR The specified node is not a master');
  const replicas = [...new Set(led.flatMap((shard) => shard.replicas))];
  reply.arrayHeader(replicas.length);
  for (const replica of replicas) reply.bulkText(nodeLine(replica, shards, cluster.currentEpoch));
}

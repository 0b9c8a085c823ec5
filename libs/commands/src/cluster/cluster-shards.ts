import { type ReplyData, writeData } from '../context/reply-data.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { ClusterNodeView } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { listedShards } from './announced-shards.js';
import { announcesSlots } from './cluster-mode.js';

/** CLUSTER SHARDS. At a gateway: one shard of all slots, with the primary gateway and its replicas. */
export const clusterShards = defineGatewayCommand({
  id: 204,
  name: 'cluster|shards',
  arity: 2,
  flags: ['stale'],
  group: 'cluster',
  since: '7.0.0',
  summary:
    'Returns one shard of all slots, with one gateway as its primary and the others as replicas. A cluster port returns the shards of the ports.',
  complexity: 'O(N) where N is the number of gateways.',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext): void {
  if (!announcesSlots(context)) return;
  const shards = listedShards(context.cluster).map(({ primary, replicas, ranges }) => ({
    slots: ranges.flat(),
    nodes: [nodeData(primary, 'master'), ...replicas.map((replica) => nodeData(replica, 'replica'))],
  }));
  writeData(context.reply, shards);
}

function nodeData(node: ClusterNodeView, role: 'master' | 'replica'): ReplyData {
  return {
    'availability-zone': node.zone || undefined,
    id: node.redisId,
    port: node.respPort,
    ip: node.host,
    endpoint: node.host,
    role,
    'replication-offset': 0,
    health: node.state === 'down' ? 'failed' : 'online',
  };
}

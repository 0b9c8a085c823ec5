import type { ReplyWriter } from '#libs/protocol/resp';
import { defineGatewayCommand } from '../table/define-command.js';
import type { ClusterNodeView, PortShard } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { listedShards, beginNodeMap } from './announced-shards.js';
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
  const { reply } = context;
  if (!announcesSlots(context)) return;
  const shards = listedShards(context.cluster);
  reply.arrayHeader(shards.length);
  for (const shard of shards) writeShard(reply, shard);
}

function writeShard(reply: ReplyWriter, { primary, replicas, ranges }: PortShard): void {
  reply.mapHeader(2);
  reply.bulkText('slots');
  reply.arrayHeader(2 * ranges.length);
  for (const slot of ranges.flat()) reply.integer(slot);
  reply.bulkText('nodes');
  reply.arrayHeader(1 + replicas.length);
  writeNode(reply, primary, 'master');
  for (const replica of replicas) writeNode(reply, replica, 'replica');
}

function writeNode(reply: ReplyWriter, node: ClusterNodeView, role: 'master' | 'replica'): void {
  beginNodeMap(reply, node, 7);
  reply.bulkText('id');
  reply.bulkText(node.redisId);
  reply.bulkText('port');
  reply.integer(node.respPort);
  reply.bulkText('ip');
  reply.bulkText(node.host);
  reply.bulkText('endpoint');
  reply.bulkText(node.host);
  reply.bulkText('role');
  reply.bulkText(role);
  reply.bulkText('replication-offset');
  reply.integer(0);
  reply.bulkText('health');
  reply.bulkText(node.state === 'down' ? 'failed' : 'online');
}

import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentText } from '../arguments/request.js';
import { changeCluster } from '../store/change-reply.js';

/**
 * CLUSTER FAILOVER partition [node] | node: changes the primary of one partition, or of all partitions that a node
 * leads. An owner takes over at once. Any other target node takes over once it has a replica. Replies OK once the
 * failover has begun. As in Redis, the old primary stays a member and keeps its replicas. It leads again after CLUSTER
 * REBALANCE or a restart.
 */
export const clusterFailover = defineGatewayCommand({
  id: 232,
  name: 'cluster|failover',
  arity: -3,
  flags: ['admin', 'noscript', 'stale'],
  group: 'cluster',
  since: 'hypercache',
  summary:
    'Changes the primary of a partition, or of all partitions that a storage node leads, until the cluster rebalances.',
  complexity: 'O(P) where P is the number of partitions.',
  arguments: [
    { name: 'partition-or-node-id', type: 'string' },
    { name: 'target-node-id', type: 'string', optional: true },
  ],
  run,
});

const PARTITION = /^[0-9]{1,5}$/;

function run(context: GatewayContext): void {
  const { request } = context;
  const subject = argumentText(request, 2);
  const target = request.count > 3 ? argumentText(request, 3) : '';
  if (PARTITION.test(subject) && request.count === 3 && context.cluster.nodes.some(({ id }) => id === subject)) {
    const hint = 'name the partition’s next primary too, or use POST /api/v1/cluster/nodes/<node>/failover';
    return void failWith(context, `ERR CLUSTER FAILOVER: ${subject} is a partition and a node: ${hint}`);
  }
  if (PARTITION.test(subject) && request.count <= 4) {
    return changeCluster(context, [{ type: 'MovePrimary', partition: Number(subject), target }]);
  }
  if (request.count > 3) {
    return void failWith(context, 'ERR CLUSTER FAILOVER: give a partition and the node to take it, or one node alone');
  }
  changeCluster(context, [{ type: 'FailOverNode', nodeId: subject }]);
}

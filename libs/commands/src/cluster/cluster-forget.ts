import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import { changeCluster } from '../store/change-reply.js';

/**
 * CLUSTER FORGET node [FORCE]: removes a member that will not return from the cluster table. FORCE is required for a
 * coordinator that is up, and for a storage node that has the only replica of some data. Storage nodes and gateways
 * must always be stopped first.
 */
export const clusterForget = defineGatewayCommand({
  id: 231,
  name: 'cluster|forget',
  arity: -3,
  flags: ['admin', 'no_async_loading', 'stale'],
  group: 'cluster',
  since: 'hypercache',
  summary:
    'Removes a departed member from the cluster table. FORCE also removes a running coordinator, or a storage node with the only replicas of a store.',
  complexity: 'O(P) where P is the number of partitions.',
  arguments: [{ name: 'node-id', type: 'string' }, word('FORCE', { optional: true })],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  const nodeId = argumentText(request, 2);
  if (request.count === 3) return changeCluster(context, [{ type: 'ForgetNode', nodeId }]);
  if (request.count > 4 || !argumentIs(request, 3, 'force')) {
    return void failWith(context, 'ERR CLUSTER FORGET: after the node nothing but FORCE may follow');
  }
  changeCluster(context, [{ type: 'ForgetNode', nodeId, force: true }]);
}

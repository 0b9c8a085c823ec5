import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import { changeCluster } from '../store/change-reply.js';

/** CLUSTER DRAIN node [UNDO]: moves all partitions off a storage node. Replies OK once the drain has begun. */
export const clusterDrain = defineGatewayCommand({
  id: 230,
  name: 'cluster|drain',
  arity: -3,
  flags: ['admin', 'noscript', 'stale'],
  group: 'cluster',
  since: 'hypercache',
  summary: 'Moves all partitions off a storage node, or cancels the drain.',
  complexity: 'O(P) where P is the number of partitions.',
  arguments: [{ name: 'node-id', type: 'string' }, word('UNDO', { optional: true })],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  const nodeId = argumentText(request, 2);
  if (request.count === 3) return changeCluster(context, [{ type: 'DrainNode', nodeId }]);
  if (request.count > 4 || !argumentIs(request, 3, 'undo')) {
    return void failWith(context, 'ERR CLUSTER DRAIN: after the node nothing but UNDO may follow');
  }
  changeCluster(context, [{ type: 'UndrainNode', nodeId }]);
}

import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentIs } from '../arguments/request.js';
import { changeCluster } from '../store/change-reply.js';

/**
 * CLUSTER REBALANCE [STOP]: recomputes the partition placement at once. STOP ends the current moves and prevents new
 * ones.
 */
export const clusterRebalance = defineGatewayCommand({
  id: 233,
  name: 'cluster|rebalance',
  arity: -2,
  flags: ['admin', 'noscript', 'stale'],
  group: 'cluster',
  since: 'hypercache',
  summary: 'Starts rebalancing now, or pauses it until it is requested again. Drains continue during a pause.',
  complexity: 'O(P) where P is the number of partitions.',
  arguments: [word('STOP', { optional: true })],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  if (request.count === 2) return changeCluster(context, [{ type: 'Rebalance' }]);
  if (request.count > 3 || !argumentIs(request, 2, 'stop')) {
    return void failWith(context, 'ERR CLUSTER REBALANCE: nothing but STOP may follow');
  }
  changeCluster(context, [{ type: 'CancelMoves', nodeId: '' }]);
}

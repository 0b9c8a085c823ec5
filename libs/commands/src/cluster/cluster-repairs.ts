import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { replyRepairs } from './repair-reply.js';

/** CLUSTER REPAIRS: each storage node's progress in comparing replicas, or the result of its last comparison. */
export const clusterRepairs = defineGatewayCommand({
  id: 237,
  name: 'cluster|repairs',
  arity: 2,
  flags: ['stale'],
  group: 'cluster',
  since: 'hypercache',
  summary: 'Returns the progress and results of the repair on each storage node.',
  complexity: 'O(N) where N is the number of storage nodes.',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'repairs'>): void {
  const stores = context.stores();
  context.proceed('server', function* () {
    const nodes = yield* context.services.repairs('nothing');
    return (reply) => replyRepairs(reply, nodes, stores);
  });
}

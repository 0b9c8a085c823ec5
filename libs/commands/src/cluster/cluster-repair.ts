import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { knownStore } from '../store/known-store.js';
import { replyRepairs } from './repair-reply.js';
import { namedOrAllStores } from '../table/request-uses.js';

/**
 * CLUSTER REPAIR [store]: makes every storage node compare the partitions that it leads with their other replicas, and
 * repair any differences. The reply is that of CLUSTER REPAIRS, which shows the progress.
 */
export const clusterRepair = defineGatewayCommand({
  id: 236,
  name: 'cluster|repair',
  arity: -2,
  flags: ['admin', 'noscript', 'stale'],
  group: 'cluster',
  since: 'hypercache',
  uses: namedOrAllStores(2),
  summary: 'Starts comparing the replicas of entries, and repairs differences.',
  complexity: 'O(N) where N is the number of storage nodes; they compare all entries in the background.',
  arguments: [{ name: 'store', type: 'string', optional: true }],
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'repairs'>): void {
  const { request } = context;
  if (request.count > 3) return void failWith(context, 'ERR CLUSTER REPAIR: name one store, or none for all');
  const store = request.count === 3 ? knownStore(context, 2) : undefined;
  if (request.count === 3 && store === undefined) return;
  const stores = context.stores();
  context.proceed('server', function* () {
    const nodes = yield* context.services.repairs(store?.id ?? 'all');
    return (reply) => replyRepairs(reply, nodes, stores);
  });
}

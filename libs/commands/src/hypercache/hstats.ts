import { RespError } from '#libs/protocol/resp';
import { READS_STATISTICS } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { filterFields, replyFields } from '../store/definition-reply.js';
import { knownStore } from '../store/known-store.js';
import { nearFilterStatistics, statisticsFields, trailingStatistics } from '../store/statistics-reply.js';
import { StoreSummary, summariesOf } from '../store/store-summary.js';
import { namedStore } from '../table/request-uses.js';

/** HSTATS store: a store's statistics, added up over all storage nodes. */
export const hstats = defineGatewayCommand({
  id: 920,
  name: 'hstats',
  order: READS_STATISTICS,
  arity: 2,
  flags: [],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(1),
  summary: 'Returns the statistics of a store over all storage nodes.',
  complexity: 'O(N) where N is the number of storage nodes.',
  arguments: [{ name: 'store', type: 'string' }],
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'nearFilter'>): void {
  const store = knownStore(context, 1);
  if (store === undefined) return;
  const near = nearFilterStatistics(context.services.nearFilter(store.id));
  context.proceed('server', function* ({ caller }) {
    const value = yield* caller.ask(['HC.STOREREPORT', store.name]);
    return (reply) => {
      if (value instanceof RespError) return reply.error(value.message);
      const summary = summariesOf(value).get(store.name) ?? new StoreSummary();
      replyFields(reply, [
        ['store', store.name],
        ['replicas', store.replicas],
        ...statisticsFields(summary),
        ...filterFields(store),
        ...near,
        ...trailingStatistics(summary),
      ]);
    };
  });
}

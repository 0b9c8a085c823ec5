import { RespError } from '#libs/protocol/resp';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { filterFields, replyFields, type Field } from '../store/definition-reply.js';
import { knownStore } from '../store/known-store.js';
import { filterStatistics, nearFilterStatistics } from '../store/statistics-reply.js';
import { StoreSummary, summariesOf } from '../store/store-summary.js';
import { namedStore } from '../table/request-uses.js';

/** HGET_FILTER store: the settings of a store's filter, and its statistics if the storage nodes are reachable. */
export const hgetFilter = defineGatewayCommand({
  id: 923,
  name: 'hget_filter',
  arity: 2,
  flags: [],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(1),
  summary: 'Returns the settings of the filter of a store, and its statistics over all storage nodes.',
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
      const statistics: readonly Field[] =
        value instanceof RespError
          ? [['statistics_error', value.message]]
          : filterStatistics(summariesOf(value).get(store.name) ?? new StoreSummary());
      replyFields(reply, [...filterFields(store), ...statistics, ...near]);
    };
  });
}

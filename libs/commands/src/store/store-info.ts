import { gatheringOf, gatheringReason, retentionWarning, type TableStore } from '#libs/control/cluster';
import { RespError } from '#libs/protocol/resp';
import { READS_STATISTICS } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { erasingNodes } from '../history/erasing-nodes.js';
import { definitionFields, type Field, placementFields, raiseFields, replyFields } from './definition-reply.js';
import { knownStore, shownStore } from './known-store.js';
import { statisticsFields, trailingStatistics } from './statistics-reply.js';
import { StoreSummary, summariesOf } from './store-summary.js';
import { namedStore } from '../table/request-uses.js';

/** STORE INFO name: the definition, and the statistics if the storage nodes are reachable. */
export const storeInfo = defineGatewayCommand({
  id: 915,
  name: 'store|info',
  order: READS_STATISTICS,
  arity: 3,
  flags: [],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(2),
  summary: 'Returns the definition of a store and its statistics over all storage nodes.',
  complexity: 'O(N) where N is the number of storage nodes.',
  arguments: [{ name: 'name', type: 'string' }],
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'relocations'>): void {
  const known = knownStore(context, 2);
  if (known === undefined) return;
  const store = shownStore(context, known);
  const definition: readonly Field[] = [
    ['id', store.id],
    ...definitionFields(store),
    ...raiseFields(store, context.cluster),
  ];
  const warning = retentionWarning(store);
  const warnings: readonly Field[] = warning === undefined ? [] : [['history_warning', warning]];
  const pending = store.placement?.pending;
  const relocation: readonly Field[] =
    pending === undefined
      ? []
      : [
          ['relocation_ms', context.services.relocations.ageMs],
          ['relocation_gateway', pending.gatewayId],
        ];
  const erasing = erasingNodes(store, context.cluster);
  const erasure: readonly Field[] = erasing === undefined ? [] : [['erasing_nodes', erasing]];
  context.proceed('server', function* ({ caller }) {
    const value = yield* caller.ask(['HC.STOREREPORT', store.name]);
    return (reply) => {
      const statistics: readonly Field[] =
        value instanceof RespError
          ? [
              ['health', 'unknown'],
              ['statistics_error', value.message],
            ]
          : allStatistics(summariesOf(value).get(store.name) ?? new StoreSummary());
      replyFields(reply, [
        ...definition,
        ...statistics,
        ...warnings,
        ...relocation,
        ...placementFields(store),
        ...gatheringFields(store),
        ...erasure,
      ]);
    };
  });
}

/** Each field is omitted while it is empty. */
function gatheringFields(store: TableStore): readonly Field[] {
  const { prefixes, declined } = gatheringOf(store);
  const moved = store.historyMs > 0 ? (store.placement?.moved ?? []) : [];
  const fields: readonly (Field | false)[] = [
    prefixes.length > 0 && ['gathered', new Set(prefixes.map(({ prefix }) => prefix))],
    prefixes.length > 0 && [
      'gathered_reason',
      prefixes.map((each) => `${each.prefix} ${gatheringReason(each)}`).join('; '),
    ],
    declined.length > 0 && ['never_gathered', new Set(declined)],
    moved.length > 0 && ['history_ended_ms', moved.map(({ prefix, atMs }) => [prefix, atMs] as const)],
  ];
  return fields.filter((field) => field !== false);
}

function allStatistics(summary: StoreSummary): readonly Field[] {
  return [...statisticsFields(summary), ...trailingStatistics(summary)];
}

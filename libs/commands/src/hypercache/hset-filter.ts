import { STORE_NUMBERS, type StoreFilter } from '#libs/control/cluster';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { oneOf, word } from '../table/argument-docs.js';
import { switchArgument } from '../arguments/on-off-argument.js';
import { failWith } from '../context/replies.js';
import { argumentIs, argumentText, quotedText, type Request } from '../arguments/request.js';
import { changeCluster } from '../store/change-reply.js';
import { nearStalenessArgument, rateArgument } from '../store/store-options.js';
import { namedStore } from '../table/request-uses.js';

/** HSET_FILTER store setting value: changes one setting of a store's filter. */
export const hsetFilter = defineGatewayCommand({
  id: 924,
  name: 'hset_filter',
  arity: 4,
  flags: ['admin', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(1),
  summary: 'Changes a setting of the filter of a store.',
  complexity: 'O(1); the filter is built again in steps.',
  arguments: [
    { name: 'store', type: 'string' },
    oneOf('setting', [word('enabled'), word('false_positive_rate'), word('near_staleness_ms')]),
    { name: 'value', type: 'string' },
  ],
  run,
});

function run(context: GatewayContext): void {
  const filter = filterOf(context.request);
  if (typeof filter === 'string') return void failWith(context, `ERR HSET_FILTER: ${filter}`);
  const name = argumentText(context.request, 1);
  changeCluster(context, [{ type: 'AlterStore', name, changes: { filter } }]);
}

function filterOf(request: Request): Partial<StoreFilter> | string {
  const value = quotedText(request, 3, 64);
  if (argumentIs(request, 2, 'enabled')) {
    const enabled = switchArgument(request, 3);
    return enabled === undefined ? `enabled '${value}': use on or off` : { enabled };
  }
  if (argumentIs(request, 2, 'false_positive_rate')) {
    const falsePositiveRate = rateArgument(request, 3);
    return falsePositiveRate === undefined
      ? `false_positive_rate '${value}': ${STORE_NUMBERS['filter.falsePositiveRate'].advice}`
      : { falsePositiveRate };
  }
  if (argumentIs(request, 2, 'near-staleness-ms') || argumentIs(request, 2, 'near_staleness_ms')) {
    const nearStalenessMs = nearStalenessArgument(request, 3);
    return nearStalenessMs === undefined
      ? `near_staleness_ms '${value}': ${STORE_NUMBERS['filter.nearStalenessMs'].advice}`
      : { nearStalenessMs };
  }
  return `unknown setting '${quotedText(request, 2, 64)}'; use enabled, false_positive_rate or near_staleness_ms`;
}

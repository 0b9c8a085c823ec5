import { newStore, sharedFailoverWarning, type TtlPrefix } from '#libs/control/cluster';
import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentText } from '../arguments/request.js';
import { changeCluster, okWithWarning } from './change-reply.js';
import { STORE_OPTION_DOCS } from './store-option-docs.js';
import { storeOptions } from './store-options.js';
import { namedStore } from '../table/request-uses.js';

/** STORE CREATE name [option value …]: creates a store on every node. */
export const storeCreate = defineGatewayCommand({
  id: 911,
  name: 'store|create',
  arity: -3,
  flags: ['admin', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(2),
  summary:
    'Creates a store. By default it acknowledges writes at QUORUM, and evicts only if it has a TYPE or a POLICY. Keys with the same TOGETHER prefix share a partition, which holds about 8 GiB of short entries. The default prefix is `bull:`.',
  complexity: 'O(1)',
  arguments: [{ name: 'name', type: 'string' }, ...STORE_OPTION_DOCS, word('NOTOGETHER', { optional: true })],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  const options = storeOptions(request, 3, true);
  if (typeof options === 'string') return void failWith(context, `ERR STORE CREATE: ${options}`);
  const { ttlPrefixChanges = [], ...given } = options;
  const ttlPrefixes = ttlPrefixChanges.filter((prefix): prefix is TtlPrefix => prefix.ttlMs !== undefined);
  const definition = newStore({ ...given, ttlPrefixes, name: argumentText(request, 2) }, context.cluster.storeDefaults);
  // Programs compare the reply with OK, so only DURABLE adds the warning. The coordinators log it for every store.
  const warning = definition.durable ? sharedFailoverWarning(definition, context.stores()) : undefined;
  changeCluster(context, [{ type: 'CreateStore', definition }], okWithWarning(warning));
}

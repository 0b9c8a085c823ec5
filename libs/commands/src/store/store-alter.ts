import { alteredStore, sharedFailoverWarning } from '#libs/control/cluster';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { argumentText } from '../arguments/request.js';
import { replyToChange } from './change-reply.js';
import { STORE_OPTION_DOCS } from './store-option-docs.js';
import { storeOptions } from './store-options.js';
import { namedStore } from '../table/request-uses.js';

/** STORE ALTER name option value …: changes a store on every node while it is in use. */
export const storeAlter = defineGatewayCommand({
  id: 912,
  name: 'store|alter',
  arity: -5,
  flags: ['admin', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(2),
  summary: 'Changes a store. Omitted options keep their values.',
  complexity: 'O(1); a lower limit, another policy or more replicas take effect in steps.',
  arguments: [{ name: 'name', type: 'string' }, ...STORE_OPTION_DOCS],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  const changes = storeOptions(request, 3);
  if (typeof changes === 'string') return void failWith(context, `ERR STORE ALTER: ${changes}`);
  const name = argumentText(request, 2);
  const stores = context.stores();
  const madeDurable = changes.durable === true ? stores.find((store) => store.name === name) : undefined;
  const warning = madeDurable && sharedFailoverWarning(alteredStore(madeDurable, changes), stores);
  context.changeCluster([{ type: 'AlterStore', name, changes }], (reply, outcome) =>
    replyToChange(reply, outcome, warning),
  );
}

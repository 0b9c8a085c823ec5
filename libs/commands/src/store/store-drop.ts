import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentText } from '../arguments/request.js';
import { changeCluster } from './change-reply.js';
import { namedStore } from '../table/request-uses.js';

/** STORE DROP name: deletes the store and its entries on every node. */
export const storeDrop = defineGatewayCommand({
  id: 913,
  name: 'store|drop',
  arity: 3,
  flags: ['admin', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(2),
  summary: 'Drops a store and all its entries; `default` cannot be dropped.',
  complexity: 'O(1); memory is given back afterwards.',
  arguments: [{ name: 'name', type: 'string' }],
  run: (context: GatewayContext) =>
    changeCluster(context, [{ type: 'DropStore', name: argumentText(context.request, 2) }]),
});

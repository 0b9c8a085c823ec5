import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import { applyChanges, changeCluster, okWithWarning } from './change-reply.js';
import { word } from '../table/argument-docs.js';
import { namedStore } from '../table/request-uses.js';

/** STORE DROP name [KEEPUSERS]: deletes the store and its entries on every node. */
export const storeDrop = defineGatewayCommand({
  id: 913,
  name: 'store|drop',
  arity: -3,
  flags: ['admin', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(2),
  summary:
    'Drops a store and all its entries; `default` cannot be dropped. Without KEEPUSERS, it turns off and disconnects the users that are confined to the store, and names them.',
  complexity: 'O(1); memory is given back afterwards.',
  arguments: [{ name: 'name', type: 'string' }, word('KEEPUSERS', { optional: true })],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  const name = argumentText(request, 2);
  if (request.count === 4 && argumentIs(request, 3, 'keepusers'))
    return changeCluster(context, [{ type: 'DropStore', name }]);
  if (request.count > 3) return void fail(context, 'SYNTAX');
  const { users, steps } = context.userStorage.storeDrop(name);
  const warning = users.length === 0 ? undefined : `the users of this store were turned off: ${users.join(', ')}`;
  context.proceed('server', function* (procedure) {
    for (const changes of steps) yield* applyChanges(procedure, changes);
    return okWithWarning(warning);
  });
}

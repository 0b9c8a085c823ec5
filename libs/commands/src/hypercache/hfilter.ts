import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { oneOf, word } from '../table/argument-docs.js';
import { failWith } from '../context/replies.js';
import { argumentIs, argumentText, quotedText } from '../arguments/request.js';
import { changeCluster } from '../store/change-reply.js';
import { namedStore } from '../table/request-uses.js';

/** HFILTER store enable|disable: enables or disables a store's filter on every storage node. */
export const hfilter = defineGatewayCommand({
  id: 922,
  name: 'hfilter',
  arity: 3,
  flags: ['admin', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: namedStore(1),
  summary: 'Switches the filter of a store on or off.',
  complexity: 'O(1); a filter that is switched on is built in steps.',
  arguments: [{ name: 'store', type: 'string' }, oneOf('enabled', [word('ENABLE'), word('DISABLE')])],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  const enabled = argumentIs(request, 2, 'enable');
  if (!enabled && !argumentIs(request, 2, 'disable')) {
    return void failWith(context, `ERR HFILTER: '${quotedText(request, 2, 64)}': use enable or disable`);
  }
  const name = argumentText(request, 1);
  changeCluster(context, [{ type: 'AlterStore', name, changes: { filter: { enabled } } }]);
}

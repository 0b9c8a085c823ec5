import { accepted, OK } from '../context/procedure.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';

/** CONFIG RESETSTAT: resets the counters of INFO and of the stores, on this gateway and on every storage node. */
export const configResetstat = defineGatewayCommand({
  id: 133,
  name: 'config|resetstat',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '2.0.0',
  summary: 'Resets the statistics of INFO and of all stores.',
  complexity: 'O(N) where N is the number of storage nodes.',
  run,
});

function run(context: GatewayContext): void {
  const { settings } = context;
  context.proceed('server', function* ({ caller }) {
    const value = yield* caller.ask(['HC.RESETSTAT']);
    settings.resetStatistics();
    accepted(value);
    return OK;
  });
}

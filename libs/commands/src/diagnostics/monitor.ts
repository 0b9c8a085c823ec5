import type { GatewayContext } from '../context/gateway-context.js';
import { OK } from '../context/procedure.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** MONITOR: replies once the other gateways have confirmed that they send their commands. RESET ends it. */
export const monitor = defineGatewayCommand({
  id: 263,
  name: 'monitor',
  arity: 1,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '1.0.0',
  summary: 'Streams the commands that all gateways receive.',
  complexity: 'O(N) where N is the number of gateways.',
  run,
});

function run(context: GatewayContext<'diagnostics'>): void {
  context.proceed('server', function* ({ caller }) {
    yield* context.services.diagnostics.monitor(caller.session);
    return OK;
  });
}

import { argumentText } from '../arguments/request.js';
import { failUnconfirmed } from './reset-reply.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** LATENCY RESET [event ...]: returns the number of events that were removed. */
export const latencyReset = defineGatewayCommand({
  id: 260,
  name: 'latency|reset',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '2.8.13',
  summary: 'Removes some or all latency events on all gateways.',
  complexity: 'O(N) where N is the number of gateways.',
  arguments: [{ name: 'event', type: 'string', optional: true, multiple: true }],
  run,
});

const MAX_NAMES = 256;
/** No event has a longer name. */
const MAX_NAME_CHARS = 128;

function run(context: GatewayContext<'diagnostics'>): void {
  const { request } = context;
  if (request.count - 2 > MAX_NAMES) return context.reply.error(`ERR at most ${MAX_NAMES} events can be named`);
  const names = Array.from({ length: request.count - 2 }, (_, i) =>
    argumentText(request, i + 2).slice(0, MAX_NAME_CHARS),
  );
  context.proceed('server', function* () {
    const { removed, unconfirmed } = yield* context.services.diagnostics.resetLatencyEvents(names);
    return (reply) => (unconfirmed.length === 0 ? reply.integer(removed) : failUnconfirmed(reply, unconfirmed));
  });
}

import { argumentText } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** LATENCY HISTORY event */
export const latencyHistory = defineGatewayCommand({
  id: 257,
  name: 'latency|history',
  arity: 3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '2.8.13',
  summary: 'Returns the samples of a latency event, oldest first.',
  complexity: 'O(N) where N is the number of gateways.',
  arguments: [{ name: 'event', type: 'string' }],
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'diagnostics'>): void {
  const wanted = argumentText(context.request, 2);
  context.proceed('server', function* () {
    const events = yield* context.services.diagnostics.latencyEvents();
    return (reply) => {
      const samples = events.find(({ name }) => name === wanted)?.samples ?? [];
      reply.arrayHeader(samples.length);
      for (const { second, ms } of samples) {
        reply.arrayHeader(2);
        reply.integer(second);
        reply.integer(ms);
      }
    };
  });
}

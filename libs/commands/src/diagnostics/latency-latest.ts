import type { ReplyWriter } from '#libs/protocol/resp';
import type { LatencyEvent } from './diagnostics.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** LATENCY LATEST: for each event, the time and length of its latest sample, and its maximum. */
export const latencyLatest = defineGatewayCommand({
  id: 256,
  name: 'latency|latest',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '2.8.13',
  summary: 'Returns the latest sample of each latency event.',
  complexity: 'O(N) where N is the number of gateways.',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'diagnostics'>): void {
  context.proceed('server', function* () {
    const events = yield* context.services.diagnostics.latencyEvents();
    return (reply) => writeLatest(reply, events);
  });
}

function writeLatest(reply: ReplyWriter, events: readonly LatencyEvent[]): void {
  reply.arrayHeader(events.length);
  for (const { name, samples, maxMs } of events) {
    const { second, ms } = samples[samples.length - 1];
    reply.arrayHeader(4);
    reply.bulkText(name);
    for (const value of [second, ms, maxMs]) reply.integer(value);
  }
}

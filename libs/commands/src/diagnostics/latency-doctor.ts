import { latin1Bytes } from '#libs/foundation/kernel';
import { LATENCY_EVENTS, type LatencyEvent } from './diagnostics.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** LATENCY DOCTOR: a summary of each event, with what to check next. */
export const latencyDoctor = defineGatewayCommand({
  id: 259,
  name: 'latency|doctor',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '2.8.13',
  summary: 'Returns a report on the latency events.',
  complexity: 'O(N) where N is the number of gateways.',
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'diagnostics'>): void {
  const isOff = context.settings.all().get('latency-monitor-threshold') === '0';
  context.proceed('server', function* () {
    const events = yield* context.services.diagnostics.latencyEvents();
    return (reply) => {
      const lines = events.toSorted((a, b) => b.maxMs - a.maxMs).map(describe);
      if (isOff) lines.push('Latency events are disabled. Enable them with CONFIG SET latency-monitor-threshold <ms>.');
      else if (lines.length === 0) lines.push('No delay has reached latency-monitor-threshold.');
      reply.verbatim('txt', latin1Bytes(`${lines.join('\n')}\n`));
    };
  });
}

function describe({ name, samples, maxMs }: LatencyEvent, index: number): string {
  const averageMs = Math.round(samples.reduce((sum, { ms }) => sum + ms, 0) / samples.length);
  const figures = `${samples.length} latency spikes (average ${averageMs}ms, worst ${maxMs}ms)`;
  return `${index + 1}. ${name}: ${figures}. ${adviceFor(name)}`;
}

function adviceFor(event: string): string {
  if (event.startsWith(LATENCY_EVENTS.nodePrefix))
    return 'This storage node replied late or not at all. Check its CPU, disk and network, and those of its replicas.';
  if (event.startsWith(LATENCY_EVENTS.gatewayPrefix))
    return 'The event loop of this gateway was blocked. Check its CPU limit and its load.';
  return 'SLOWLOG GET lists the requests.';
}

import type { ReplyWriter } from '#libs/protocol/resp';
import { argumentText } from '../arguments/request.js';
import type { CommandLatency } from './diagnostics.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** LATENCY HISTOGRAM [command ...]: cumulative counts at powers of two microseconds. A container selects its subcommands. */
export const latencyHistogram = defineGatewayCommand({
  id: 261,
  name: 'latency|histogram',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '7.0.0',
  summary: 'Returns the latency distribution of commands, over all gateways.',
  complexity: 'O(N) where N is the number of gateways.',
  arguments: [{ name: 'command', type: 'string', optional: true, multiple: true }],
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'diagnostics'>): void {
  const { request, table } = context;
  // The histograms cover all stores.
  if (context.session.ownStore !== undefined) return context.reply.mapHeader(0);
  const known = new Set(table.all().map(({ name }) => name));
  const wanted = request.count === 2 ? known : new Set<string>();
  for (let i = 2; i < request.count; i++) {
    const name = argumentText(request, i).toLowerCase();
    if (known.has(name)) wanted.add(name);
  }
  context.proceed('server', function* () {
    const latencies = yield* context.services.diagnostics.commandLatencies();
    return (reply) => {
      const shown = latencies.filter(({ name }) => wanted.has(name) || wanted.has(name.split('|')[0]));
      reply.mapHeader(shown.length);
      for (const latency of shown) writeHistogram(reply, latency);
    };
  });
}

function writeHistogram(reply: ReplyWriter, { name, buckets }: CommandLatency): void {
  const cumulative = new Map<number, number>();
  let calls = 0;
  for (const { limitMicros, count } of buckets) {
    calls += count;
    cumulative.set(2 ** (32 - Math.clz32(limitMicros - 1)), calls);
  }
  reply.bulkText(name);
  reply.mapHeader(2);
  reply.bulkText('calls');
  reply.integer(calls);
  reply.bulkText('histogram_usec');
  reply.mapHeader(cumulative.size);
  for (const [limitMicros, count] of cumulative) {
    reply.integer(limitMicros);
    reply.integer(count);
  }
}

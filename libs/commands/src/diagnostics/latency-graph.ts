import { latin1Bytes } from '#libs/foundation/kernel';
import { quotedText } from '../arguments/request.js';
import type { LatencyEvent } from './diagnostics.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** LATENCY GRAPH event: one column per sample, oldest first. The age of each sample is written downwards below it. */
export const latencyGraph = defineGatewayCommand({
  id: 258,
  name: 'latency|graph',
  arity: 3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '2.8.13',
  summary: 'Returns a text graph of a latency event.',
  complexity: 'O(N) where N is the number of gateways.',
  arguments: [{ name: 'event', type: 'string' }],
  tips: ['nondeterministic_output'],
  run,
});

const COLUMNS = 80;
const ROWS = 4;

function run(context: GatewayContext<'diagnostics'>): void {
  const { request, nowMs } = context;
  const wanted = quotedText(request, 2);
  context.proceed('server', function* () {
    const events = yield* context.services.diagnostics.latencyEvents();
    return (reply) => {
      const event = events.find(({ name }) => name === wanted);
      if (event === undefined) reply.error(`ERR No samples available for event '${wanted}'`);
      else reply.verbatim('txt', latin1Bytes(graphOf(event, Math.floor(nowMs / 1000))));
    };
  });
}

function graphOf({ name, samples, maxMs }: LatencyEvent, nowSecond: number): string {
  const shown = samples.slice(-COLUMNS);
  const high = Math.max(...shown.map(({ ms }) => ms));
  const low = Math.min(...shown.map(({ ms }) => ms));
  const bars = shown.map(({ ms }) => '#'.repeat(Math.ceil((ROWS * ms) / Math.max(1, high))).padStart(ROWS));
  const columns = shown.map(({ second }, i) => `${bars[i]} ${ageText(Math.max(0, nowSecond - second))}`);
  const height = Math.max(...columns.map(({ length }) => length));
  const rows = Array.from({ length: height }, (_, row) => columns.map((column) => column[row] ?? ' ').join(''));
  const title = `${name} - high ${high} ms, low ${low} ms (all time high ${maxMs} ms)`;
  return [title, '-'.repeat(COLUMNS), ...rows, ''].join('\n');
}

function ageText(seconds: number): string {
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m`;
  return seconds < 86_400 ? `${Math.floor(seconds / 3600)}h` : `${Math.floor(seconds / 86_400)}d`;
}

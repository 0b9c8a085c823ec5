import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, quotedText } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { writeData } from '../context/reply-data.js';
import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { SlowLogEntry } from './diagnostics.js';

/**
 * SLOWLOG GET [count [WITHDETAILS]]. An entry has exactly Redis's six fields, because clients such as go-redis lose their
 * place in the reply if there are more. On request, the node and the trace id follow the client's name in the last field.
 */
export const slowlogGet = defineGatewayCommand({
  id: 251,
  name: 'slowlog|get',
  arity: -2,
  flags: ['admin', 'loading', 'stale'],
  group: 'server',
  since: '2.2.12',
  summary: 'Returns the latest slow requests of all gateways. WITHDETAILS adds their storage nodes and trace ids.',
  complexity: 'O(N) where N is the number of entries returned.',
  arguments: [{ name: 'count', type: 'integer', optional: true }, word('WITHDETAILS', { optional: true })],
  tips: ['nondeterministic_output'],
  run,
});

const DEFAULT_COUNT = 10;

function run(context: GatewayContext<'diagnostics'>): void {
  const { reply, request } = context;
  const asksForDetails = request.count === 4 && argumentIs(request, 3, 'withdetails');
  if (request.count > 3 && !asksForDetails) {
    const name = quotedText(request, 1);
    return reply.error(`ERR unknown subcommand or wrong number of arguments for '${name}'. Try SLOWLOG HELP.`);
  }
  const count = request.count > 2 ? integerArgument(request, 2) : DEFAULT_COUNT;
  if (count === undefined || count < -1) return reply.error('ERR count should be greater than or equal to -1');
  const ownStore = context.visibleKeys()?.ownStore;
  context.proceed('server', function* () {
    const entries = yield* context.services.diagnostics.slowLog(count < 0 ? Infinity : count, ownStore);
    return (reply) => writeEntries(reply, entries, asksForDetails);
  });
}

function writeEntries(reply: ReplyWriter, entries: readonly SlowLogEntry[], hasDetails: boolean): void {
  reply.arrayHeader(entries.length);
  for (const { id, atMs, durationMicros, words, clientAddress, clientName, description } of entries) {
    writeData(reply, [
      id,
      Math.floor(atMs / 1000),
      durationMicros,
      words,
      clientAddress,
      hasDetails ? description : clientName,
    ]);
  }
}

/** CLIENT PAUSE and CLIENT UNPAUSE, which cover all gateways. */
import { argumentIs, quotedText } from '../arguments/request.js';
import { timeoutArgument } from '../arguments/timeout-argument.js';
import { confirm } from '../context/confirm.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';

const SHARED = { flags: ['admin', 'noscript', 'loading', 'stale'], group: 'connection' } as const;

export const clientPause = defineGatewayCommand({
  ...SHARED,
  id: 1300,
  name: 'client|pause',
  arity: -3,
  since: '2.9.50',
  summary: 'Holds back the writes, or all commands, of every client for some milliseconds.',
  differences:
    'Covers all gateways, and replies once their writes in flight have finished. Keys still expire. `ALL` does not hold `AUTH` and `CLIENT UNPAUSE`.',
  complexity: 'O(N) where N is the number of gateways.',
  arguments: [
    { name: 'timeout', type: 'integer' },
    oneOf('mode', [word('WRITE'), word('ALL')], { optional: true, since: '6.2.0' }),
  ],
  run: pause,
});

export const clientUnpause = defineGatewayCommand({
  ...SHARED,
  id: 1301,
  name: 'client|unpause',
  arity: 2,
  since: '6.2.0',
  summary: 'Ends the pause of CLIENT PAUSE.',
  differences: 'Covers all gateways, and also ends a pause of `ALL`.',
  complexity: 'O(N) where N is the number of paused clients.',
  run: (context: GatewayContext<'clientPause'>) =>
    confirm(context, (done) => context.services.clientPause.unpause(done)),
});

function pause(context: GatewayContext<'clientPause'>): void {
  const { request, reply } = context;
  if (request.count > 4) {
    const name = quotedText(request, 1);
    return reply.error(`ERR unknown subcommand or wrong number of arguments for '${name}'. Try CLIENT HELP.`);
  }
  const mode = request.count === 4 && argumentIs(request, 3, 'write') ? 'write' : 'all';
  if (request.count === 4 && !argumentIs(request, 3, mode)) {
    return reply.error('ERR CLIENT PAUSE mode must be WRITE or ALL');
  }
  const durationMs = timeoutArgument(request, 2, context.nowMs);
  if (typeof durationMs === 'string') return reply.error(durationMs);
  confirm(context, (done) => context.services.clientPause.pause(mode, durationMs, done));
}

import { errorText } from '#libs/foundation/kernel';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import { timeoutArgument } from '../arguments/timeout-argument.js';

/** WAIT numreplicas timeout: waits until enough replicas have this connection's writes, and returns their number. */
export const wait = defineGatewayCommand({
  id: 433,
  name: 'wait',
  arity: 3,
  flags: [],
  group: 'generic',
  since: '3.0.0',
  summary: 'Waits until the given number of replicas have the writes of the connection, and returns how many do.',
  differences: 'In a script, it returns 0.',
  complexity: 'O(1)',
  arguments: [
    { name: 'numreplicas', type: 'integer' },
    { name: 'timeout', type: 'integer' },
  ],
  categories: ['connection'],
  tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  run,
});

/** Returns the text of an error if the arguments are invalid. */
export function waitArguments(request: Request, nowMs: number): { replicas: number; timeoutMs: number } | string {
  const replicas = integerArgument(request, 1);
  if (replicas === undefined) return errorText('NOT_AN_INTEGER');
  const timeoutMs = timeoutArgument(request, 2, nowMs);
  return typeof timeoutMs === 'string' ? timeoutMs : { replicas, timeoutMs };
}

function run(context: GatewayContext<'replicaWaits'>): void {
  const wanted = waitArguments(context.request, context.nowMs);
  if (typeof wanted === 'string') return context.reply.error(wanted);
  const { replicas, timeoutMs } = wanted;
  // Inside a transaction, WAIT reports the replicas without waiting for more.
  const waitMs = context.isQueued ? 1 : timeoutMs;
  context.proceed('server', function* ({ caller }) {
    const reached = yield* context.services.replicaWaits.run(caller.session, replicas, waitMs);
    return (reply) => reply.integer(reached);
  });
}

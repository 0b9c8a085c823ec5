import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { fail, failWith } from '../context/replies.js';

/** WAIT numreplicas timeout: waits until enough replicas have this connection's writes, and returns their number. */
export const wait = defineGatewayCommand({
  id: 433,
  name: 'wait',
  arity: 3,
  flags: ['noscript'],
  group: 'generic',
  since: '3.0.0',
  summary: 'Waits until the given number of replicas have the writes of the connection, and returns how many do.',
  complexity: 'O(1)',
  arguments: [
    { name: 'numreplicas', type: 'integer' },
    { name: 'timeout', type: 'integer' },
  ],
  categories: ['connection'],
  tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  run,
});

function run(context: GatewayContext<'replicaWaits'>): void {
  const replicas = integerArgument(context.request, 1);
  if (replicas === undefined) return void fail(context, 'NOT_AN_INTEGER');
  const timeoutMs = integerArgument(context.request, 2);
  if (timeoutMs === undefined) return void failWith(context, 'ERR timeout is not an integer or out of range');
  if (timeoutMs < 0) return void failWith(context, 'ERR timeout is negative');
  // Inside a transaction, WAIT reports the replicas without waiting for more.
  const waitMs = context.isQueued ? 1 : timeoutMs;
  context.proceed('server', function* ({ caller }) {
    const reached = yield* context.services.replicaWaits.run(caller.session, replicas, waitMs);
    return (reply) => reply.integer(reached);
  });
}

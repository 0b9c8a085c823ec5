import { errorText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import { timeoutArgument } from '../arguments/timeout-argument.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** WAITAOF numlocal numreplicas timeout: syncs the logs that have this connection's writes. */
export const waitaof = defineGatewayCommand({
  id: 1303,
  name: 'waitaof',
  arity: 4,
  flags: ['blocking'],
  group: 'generic',
  since: '7.2.0',
  summary: 'Waits until the writes of the connection are synced to disk on their primaries and replicas.',
  differences:
    'Syncs at once, under any `appendfsync`. With `numreplicas` 0, it reports no replicas. In a script, it returns two zeros.',
  complexity: 'O(N) where N is the number of partitions.',
  arguments: [
    { name: 'numlocal', type: 'integer' },
    { name: 'numreplicas', type: 'integer' },
    { name: 'timeout', type: 'integer' },
  ],
  categories: ['connection'],
  tips: ['request_policy:all_shards', 'response_policy:agg_min'],
  run,
});

/** Returns the text of an error if the arguments are invalid. */
export function waitaofArguments(
  request: Request,
  nowMs: number,
): { local: number; replicas: number; timeoutMs: number } | string {
  const local = integerArgument(request, 1);
  if (local === undefined) return errorText('NOT_AN_INTEGER');
  if (local !== 0 && local !== 1) return 'ERR value is out of range, value must between 0 and 1';
  const replicas = integerArgument(request, 2);
  if (replicas === undefined || replicas < 0) return 'ERR value is out of range, must be positive';
  const timeoutMs = timeoutArgument(request, 3, nowMs);
  return typeof timeoutMs === 'string' ? timeoutMs : { local, replicas, timeoutMs };
}

function run(context: GatewayContext<'logWaits'>): void {
  const wanted = waitaofArguments(context.request, context.nowMs);
  if (typeof wanted === 'string') return context.reply.error(wanted);
  const { local, replicas, timeoutMs } = wanted;
  const waitMs = context.isQueued ? 1 : timeoutMs;
  context.proceed('server', function* (procedure) {
    const synced = yield* context.services.logWaits.run(
      procedure,
      procedure.caller.session,
      { local, replicas },
      waitMs,
    );
    return (later) => {
      if (typeof synced === 'string') return later.error(synced);
      later.arrayHeader(2);
      later.integer(synced.local);
      later.integer(synced.replicas);
    };
  });
}

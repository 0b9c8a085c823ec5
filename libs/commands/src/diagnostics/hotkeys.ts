import { errorText } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import { fail } from '../context/replies.js';
import { writeData } from '../context/reply-data.js';
import { type HotKey, MAX_HOT_KEYS } from './diagnostics.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** HOTKEYS [COUNT count] [STORE name]: one map per key, most requested first. */
export const hotkeys = defineGatewayCommand({
  id: 264,
  name: 'hotkeys',
  arity: -1,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: 'hypercache',
  summary: 'Returns the most requested keys of the last one to two minutes, over all gateways.',
  complexity: 'O(N) where N is the number of gateways.',
  arguments: [
    { name: 'count', type: 'integer', token: 'COUNT', optional: true },
    { name: 'name', type: 'string', token: 'STORE', optional: true },
  ],
  tips: ['nondeterministic_output'],
  run,
});

const DEFAULT_COUNT = 10;

function run(context: GatewayContext<'diagnostics'>): void {
  const { request, reply } = context;
  let count: number | undefined = DEFAULT_COUNT;
  let store = '';
  if (request.count % 2 === 0) return void fail(context, 'SYNTAX');
  for (let i = 1; i < request.count; i += 2) {
    if (argumentIs(request, i, 'count')) count = integerArgument(request, i + 1);
    else if (argumentIs(request, i, 'store')) {
      const name = argumentText(request, i + 1);
      if (!context.stores().some((each) => each.name === name))
        return reply.error(`${errorText('UNKNOWN_STORE')} '${name}'`);
      store = name;
    } else return void fail(context, 'SYNTAX');
  }
  if (count === undefined || count < 1 || count > MAX_HOT_KEYS)
    return reply.error(`ERR COUNT must be an integer from 1 to ${MAX_HOT_KEYS}`);
  const visible = context.visibleKeys();
  const query = { count, store: store || (visible?.ownStore ?? ''), visible };
  context.proceed('server', function* () {
    const keys = yield* context.services.diagnostics.hotKeys(query);
    return (reply) => writeKeys(reply, keys);
  });
}

function writeKeys(reply: ReplyWriter, keys: readonly HotKey[]): void {
  reply.arrayHeader(keys.length);
  for (const { key, store, database, node, requests, perSecond } of keys) {
    writeData(reply, { key, store, database, node, requests, requests_per_second: perSecond });
  }
}

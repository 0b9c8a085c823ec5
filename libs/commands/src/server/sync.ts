import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { READS_ALL_KEYS } from '../table/request-uses.js';

/** SYNC: the request of `redis-cli --rdb`. A replica is refused, because no changes would follow the file. */
export const sync = defineGatewayCommand({
  id: 1101,
  name: 'sync',
  arity: 1,
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  group: 'server',
  since: '1.0.0',
  uses: (_request, name) => [{ kind: 'entries', name }, READS_ALL_KEYS],
  summary: 'Sends the selected store and the function libraries as an RDB file, and closes the connection.',
  differences:
    'It serves `redis-cli --rdb` and `--cluster backup`, and refuses replicas. A cluster port sends only its own keys. ' +
    'A hash with field expiries has the encoding of Redis 7.4, which Valkey and earlier versions refuse.',
  complexity: 'O(N) where N is the size of the store.',
  run,
});

const NO_REPLICAS = 'ERR replicas are not supported; SYNC needs REPLCONF capa eof rdb-only 1, as from redis-cli --rdb';

function run(context: GatewayContext<'rdbTransfers'>): void {
  const { session, reply } = context;
  const { syncOptions, replyMode, hasListedNodes } = session;
  // `redis-cli --cluster backup` sends no REPLCONF, but accepts an end mark. Unlike a replica, it first lists the nodes.
  const wantsFile =
    syncOptions === undefined ? hasListedNodes === true : syncOptions.isFileOnly && syncOptions.acceptsEndMark;
  if (!wantsFile || replyMode !== 'on') return reply.error(NO_REPLICAS);
  if (!context.hasConnection) return reply.error('ERR SYNC needs a RESP connection');
  const store = context.stores().find(({ name }) => name === session.store);
  if (store === undefined) return void fail(context, 'UNKNOWN_STORE');
  // oxlint-disable-next-line require-yield -- The reply is known at once, and the procedure continues after it.
  context.proceed(store, function* (procedure) {
    const header = context.services.rdbTransfers.begin(procedure, session);
    return (first) => first.raw(header);
  });
}

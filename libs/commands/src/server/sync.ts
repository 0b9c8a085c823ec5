import { DEFAULT_STORE_NAME, GROUP_STORE, type TableStore } from '#libs/control/cluster';
import type { Task } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { GatewayContext } from '../context/gateway-context.js';
import { accepted, type ProcedureCaller } from '../context/procedure.js';
import { fail } from '../context/replies.js';
import { summariesOf } from '../store/store-summary.js';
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
    'In the store `default`, it fails if the user has another store with keys. It breaks off at a value that Redis may not load. ' +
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
  const wantsAllKeys = store.name === DEFAULT_STORE_NAME && syncOptions?.isFunctionsOnly !== true;
  const others = wantsAllKeys ? context.stores().filter(({ name }) => name !== store.name && name !== GROUP_STORE) : [];
  context.proceed(store, function* (procedure) {
    yield* checkEmpty(procedure.caller, others);
    const header = context.services.rdbTransfers.begin(procedure, session);
    return (first) => first.raw(header);
  });
}

/** Throws if a store that the user may see has keys, because the file would pass for a backup of them too. */
function* checkEmpty(caller: ProcedureCaller, stores: readonly TableStore[]): Task {
  const visible = stores.filter(({ name }) => caller.refusal([{ kind: 'store', name }], true) === undefined);
  if (visible.length === 0) return;
  const summaries = summariesOf(accepted(yield* caller.ask(['HC.STOREREPORT'])));
  const names = visible.map(({ name }) => name).filter((name) => summaries.get(name)?.values.items !== 0);
  if (names.length === 0) return;
  const advice = 'use hypercache backup, or hypercache export --store for each';
  throw new RespError(
    `ERR an RDB file holds one store, but there are others with keys: ${names.join(', ')}; ${advice}`,
  );
}

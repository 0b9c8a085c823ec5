import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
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
    'The file has no expiries of hash fields. Below feature level 4, ' +
    'it is not a snapshot of one moment.',
  complexity: 'O(N) where N is the size of the store.',
  run,
});

function run(context: GatewayContext): void {
  const { syncOptions, replyMode, hasListedNodes } = context.session;
  // `redis-cli --cluster backup` sends no REPLCONF, but accepts an end mark. Unlike a replica, it first lists the nodes.
  const wantsFile =
    syncOptions === undefined ? hasListedNodes === true : syncOptions.isFileOnly && syncOptions.acceptsEndMark;
  if (wantsFile && replyMode === 'on') return context.sendRdb();
  failWith(context, 'ERR replicas are not supported; SYNC needs REPLCONF capa eof rdb-only 1, as from redis-cli --rdb');
}

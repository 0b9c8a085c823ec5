import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';
import { argumentIs } from '../arguments/request.js';
import { beginCheckpoints } from './begin-checkpoints.js';
import { checkNoStaleRdbFile, STALE_RDB_DIFFERENCE } from './stale-rdb-file.js';

/**
 * BGSAVE [SCHEDULE]. In Redis, SCHEDULE waits for a log rewrite to end. In HyperCache, a rewrite and a save are the
 * same operation.
 */
export const bgsave = defineGatewayCommand({
  id: 160,
  name: 'bgsave',
  arity: -1,
  flags: ['admin', 'noscript', 'no_async_loading'],
  group: 'server',
  since: '1.0.0',
  summary: 'Starts a background checkpoint on every storage node.',
  differences: STALE_RDB_DIFFERENCE,
  complexity: 'O(N) where N is the number of storage nodes.',
  arguments: [word('SCHEDULE', { optional: true, since: '3.2.2' })],
  run,
});

function run(context: GatewayContext<'staleRdbFile'>): void {
  const { request } = context;
  if (request.count > 2 || (request.count === 2 && !argumentIs(request, 1, 'schedule'))) {
    fail(context, 'SYNTAX');
    return;
  }
  const { services } = context;
  beginCheckpoints(context, 'Background saving started', 'ERR Background save already in progress', () =>
    checkNoStaleRdbFile(services),
  );
}

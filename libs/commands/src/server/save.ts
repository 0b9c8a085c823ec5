import { OK } from '../context/procedure.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { checkNoStaleRdbFile, STALE_RDB_DIFFERENCE } from './stale-rdb-file.js';

/** SAVE: unlike in Redis, other clients are served while the checkpoints are written. */
export const save = defineGatewayCommand<'saves' | 'staleRdbFile'>({
  id: 163,
  name: 'save',
  arity: 1,
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  group: 'server',
  since: '1.0.0',
  summary: 'Writes a checkpoint on the storage nodes, and returns when all of them are durable.',
  differences: STALE_RDB_DIFFERENCE,
  complexity: 'O(N) where N is the number of entries.',
  run: (context) =>
    context.proceed('server', function* (procedure) {
      yield* context.services.saves.run(procedure);
      checkNoStaleRdbFile(context.services);
      return OK;
    }),
});

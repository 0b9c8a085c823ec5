import { DATABASE_ERRORS, databaseArgument, isDatabaseError } from '../arguments/database-argument.js';
import { failWith } from '../context/replies.js';
import { ABSENT, type StorageContext } from '../context/storage-context.js';
import { dropLinks } from '../series/follow-rename.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { databasesAt, SELECTED_DATABASE } from '../table/request-uses.js';

/** MOVE key db */
export const move = defineStorageCommand({
  id: 866,
  name: 'move',
  arity: 3,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'update']],
  notifications: { stored: 'move_to', removed: 'move_from' },
  crossesDatabases: true,
  databases: (request) => [SELECTED_DATABASE, ...databasesAt(request, 2)],
  group: 'generic',
  since: '1.0.0',
  summary: 'Moves a key and its expiry to another database, unless the key exists there.',
  differences:
    'It also works in a cluster, and it needs free memory for a copy of a string or a small collection. The `new` notification follows `move_from` instead of preceding it.',
  complexity: 'O(N) where N is the length of a string. Normally O(1) for a collection.',
  arguments: [KEY, { name: 'db', type: 'integer' }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const database = databaseArgument(request, 2, keyspace.databases);
  if (isDatabaseError(database)) return failWith(context, DATABASE_ERRORS[database]);
  if (database === context.database) return failWith(context, 'ERR source and destination objects are the same');
  // The destination comes first, because its lookup may remove an expired entry and invalidate the source's handle.
  const isTaken = keyspace.lookupInDatabase(1, database) !== ABSENT;
  const ref = keyspace.lookupForWrite(1);
  if (ref === ABSENT || isTaken) reply.integer(0);
  else {
    const { type } = keyspace.view(ref);
    if (keyspace.move(1, ref, 1, database) && dropLinks(keyspace, type, 1, database)) reply.integer(1);
  }
  return 'done';
}

import { argumentsAreEqual } from '../collection/collection-arguments.js';
import { word } from '../table/argument-docs.js';
import { TWO_KEYS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { databaseArgument, DATABASE_ERRORS, isDatabaseError } from '../arguments/database-argument.js';
import { defineStorageCommand } from '../table/define-command.js';
import { fail, failWith } from '../context/replies.js';
import { argumentIs } from '../arguments/request.js';
import { ABSENT } from '../context/storage-context.js';
import type { StorageContext } from '../context/storage-context.js';
import { storingIn } from '../cross-partition/import-keys.js';
import { dropLinks } from '../series/follow-rename.js';
import { selectedAndOption } from '../table/request-uses.js';

/** COPY source destination [DB n] [REPLACE]: 1 if the key was copied. The expiry is copied too. */
export const copy = defineStorageCommand({
  id: 422,
  name: 'copy',
  arity: -3,
  route: 'key',
  crossPartition: storingIn(2),
  flags: ['write', 'denyoom'],
  keys: TWO_KEYS,
  keyAccess: [
    ['RO', 'access'],
    ['OW', 'update'],
  ],
  notifications: { stored: 'copy_to' },
  crossesDatabases: true,
  databases: selectedAndOption('db', 3),
  group: 'generic',
  since: '6.2.0',
  summary: 'Copies the value and the expiry of a key to another key.',
  complexity: 'O(N) where N is the length of the value.',
  arguments: [
    { name: 'source', type: 'key' },
    { name: 'destination', type: 'key', keySpec: 1 },
    { name: 'destination-db', type: 'integer', token: 'DB', optional: true },
    word('REPLACE', { optional: true }),
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  let { database } = context;
  let replace = false;
  for (let i = 3; i < request.count; i++) {
    if (argumentIs(request, i, 'replace')) {
      replace = true;
    } else if (argumentIs(request, i, 'db') && i + 1 < request.count) {
      database = databaseArgument(request, ++i, keyspace.databases);
      if (isDatabaseError(database)) return failWith(context, DATABASE_ERRORS[database]);
    } else {
      return fail(context, 'SYNTAX');
    }
  }
  if (database === context.database && argumentsAreEqual(request, 1, 2)) {
    return failWith(context, 'ERR source and destination objects are the same');
  }
  // The destination comes first, because its lookup may remove an expired entry and invalidate the source's handle.
  const taken = keyspace.lookupInDatabase(2, database) !== ABSENT;
  const ref = keyspace.lookup(1);
  if (ref === ABSENT || (taken && !replace)) reply.integer(0);
  else {
    const { type } = keyspace.view(ref);
    if (keyspace.copy(1, ref, 2, database) && dropLinks(keyspace, type, 2, database)) reply.integer(1);
  }
  return 'done';
}

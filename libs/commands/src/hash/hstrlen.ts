import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELD, findField } from './fields.js';

/** HSTRLEN key field: the length of the value, or 0. */
export const hstrlen = defineStorageCommand({
  id: 608,
  name: 'hstrlen',
  arity: 3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  dependsOnlyOnValue: true,
  group: 'hash',
  since: '3.2.0',
  summary: 'Returns the length of the value of a field of a hash.',
  complexity: 'O(log N) where N is the size of the hash.',
  arguments: [KEY, FIELD],
  absentReply: 'zero',
  execute,
});

function execute(context: StorageContext): Outcome {
  const hash = context.keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  context.reply.integer(findField(hash, context.request, 2)?.valueLength ?? 0);
  return 'done';
}

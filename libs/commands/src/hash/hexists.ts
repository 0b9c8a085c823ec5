import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELD, findField } from './fields.js';

/** HEXISTS key field: 1 or 0. */
export const hexists = defineStorageCommand({
  id: 607,
  name: 'hexists',
  arity: 3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  dependsOnlyOnValue: true,
  group: 'hash',
  since: '2.0.0',
  summary: 'Returns whether a hash has a field.',
  complexity: 'O(log N) where N is the size of the hash.',
  arguments: [KEY, FIELD],
  absentReply: 'zero',
  execute,
});

function execute(context: StorageContext): Outcome {
  const hash = context.keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  context.reply.integer(findField(hash, context.request, 2) === undefined ? 0 : 1);
  return 'done';
}

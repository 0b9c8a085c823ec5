import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELD, findField, replyValue } from './fields.js';

/** HGET key field: the value, or nil. */
export const hget = defineStorageCommand({
  id: 601,
  name: 'hget',
  arity: 3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'hash',
  since: '2.0.0',
  summary: 'Returns the value of a field of a hash.',
  complexity: 'O(log N) where N is the size of the hash.',
  arguments: [KEY, FIELD],
  absentReply: 'null',
  execute,
});

function execute(context: StorageContext): Outcome {
  const hash = context.keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  replyValue(context.reply, findField(hash, context.request, 2));
  return 'done';
}

import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELD, findField, replyValue } from './fields.js';

/** HMGET key field [field ...]: the value of each field, or nil. */
export const hmget = defineStorageCommand({
  id: 605,
  name: 'hmget',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'hash',
  since: '2.0.0',
  summary: 'Returns the values of fields of a hash.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, { ...FIELD, multiple: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { reply, request } = context;
  const hash = context.keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  reply.arrayHeader(request.count - 2);
  for (let i = 2; i < request.count; i++) replyValue(reply, findField(hash, request, i));
  return 'done';
}

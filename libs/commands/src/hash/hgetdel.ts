/** HGETDEL key FIELDS numfields field [field ...]: the value of each field, or nil. */
import { HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { ChangedFields } from './changed-fields.js';
import { parseFieldList } from './field-arguments.js';
import { FIELDS_BLOCK, replyValue } from './fields.js';

export const hgetdel = defineStorageCommand({
  id: 625,
  name: 'hgetdel',
  arity: -5,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'delete']],
  group: 'hash',
  since: '8.0.0',
  summary: 'Returns and removes fields of a hash, and removes the key with the last field.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, FIELDS_BLOCK],
  notifications: { stored: 'hdel' },
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const hash = keyspace.writeCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  const list = parseFieldList(request);
  if (typeof list === 'string') return failWith(context, list);
  keyspace.noteMissedDeletion(1);
  const fields = new ChangedFields(context, hash);
  reply.arrayHeader(list.count);
  for (let i = 0; i < list.count; i++) {
    const field = fields.find(list.first + i);
    replyValue(reply, field);
    if (field !== undefined) fields.remove(field);
  }
  keyspace.mutate(fields.mutation);
  return 'done';
}

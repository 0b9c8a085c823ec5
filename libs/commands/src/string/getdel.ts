import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import type { Outcome } from '../table/command.js';
import { fail } from '../context/replies.js';
import { ABSENT, STRING_TYPE } from '../context/storage-context.js';
import type { StorageContext } from '../context/storage-context.js';
import { replyValue } from './reply-value.js';

/** GETDEL key: returns the value and deletes the key. */
export const getdel = defineStorageCommand({
  id: 303,
  name: 'getdel',
  arity: 2,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'delete']],
  notifications: 'implied',
  group: 'string',
  since: '6.2.0',
  summary: 'Returns the string value of a key and deletes the key.',
  complexity: 'O(1)',
  arguments: [KEY],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  const ref = keyspace.lookup(1);
  if (ref === ABSENT) {
    keyspace.noteMissedDeletion(1);
    reply.nullBulk();
    return 'done';
  }
  const view = keyspace.view(ref);
  if (view.type !== STRING_TYPE) return fail(context, 'WRONG_TYPE');
  replyValue(context, ref, view);
  keyspace.remove(1, ref, 'deleted');
  return 'done';
}

import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { fail } from '../context/replies.js';
import { ABSENT, STRING_TYPE } from '../context/storage-context.js';
import type { StorageContext } from '../context/storage-context.js';
import { replyValue } from './reply-value.js';

/** GET key: the value, or nil. */
export const get = defineStorageCommand({
  id: 300,
  name: 'get',
  arity: 2,
  route: 'key',
  dependsOnlyOnValue: true,
  absentReply: 'null',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'string',
  since: '1.0.0',
  summary: 'Returns the string value of a key.',
  complexity: 'O(1)',
  arguments: [KEY],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  const ref = keyspace.lookup(1);
  if (ref === ABSENT) {
    reply.nullBulk();
    return 'done';
  }
  const view = keyspace.view(ref);
  if (view.type !== STRING_TYPE) return fail(context, 'WRONG_TYPE');
  replyValue(context, ref, view);
  return 'done';
}

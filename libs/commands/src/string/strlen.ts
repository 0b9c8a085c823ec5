import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { fail } from '../context/replies.js';
import { ABSENT, STRING_TYPE } from '../context/storage-context.js';
import type { StorageContext } from '../context/storage-context.js';

/** STRLEN key: the length of the value in bytes, or 0 for a missing key. */
export const strlen = defineStorageCommand({
  id: 316,
  name: 'strlen',
  arity: 2,
  route: 'key',
  dependsOnlyOnValue: true,
  absentReply: 'zero',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  ignoresValue: true,
  group: 'string',
  since: '2.2.0',
  summary: 'Returns the length of the string value of a key, in bytes.',
  complexity: 'O(1)',
  arguments: [KEY],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  const ref = keyspace.lookup(1);
  const view = ref === ABSENT ? undefined : keyspace.view(ref);
  if (view !== undefined && view.type !== STRING_TYPE) return fail(context, 'WRONG_TYPE');
  reply.integer(view === undefined ? 0 : view.valueLength);
  return 'done';
}

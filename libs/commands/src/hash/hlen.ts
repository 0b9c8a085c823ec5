import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** HLEN key: the number of fields. */
export const hlen = defineStorageCommand({
  id: 606,
  name: 'hlen',
  arity: 2,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  dependsOnlyOnValue: true,
  countsElements: true,
  group: 'hash',
  since: '2.0.0',
  summary: 'Returns the number of fields of a hash.',
  complexity: 'O(1)',
  arguments: [KEY],
  absentReply: 'zero',
  execute,
});

function execute(context: StorageContext): Outcome {
  const hash = context.keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  context.reply.integer(hash.count);
  return 'done';
}

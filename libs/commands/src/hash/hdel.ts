import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** HDEL key field [field ...]: the number of removed fields. */
export const hdel = defineStorageCommand({
  id: 602,
  name: 'hdel',
  arity: -3,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  notifications: { stored: 'hdel' },
  group: 'hash',
  since: '2.0.0',
  summary: 'Removes fields from a hash, and the key with the last field.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, { name: 'field', type: 'string', multiple: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  const { buffer, offsets, lengths, count } = context.request;
  if (keyspace.writeCollection(1, HASH_TYPE) === undefined) return fail(context, 'WRONG_TYPE');
  keyspace.noteMissedDeletion(1);
  const mutation = keyspace.mutation(1, HASH_TYPE);
  for (let i = 2; i < count; i++) mutation.remove(buffer, offsets[i], lengths[i]);
  if (keyspace.mutate(mutation)) reply.integer(mutation.removed);
  return 'done';
}

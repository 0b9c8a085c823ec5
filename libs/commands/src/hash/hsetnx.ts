import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, VALUE } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELD, findField } from './fields.js';

/** HSETNX key field value: 1 if the field was set, 0 if it exists. */
export const hsetnx = defineStorageCommand({
  id: 604,
  name: 'hsetnx',
  arity: 4,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'insert']],
  group: 'hash',
  since: '2.0.0',
  summary: 'Sets a field of a hash if the field does not exist.',
  complexity: 'O(log N) where N is the size of the hash.',
  arguments: [KEY, FIELD, VALUE],
  notifications: { stored: 'hset' },
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const { buffer, offsets, lengths } = request;
  const hash = keyspace.writeCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  const mutation = keyspace.mutation(1, HASH_TYPE);
  if (findField(hash, request, 2) === undefined)
    mutation.put(buffer, offsets[2], lengths[2], buffer, offsets[3], lengths[3]);
  if (keyspace.mutate(mutation)) reply.integer(mutation.added);
  return 'done';
}

import { HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, VALUE } from '../table/argument-docs.js';
import { wrongArityText } from '../table/command-errors.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** HSET key field value [field value ...]: the number of new fields. */
export const hset = defineStorageCommand({
  id: 600,
  name: 'hset',
  arity: -4,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  notifications: { stored: 'hset' },
  group: 'hash',
  since: '2.0.0',
  summary: 'Sets fields of a hash, and creates the key if it does not exist.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [
    KEY,
    { name: 'field_value', type: 'block', multiple: true, arguments: [{ name: 'field', type: 'string' }, VALUE] },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  const { buffer, offsets, lengths, count } = context.request;
  if (count % 2 !== 0) return failWith(context, wrongArityText(hset));
  if (keyspace.writeCollection(1, HASH_TYPE) === undefined) return fail(context, 'WRONG_TYPE');
  const mutation = keyspace.mutation(1, HASH_TYPE);
  for (let i = 2; i < count; i += 2)
    mutation.put(buffer, offsets[i], lengths[i], buffer, offsets[i + 1], lengths[i + 1]);
  if (keyspace.mutate(mutation)) reply.integer(mutation.added);
  return 'done';
}

import { HASH_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** HGET key field: the value, or nil. */
export const hget = defineStorageCommand({
  id: 601,
  name: 'hget',
  arity: 3,
  route: 'key',
  absentReply: 'null',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'hash',
  since: '2.0.0',
  summary: 'Returns the value of a field of a hash.',
  complexity: 'O(log N) where N is the size of the hash.',
  arguments: [KEY, { name: 'field', type: 'string' }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const hash = keyspace.readCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  const field = hash.find(request.buffer, request.offsets[2], request.lengths[2]);
  if (field === undefined) reply.nullBulk();
  else reply.bulk(field.valueBuffer, field.valueOffset, field.valueLength);
  return 'done';
}

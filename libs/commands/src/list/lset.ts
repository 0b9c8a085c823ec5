import { integerArgument } from '../arguments/number-arguments.js';
import { ELEMENT } from '../collection/collection-docs.js';
import { LIST_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** LSET key index element: OK. */
export const lset = defineStorageCommand({
  id: 658,
  name: 'lset',
  arity: 4,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  notifications: { stored: 'lset' },
  group: 'list',
  since: '1.0.0',
  summary: 'Replaces the element at an index of a list.',
  complexity: 'O(log N) where N is the length of the list.',
  arguments: [KEY, { name: 'index', type: 'integer' }, ELEMENT],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const list = keyspace.writeCollection(1, LIST_TYPE);
  if (list === undefined) return fail(context, 'WRONG_TYPE');
  if (list.count === 0) return fail(context, 'NO_SUCH_KEY');
  const index = integerArgument(request, 2);
  if (index === undefined) return fail(context, 'NOT_AN_INTEGER');
  const rank = index < 0 ? list.count + index : index;
  if (rank < 0 || rank >= list.count) return failWith(context, 'ERR index out of range');
  const mutation = keyspace.mutation(1, LIST_TYPE);
  mutation.replace(rank, request.buffer, request.offsets[3], request.lengths[3]);
  if (keyspace.mutate(mutation)) reply.ok();
  return 'done';
}

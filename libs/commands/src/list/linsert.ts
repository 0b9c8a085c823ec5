import { argumentIs } from '../arguments/request.js';
import { ELEMENT } from '../collection/collection-docs.js';
import { LIST_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, oneOf, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { matchesArgument } from './matches-argument.js';

/** LINSERT key BEFORE|AFTER pivot element: the new length, 0 without the key, or -1 without the pivot. */
export const linsert = defineStorageCommand({
  id: 661,
  name: 'linsert',
  arity: 5,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'insert']],
  notifications: { stored: 'linsert' },
  group: 'list',
  since: '2.2.0',
  summary: 'Inserts an element before or after another one in a list.',
  complexity: 'O(N) where N is the length of the list.',
  arguments: [KEY, oneOf('where', [word('BEFORE'), word('AFTER')]), { name: 'pivot', type: 'string' }, ELEMENT],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const isAfter = argumentIs(request, 2, 'after');
  if (!isAfter && !argumentIs(request, 2, 'before')) return fail(context, 'SYNTAX');
  const list = keyspace.writeCollection(1, LIST_TYPE);
  if (list === undefined) return fail(context, 'WRONG_TYPE');
  const { count } = list;
  let rank = 0;
  for (let element = list.at(0); element !== undefined && !matchesArgument(element, request, 3); element = list.next())
    rank++;
  if (rank === count) {
    reply.integer(count === 0 ? 0 : -1);
    return 'done';
  }
  const mutation = keyspace.mutation(1, LIST_TYPE);
  mutation.insert(isAfter ? rank + 1 : rank, request.buffer, request.offsets[4], request.lengths[4]);
  if (keyspace.mutate(mutation)) reply.integer(count + 1);
  return 'done';
}

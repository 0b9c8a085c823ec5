import { integerArgument } from '../arguments/number-arguments.js';
import { ELEMENT } from '../collection/collection-docs.js';
import { LIST_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { matchesArgument } from './matches-argument.js';

/** LREM key count element: the number removed. A negative count starts at the end, and 0 removes all. */
export const lrem = defineStorageCommand({
  id: 662,
  name: 'lrem',
  arity: 4,
  route: 'key',
  flags: ['write'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  notifications: { stored: 'lrem' },
  group: 'list',
  since: '1.0.0',
  summary: 'Removes occurrences of an element from a list.',
  complexity: 'O(N) where N is the length of the list.',
  arguments: [KEY, { name: 'count', type: 'integer' }, ELEMENT],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const count = integerArgument(request, 2);
  if (count === undefined) return fail(context, 'NOT_AN_INTEGER');
  const list = keyspace.writeCollection(1, LIST_TYPE);
  if (list === undefined) return fail(context, 'WRONG_TYPE');
  const isFromEnd = count < 0;
  const wanted = Math.abs(count) || list.count;
  keyspace.noteMissedDeletion(1);
  const mutation = keyspace.mutation(1, LIST_TYPE);
  let rank = isFromEnd ? list.count - 1 : 0;
  let element = list.at(rank);
  for (let found = 0; element !== undefined && found < wanted; element = isFromEnd ? list.previous() : list.next()) {
    const isMatch = matchesArgument(element, request, 3);
    if (isMatch) {
      mutation.removeRange(rank, 1);
      found++;
    }
    // Going forward, the next element takes the rank of a removed one.
    if (isFromEnd) rank--;
    else if (!isMatch) rank++;
  }
  if (keyspace.mutate(mutation)) reply.integer(mutation.removed);
  return 'done';
}

import { integerArgument } from '../arguments/number-arguments.js';
import { rangeLength, rangeStart } from '../collection/collection-arguments.js';
import { LIST_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** LTRIM key start stop: OK. */
export const ltrim = defineStorageCommand({
  id: 660,
  name: 'ltrim',
  arity: 4,
  route: 'key',
  flags: ['write'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  notifications: { stored: 'ltrim' },
  differences: 'It sends no keyspace notification if it removes nothing.',
  group: 'list',
  since: '1.0.0',
  summary: 'Removes the elements outside a range from a list.',
  complexity: 'O(log N) where N is the length of the list.',
  arguments: [KEY, { name: 'start', type: 'integer' }, { name: 'stop', type: 'integer' }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const start = integerArgument(request, 2);
  const stop = integerArgument(request, 3);
  if (start === undefined || stop === undefined) return fail(context, 'NOT_AN_INTEGER');
  const list = keyspace.writeCollection(1, LIST_TYPE);
  if (list === undefined) return fail(context, 'WRONG_TYPE');
  const first = rangeStart(start, list.count);
  const end = first + rangeLength(start, stop, list.count);
  keyspace.noteMissedDeletion(1);
  const mutation = keyspace.mutation(1, LIST_TYPE);
  if (end < list.count) mutation.removeRange(end, list.count - end);
  if (first > 0) mutation.removeRange(0, first);
  if (keyspace.mutate(mutation)) reply.ok();
  return 'done';
}

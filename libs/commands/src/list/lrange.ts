import { integerArgument } from '../arguments/number-arguments.js';
import { rangeLength, rangeStart } from '../collection/collection-arguments.js';
import { replyValue } from '../collection/element-replies.js';
import { LIST_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** LRANGE key start stop: the elements, including both ends. */
export const lrange = defineStorageCommand({
  id: 659,
  name: 'lrange',
  arity: 4,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'list',
  since: '1.0.0',
  summary: 'Returns a range of elements of a list.',
  complexity: 'O(log N + M) where N is the length of the list and M the number of elements returned.',
  arguments: [KEY, { name: 'start', type: 'integer' }, { name: 'stop', type: 'integer' }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const start = integerArgument(request, 2);
  const stop = integerArgument(request, 3);
  if (start === undefined || stop === undefined) return fail(context, 'NOT_AN_INTEGER');
  const list = keyspace.readCollection(1, LIST_TYPE);
  if (list === undefined) return fail(context, 'WRONG_TYPE');
  const count = rangeLength(start, stop, list.count);
  reply.arrayHeader(count);
  for (let i = 0; i < count; i++) replyValue(reply, (i === 0 ? list.at(rangeStart(start, list.count)) : list.next())!);
  return 'done';
}

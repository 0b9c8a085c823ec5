import { integerArgument } from '../arguments/number-arguments.js';
import { replyValue } from '../collection/element-replies.js';
import { LIST_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** LINDEX key index: the element, or nil. */
export const lindex = defineStorageCommand({
  id: 657,
  name: 'lindex',
  arity: 3,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  absentReply: 'null',
  group: 'list',
  since: '1.0.0',
  summary: 'Returns the element at an index of a list.',
  complexity: 'O(log N) where N is the length of the list.',
  arguments: [KEY, { name: 'index', type: 'integer' }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const list = keyspace.readCollection(1, LIST_TYPE);
  if (list === undefined) return fail(context, 'WRONG_TYPE');
  const index = list.count === 0 ? 0 : integerArgument(request, 2);
  if (index === undefined) return fail(context, 'NOT_AN_INTEGER');
  const rank = index < 0 ? list.count + index : index;
  if (rank < 0 || rank >= list.count) reply.nullBulk();
  else replyValue(reply, list.at(rank)!);
  return 'done';
}

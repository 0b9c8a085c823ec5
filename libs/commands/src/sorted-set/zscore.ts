import { findArgument } from '../collection/collection-arguments.js';
import { MEMBER } from '../collection/collection-docs.js';
import { ZSET_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** ZSCORE key member: the score, or nil. */
export const zscore = defineStorageCommand({
  id: 734,
  name: 'zscore',
  arity: 3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  absentReply: 'null',
  group: 'sorted-set',
  since: '1.2.0',
  summary: 'Returns the score of a member of a sorted set.',
  complexity: 'O(log N) where N is the size of the sorted set.',
  arguments: [KEY, MEMBER],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const set = keyspace.readCollection(1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  const member = findArgument(set, request, 2);
  if (member === undefined) reply.nullBulk();
  else reply.score(member.score);
  return 'done';
}

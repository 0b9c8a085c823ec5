import { findArgument } from '../collection/collection-arguments.js';
import { MEMBERS } from '../collection/collection-docs.js';
import { ZSET_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** ZMSCORE key member [member ...]: the score or nil for each. */
export const zmscore = defineStorageCommand({
  id: 735,
  name: 'zmscore',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'sorted-set',
  since: '6.2.0',
  summary: 'Returns the scores of several members of a sorted set.',
  complexity: 'O(log N) for each member, where N is the size of the sorted set.',
  arguments: [KEY, MEMBERS],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const set = keyspace.readCollection(1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  reply.arrayHeader(request.count - 2);
  for (let i = 2; i < request.count; i++) {
    const member = findArgument(set, request, i);
    if (member === undefined) reply.nullBulk();
    else reply.score(member.score);
  }
  return 'done';
}

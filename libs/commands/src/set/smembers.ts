import { replyKey } from '../collection/element-replies.js';
import { SET_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SMEMBERS key: all members. */
export const smembers = defineStorageCommand({
  id: 705,
  name: 'smembers',
  arity: 2,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  differences: 'A small set of integers is not returned in ascending order, which Redis does but does not promise.',
  group: 'set',
  since: '1.0.0',
  summary: 'Returns all members of a set.',
  complexity: 'O(N) where N is the size of the set.',
  arguments: [KEY],
  tips: ['nondeterministic_output_order'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  const set = keyspace.readCollection(1, SET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  reply.setHeader(set.count);
  const members = set.packedStrings();
  if (members !== undefined) reply.bulks(members, 0, 1);
  else for (let member = set.at(0); member !== undefined; member = set.next()) replyKey(reply, member);
  return 'done';
}

import { findArgument } from '../collection/collection-arguments.js';
import { MEMBER } from '../collection/collection-docs.js';
import { SET_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SISMEMBER key member: 1 or 0. */
export const sismember = defineStorageCommand({
  id: 703,
  name: 'sismember',
  arity: 3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  dependsOnlyOnValue: true,
  absentReply: 'zero',
  group: 'set',
  since: '1.0.0',
  summary: 'Tests whether a set has a member.',
  complexity: 'O(log N) where N is the size of the set.',
  arguments: [KEY, MEMBER],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const set = keyspace.readCollection(1, SET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  reply.integer(findArgument(set, request, 2) === undefined ? 0 : 1);
  return 'done';
}

import { findArgument } from '../collection/collection-arguments.js';
import { MEMBERS } from '../collection/collection-docs.js';
import { SET_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SMISMEMBER key member [member ...]: 1 or 0 for each. */
export const smismember = defineStorageCommand({
  id: 704,
  name: 'smismember',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'set',
  since: '6.2.0',
  summary: 'Tests whether a set has each of several members.',
  complexity: 'O(log N) for each member, where N is the size of the set.',
  arguments: [KEY, MEMBERS],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const set = keyspace.readCollection(1, SET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  reply.arrayHeader(request.count - 2);
  for (let i = 2; i < request.count; i++) reply.integer(findArgument(set, request, i) === undefined ? 0 : 1);
  return 'done';
}

import { MEMBERS } from '../collection/collection-docs.js';
import { findArgument } from '../collection/collection-arguments.js';
import { SET_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SADD key member [member ...]: the number of new members. */
export const sadd = defineStorageCommand({
  id: 700,
  name: 'sadd',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'insert']],
  notifications: { stored: 'sadd' },
  group: 'set',
  since: '1.0.0',
  summary: 'Adds members to a set, and creates the key if it does not exist.',
  complexity: 'O(log N) for each member, where N is the size of the set.',
  arguments: [KEY, MEMBERS],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply } = context;
  const { buffer, offsets, lengths, count } = context.request;
  const set = keyspace.writeCollection(1, SET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  // Clients often add a member again. That needs no mutation, and no free memory.
  if (count === 3 && findArgument(set, context.request, 2) !== undefined) {
    reply.integer(0);
    return 'done';
  }
  const mutation = keyspace.mutation(1, SET_TYPE);
  for (let i = 2; i < count; i++) mutation.putMember(buffer, offsets[i], lengths[i]);
  if (keyspace.mutate(mutation)) reply.integer(mutation.added);
  return 'done';
}

import type { ReplyWriter } from '#libs/protocol/resp';
import { countArgument, NEGATIVE_COUNT } from '../collection/collection-arguments.js';
import { OPTIONAL_COUNT } from '../collection/collection-docs.js';
import { replyKey } from '../collection/element-replies.js';
import { randomElement, sampleSize, visitSample } from '../collection/random-elements.js';
import { type Element, type Mutation, SET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SPOP key [count]: a member or nil, or with a count a set. */
export const spop = defineStorageCommand({
  id: 706,
  name: 'spop',
  arity: -2,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'spop' },
  group: 'set',
  since: '1.0.0',
  summary: 'Removes and returns random members of a set.',
  complexity: 'O(log N) for each member, where N is the size of the set.',
  arguments: [KEY, OPTIONAL_COUNT],
  tips: ['nondeterministic_output'],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  if (request.count > 3) return fail(context, 'SYNTAX');
  const count = request.count === 3 ? countArgument(request, 2) : 1;
  if (count === undefined) return failWith(context, NEGATIVE_COUNT);
  const set = keyspace.writeCollection(1, SET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  const mutation = keyspace.mutation(1, SET_TYPE);
  if (request.count === 3) {
    reply.setHeader(sampleSize(set, count));
    visitSample(keyspace, set, count, (member) => take(reply, mutation, member));
  } else if (set.count === 0) reply.nullBulk();
  else take(reply, mutation, randomElement(keyspace, set)!);
  keyspace.mutate(mutation);
  return 'done';
}

function take(reply: ReplyWriter, mutation: Mutation, member: Element): void {
  replyKey(reply, member);
  mutation.remove(member.keyBuffer, member.keyOffset, member.keyLength);
}

import { argumentsAreEqual, findArgument } from '../collection/collection-arguments.js';
import { MEMBER } from '../collection/collection-docs.js';
import { SET_TYPE } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { TWO_KEYS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import {
  allowedWhenFull,
  isErrorReply,
  isZeroReply,
  type SpanningRequest,
  type Steps,
} from '../cross-partition/cross-partition-form.js';

/** SMOVE source destination member: 1 if the source had the member, otherwise 0. */
export const smove = defineStorageCommand({
  id: 708,
  name: 'smove',
  arity: 4,
  route: 'key',
  crossPartition: runAcross,
  flags: ['write', 'fast'],
  keys: TWO_KEYS,
  keyAccess: [
    ['RW', 'access', 'delete'],
    ['RW', 'insert'],
  ],
  notifications: { stored: 'sadd' },
  group: 'set',
  since: '1.0.0',
  summary: 'Moves a member from one set to another.',
  complexity: 'O(log N) where N is the size of the set.',
  arguments: [{ name: 'source', type: 'key' }, { name: 'destination', type: 'key', keySpec: 1 }, MEMBER],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const source = keyspace.writeCollection(1, SET_TYPE);
  if (source === undefined) return fail(context, 'WRONG_TYPE');
  const destination = source.count > 0 ? keyspace.writeCollection(2, SET_TYPE) : source;
  if (destination === undefined) return fail(context, 'WRONG_TYPE');
  keyspace.noteMissedDeletion(1);
  const isMember = findArgument(source, request, 3) !== undefined;
  if (isMember && !argumentsAreEqual(request, 1, 2)) {
    const { buffer, offsets, lengths } = request;
    const isNew = findArgument(destination, request, 3) === undefined;
    const removal = keyspace.mutation(1, SET_TYPE);
    removal.remove(buffer, offsets[3], lengths[3]);
    removal.notify('srem');
    const addition = keyspace.mutation(2, SET_TYPE);
    addition.putMember(buffer, offsets[3], lengths[3]);
    if (!(isNew ? keyspace.moveElement(removal, addition) : keyspace.mutate(removal, addition))) return 'done';
  }
  reply.integer(isMember ? 1 : 0);
  return 'done';
}

/** Only the addition can be refused, so the removal comes last. */
function* runAcross(request: SpanningRequest): Steps {
  const [, source, destination, member] = request.words;
  const [sourceSize, isMember, destinationSize] = yield [
    request.silentStep(1, ['scard', source]),
    request.silentStep(1, ['sismember', source, member]),
    request.silentStep(2, ['scard', destination]),
  ];
  const removal = ['srem', source, member];
  // This removes nothing, but UNDO has to know of it after a flush.
  if (isZeroReply(sourceSize)) yield [request.step(1, removal)];
  if (isErrorReply(sourceSize) || isZeroReply(sourceSize)) return sourceSize;
  if (isErrorReply(destinationSize)) return destinationSize;
  if (isZeroReply(isMember)) return isMember;
  const [added] = yield [allowedWhenFull(request.movingStep(2, ['sadd', destination, member]))];
  if (isErrorReply(added)) return added;
  yield [isZeroReply(added) ? request.step(1, removal) : request.movingStep(1, removal)];
  return isMember;
}

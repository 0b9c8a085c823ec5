import { KEY, VALUE } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { fail, failWith } from '../context/replies.js';
import { ABSENT, STRING_TYPE } from '../context/storage-context.js';
import type { StorageContext } from '../context/storage-context.js';
import { writeLastArgument } from './write-range.js';

/**
 * SETRANGE key offset value: overwrites from the offset on, padding with zero bytes up to it. Returns the new length.
 */
export const setrange = defineStorageCommand({
  id: 319,
  name: 'setrange',
  arity: 4,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  notifications: { stored: 'setrange' },
  group: 'string',
  since: '2.2.0',
  summary: 'Overwrites a part of the string value of a key; creates the key if it does not exist.',
  complexity: 'O(N) where N is the number of bytes that are written.',
  arguments: [KEY, { name: 'offset', type: 'integer' }, VALUE],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const offset = integerArgument(request, 2);
  if (offset === undefined) return fail(context, 'NOT_AN_INTEGER');
  if (offset < 0) return failWith(context, 'ERR offset is out of range');
  const ref = keyspace.lookupForWrite(1);
  const view = ref === ABSENT ? undefined : keyspace.view(ref);
  if (view !== undefined && view.type !== STRING_TYPE) return fail(context, 'WRONG_TYPE');
  const oldLength = view === undefined ? 0 : view.valueLength;
  const addedLength = request.lengths[3];
  if (addedLength === 0) {
    reply.integer(oldLength);
    return 'done';
  }
  const length = Math.max(oldLength, offset + addedLength);
  if (length > context.limits.maxValueBytes) return fail(context, 'STRING_TOO_LONG');
  if (writeLastArgument(context, ref, offset)) reply.integer(length);
  return 'done';
}

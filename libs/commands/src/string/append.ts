import { KEY, VALUE } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { fail } from '../context/replies.js';
import { ABSENT, NO_EXPIRY, STRING_TYPE } from '../context/storage-context.js';
import type { StorageContext } from '../context/storage-context.js';
import { storeValue } from './store-value.js';
import { writeLastArgument } from './write-range.js';

/** APPEND key value: the new length. The expiry is kept. */
export const append = defineStorageCommand({
  id: 315,
  name: 'append',
  arity: 3,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'insert']],
  notifications: { stored: 'append' },
  group: 'string',
  since: '2.0.0',
  summary: 'Appends to the string value of a key; creates the key if it does not exist.',
  complexity: 'O(N) where N is the length of the appended value.',
  arguments: [KEY, VALUE],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const addedLength = request.lengths[2];
  const ref = keyspace.lookupForWrite(1);
  if (ref === ABSENT) {
    if (storeValue(context, 1, 2, NO_EXPIRY)) reply.integer(addedLength);
    return 'done';
  }
  const view = keyspace.view(ref);
  if (view.type !== STRING_TYPE) return fail(context, 'WRONG_TYPE');
  const { valueLength } = view;
  const length = valueLength + addedLength;
  if (length > context.limits.maxValueBytes) return fail(context, 'STRING_TOO_LONG');
  if (writeLastArgument(context, ref, valueLength)) reply.integer(length);
  return 'done';
}

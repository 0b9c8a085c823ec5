import { fail } from '../context/replies.js';
import { ABSENT, type StorageContext } from '../context/storage-context.js';
import { KEY, VALUE } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { equalsArgument } from './comparison.js';
import { stringValue } from './string-value.js';

/** DELIFEQ key value: Valkey's form of `DELEX key IFEQ value`. */
export const delifeq = defineStorageCommand({
  id: 327,
  name: 'delifeq',
  arity: 3,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RM', 'delete']],
  notifications: 'implied',
  group: 'string',
  since: '9.0.0',
  summary: 'Deletes a key if it has this string value. Returns 1 if it was deleted. This is a command of Valkey.',
  complexity: 'O(N) where N is the length of the value.',
  arguments: [KEY, VALUE],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const ref = keyspace.lookupForWrite(1);
  const value = stringValue(context, ref);
  if (value === undefined) return fail(context, 'WRONG_TYPE');
  keyspace.noteMissedDeletion(1);
  const isEqual = ref !== ABSENT && equalsArgument(value, request, 2);
  if (isEqual) keyspace.remove(1, ref, 'deleted');
  reply.integer(isEqual ? 1 : 0);
  return 'done';
}

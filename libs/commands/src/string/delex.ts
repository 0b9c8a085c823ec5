import { failWith } from '../context/replies.js';
import { ABSENT, type StorageContext } from '../context/storage-context.js';
import { KEY, oneOf } from '../table/argument-docs.js';
import { wrongArityText } from '../table/command-errors.js';
import { type KeyAccess, ONE_KEY } from '../table/command-row.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { compare, COMPARISON_ARGUMENTS, comparisonAt } from './comparison.js';
import { stringValue } from './string-value.js';

const DELETES: readonly KeyAccess[] = ['RM', 'delete'];
const COMPARES_AND_DELETES: readonly KeyAccess[] = ['RW', 'delete'];

/** DELEX key [IFEQ value | IFNE value | IFDEQ digest | IFDNE digest]: 1 if the key was deleted. */
export const delex: StorageCommand = defineStorageCommand({
  id: 326,
  name: 'delex',
  arity: -2,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete', 'variable_flags']],
  keyAccessOf: (request) => (request.count === 2 ? DELETES : COMPARES_AND_DELETES),
  notifications: 'implied',
  overwritesValue: (request) => request.count === 2,
  group: 'string',
  since: '8.4.0',
  summary:
    'Deletes a key if its string value or the digest of that value meets a condition. Returns 1 if it was deleted.',
  complexity: 'O(N) where N is the length of the value.',
  arguments: [KEY, oneOf('condition', COMPARISON_ARGUMENTS, { optional: true })],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, request } = context;
  if (request.count !== 2 && request.count !== 4) return failWith(context, wrongArityText(delex));
  keyspace.noteMissedDeletion(1);
  const isDeleted = request.count === 2 ? keyspace.delete(1) : deleteIfMet(context);
  if (typeof isDeleted === 'string') return failWith(context, isDeleted);
  context.reply.integer(isDeleted ? 1 : 0);
  return 'done';
}

/** Returns whether the key was deleted, or an error text. As in Redis, the condition is not checked for a missing key. */
function deleteIfMet(context: StorageContext): boolean | string {
  const { keyspace, request } = context;
  const ref = keyspace.lookup(1);
  if (ref === ABSENT) return false;
  const value = stringValue(context, ref);
  if (value === undefined) return 'ERR Key should be of string type if conditions are specified';
  const comparison = comparisonAt(request, 2);
  if (comparison === undefined) return 'ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE';
  const holds = compare(context, comparison, 3, value);
  if (holds === true) keyspace.remove(1, ref, 'deleted');
  return holds;
}

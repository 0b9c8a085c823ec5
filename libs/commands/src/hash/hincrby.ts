/** HINCRBY key field increment: the new number. The field keeps its expiry. */
import { INT64_MAX, INT64_MIN, latin1Bytes } from '#libs/foundation/kernel';
import { parseInt64, parseInteger } from '#libs/protocol/resp';
import { writeDecimal } from '../arguments/number-arguments.js';
import { HASH_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELD, findField } from './fields.js';

export const hincrby = defineStorageCommand({
  id: 612,
  name: 'hincrby',
  arity: 4,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'update']],
  group: 'hash',
  since: '2.0.0',
  summary: 'Adds to the integer value of a field of a hash. A missing field counts as 0.',
  complexity: 'O(log N) where N is the size of the hash.',
  arguments: [KEY, FIELD, { name: 'increment', type: 'integer' }],
  notifications: { stored: 'hincrby' },
  execute,
});

const MAX_INT64_CHARS = 20;

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const { buffer, offsets, lengths } = request;
  const increment = readInteger(buffer, offsets[3], lengths[3]);
  if (increment === undefined) return fail(context, 'NOT_AN_INTEGER');
  const hash = keyspace.writeCollection(1, HASH_TYPE);
  if (hash === undefined) return fail(context, 'WRONG_TYPE');
  const field = findField(hash, request, 2);
  const current = field === undefined ? 0 : readInteger(field.valueBuffer, field.valueOffset, field.valueLength);
  if (current === undefined) return failWith(context, 'ERR hash value is not an integer');
  const sum = add(current, increment);
  if (typeof sum === 'bigint' && (sum > INT64_MAX || sum < INT64_MIN)) return fail(context, 'OVERFLOW');
  const digits = typeof sum === 'bigint' ? latin1Bytes(sum.toString()) : context.scratch(MAX_INT64_CHARS);
  const length = typeof sum === 'bigint' ? digits.length : writeDecimal(digits, sum);
  const mutation = keyspace.mutation(1, HASH_TYPE);
  mutation.put(buffer, offsets[2], lengths[2], digits, 0, length, field?.score);
  if (keyspace.mutate(mutation)) reply.integer(sum);
  return 'done';
}

/** Only an integer beyond 53 bits costs a BigInt. */
function readInteger(buffer: Uint8Array, offset: number, length: number): number | bigint | undefined {
  return parseInteger(buffer, offset, length) ?? parseInt64(buffer, offset, length);
}

function add(a: number | bigint, b: number | bigint): number | bigint {
  const isSafe = typeof a === 'number' && typeof b === 'number' && Number.isSafeInteger(a + b);
  return isSafe ? a + b : BigInt(a) + BigInt(b);
}

/** BITOP combines strings bit by bit. A shorter or missing string counts as padded with zeros. */
import { argumentIs } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import { NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { KEYS } from '../table/argument-docs.js';
import { defineStorageCommand } from '../table/define-command.js';
import { bytesOf, stringValue } from '../string/string-value.js';
import { storingIn } from '../cross-partition/import-keys.js';

/** These limits keep one command well within the node's lease. */
const MAX_SOURCE_BYTES = 256 * 1024 * 1024;
const MAX_RESULT_BYTES = 32 * 1024 * 1024;

const OPERATIONS = ['and', 'or', 'xor', 'not'] as const;
type Operation = (typeof OPERATIONS)[number];
const DESTINATION = 2;
const FIRST_SOURCE = 3;

/** BITOP <AND | OR | XOR | NOT> destkey key [key ...] */
export const bitop = defineStorageCommand({
  id: 854,
  name: 'bitop',
  arity: -4,
  route: 'key',
  crossPartition: storingIn(DESTINATION),
  flags: ['write', 'denyoom'],
  keys: keyRange(DESTINATION, -1, 1),
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'set' },
  group: 'bitmap',
  since: '2.6.0',
  summary: 'Stores the bitwise AND, OR, XOR or NOT of strings and returns its length.',
  differences: 'The sources may have at most 32 MiB each and 256 MiB in total.',
  complexity: 'O(N) where N is the total length of the sources.',
  arguments: [
    { name: 'operation', type: 'string' },
    { name: 'destkey', type: 'key' },
    { ...KEYS, keySpec: 1 },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const operation = OPERATIONS.find((name) => argumentIs(request, 1, name));
  if (operation === undefined) return fail(context, 'SYNTAX');
  if (operation === 'not' && request.count > FIRST_SOURCE + 1) {
    return failWith(context, 'ERR BITOP NOT must be called with a single source key.');
  }
  let length = 0;
  let sourceBytes = 0;
  for (let i = FIRST_SOURCE; i < request.count; i++) {
    const source = stringValue(context, keyspace.lookup(i));
    if (source === undefined) return fail(context, 'WRONG_TYPE');
    length = Math.max(length, source.valueLength);
    sourceBytes += source.valueLength;
  }
  if (length > MAX_RESULT_BYTES || sourceBytes > MAX_SOURCE_BYTES) {
    return failWith(
      context,
      `ERR BITOP sources exceed ${MAX_RESULT_BYTES} bytes each or ${MAX_SOURCE_BYTES} bytes in total`,
    );
  }
  if (length === 0) keyspace.delete(DESTINATION);
  else if (!keyspace.setString(DESTINATION, compute(context, operation, length), 0, length, NO_EXPIRY)) return 'done';
  reply.integer(length);
  return 'done';
}

function compute(context: StorageContext, operation: Operation, length: number): Uint8Array {
  const { keyspace, request, database } = context;
  // NOT is an XOR with ones.
  const result = context.scratch(length).fill(operation === 'and' || operation === 'not' ? 0xff : 0, 0, length);
  let shortest = length;
  for (let i = FIRST_SOURCE; i < request.count; i++) {
    const source = bytesOf(stringValue(context, keyspace.lookupInDatabase(i, database))!);
    shortest = Math.min(shortest, source.length);
    if (source.length > 0) combineInto(result, source, operation);
  }
  return operation === 'and' ? result.fill(0, shortest, length) : result;
}

function combineInto(result: Uint8Array, source: Uint8Array, operation: Operation): void {
  const resultWords = new DataView(result.buffer, result.byteOffset);
  const sourceWords = new DataView(source.buffer, source.byteOffset);
  // Masks select the operation without a branch in the loop: OR is the union of AND and XOR.
  const andMask = operation === 'and' || operation === 'or' ? -1 : 0;
  const xorMask = operation === 'and' ? 0 : -1;
  const { length } = source;
  let at = 0;
  for (; at + 4 <= length; at += 4) {
    const bits = combine(resultWords.getInt32(at, true), sourceWords.getInt32(at, true), andMask, xorMask);
    resultWords.setInt32(at, bits, true);
  }
  for (; at < length; at++) result[at] = combine(result[at], source[at], andMask, xorMask);
}

function combine(a: number, b: number, andMask: number, xorMask: number): number {
  return (a & b & andMask) | ((a ^ b) & xorMask);
}

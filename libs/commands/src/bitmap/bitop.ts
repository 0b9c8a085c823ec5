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

/** Keeps one command far below `cluster.max_busy_ms`. */
const MAX_SOURCE_BYTES = 1024 * 1024 * 1024;

const OPERATIONS = ['and', 'or', 'xor', 'not', 'diff', 'diff1', 'andor', 'one'] as const;
type Operation = (typeof OPERATIONS)[number];

/** Masks that select an operation without a branch in the loop. Each is -1 to keep the bits that are set there, or 0. */
interface KeptBits {
  readonly both: number;
  readonly resultOnly: number;
  readonly sourceOnly: number;
}

/** For DIFF, DIFF1 and ANDOR, the source is the first key, and the result so far is the union of the other keys. */
const KEPT_BITS: Record<Exclude<Operation, 'one'>, KeptBits> = {
  and: { both: -1, resultOnly: 0, sourceOnly: 0 },
  or: { both: -1, resultOnly: -1, sourceOnly: -1 },
  xor: { both: 0, resultOnly: -1, sourceOnly: -1 },
  not: { both: 0, resultOnly: -1, sourceOnly: -1 },
  diff: { both: 0, resultOnly: 0, sourceOnly: -1 },
  diff1: { both: 0, resultOnly: -1, sourceOnly: 0 },
  andor: { both: -1, resultOnly: 0, sourceOnly: 0 },
};

const DESTINATION = 2;
const FIRST_SOURCE = 3;

/** BITOP <AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey key [key ...] */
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
  summary: 'Stores the bitwise AND, OR, XOR, NOT, DIFF, DIFF1, ANDOR or ONE of strings and returns its length.',
  differences: 'The sources may have at most 1 GiB in total.',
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
  if (comparesFirstSource(operation) && request.count === FIRST_SOURCE + 1) {
    return failWith(context, `ERR BITOP ${operation.toUpperCase()} must be called with at least two source keys.`);
  }
  let length = 0;
  let sourceBytes = 0;
  for (let i = FIRST_SOURCE; i < request.count; i++) {
    const source = stringValue(context, keyspace.lookup(i));
    if (source === undefined) return fail(context, 'WRONG_TYPE');
    length = Math.max(length, source.valueLength);
    sourceBytes += source.valueLength;
  }
  if (sourceBytes > MAX_SOURCE_BYTES)
    return failWith(context, `ERR BITOP sources exceed ${MAX_SOURCE_BYTES} bytes in total`);
  if (length === 0) keyspace.delete(DESTINATION);
  else if (!keyspace.setString(DESTINATION, compute(context, operation, length), 0, length, NO_EXPIRY)) return 'done';
  reply.integer(length);
  return 'done';
}

function compute(context: StorageContext, operation: Operation, length: number): Uint8Array {
  if (operation === 'one') return exactlyOne(context, length);
  const { count } = context.request;
  // NOT is an XOR with ones.
  const result = context.scratch(length).subarray(0, length);
  result.fill(operation === 'and' || operation === 'not' ? 0xff : 0);
  if (comparesFirstSource(operation)) {
    for (let i = FIRST_SOURCE + 1; i < count; i++) combineInto(result, sourceAt(context, i), KEPT_BITS.or);
    combineInto(result, sourceAt(context, FIRST_SOURCE), KEPT_BITS[operation]);
    return result;
  }
  let rest = result;
  for (let i = FIRST_SOURCE; i < count; i++) {
    const source = sourceAt(context, i);
    combineInto(rest, source, KEPT_BITS[operation]);
    // After an AND, the bytes beyond the source stay zero.
    if (operation === 'and') rest = rest.subarray(0, source.length);
  }
  return result;
}

function comparesFirstSource(operation: Operation): boolean {
  return operation === 'diff' || operation === 'diff1' || operation === 'andor';
}

function sourceAt(context: StorageContext, index: number): Uint8Array {
  return bytesOf(stringValue(context, context.keyspace.lookupInDatabase(index, context.database))!);
}

/** Returns the bits that are set in exactly one source. */
function exactlyOne(context: StorageContext, length: number): Uint8Array {
  const wordBytes = Math.ceil(length / 4) * 4;
  const buffer = context.scratch(2 * wordBytes).fill(0, 0, 2 * wordBytes);
  // The first half has the bits that were seen once, and the second half those that were seen at all.
  const words = new DataView(buffer.buffer, buffer.byteOffset);
  for (let i = FIRST_SOURCE; i < context.request.count; i++) {
    const source = sourceAt(context, i);
    const sourceWords = new DataView(source.buffer, source.byteOffset);
    let at = 0;
    for (; at + 4 <= source.length; at += 4) {
      const bits = sourceWords.getInt32(at, true);
      const seen = words.getInt32(wordBytes + at, true);
      words.setInt32(at, (words.getInt32(at, true) & ~bits) | (bits & ~seen), true);
      words.setInt32(wordBytes + at, seen | bits, true);
    }
    for (; at < source.length; at++) {
      buffer[at] = (buffer[at] & ~source[at]) | (source[at] & ~buffer[wordBytes + at]);
      buffer[wordBytes + at] |= source[at];
    }
  }
  return buffer;
}

function combineInto(result: Uint8Array, source: Uint8Array, kept: KeptBits): void {
  const resultWords = new DataView(result.buffer, result.byteOffset);
  const sourceWords = new DataView(source.buffer, source.byteOffset);
  const length = Math.min(source.length, result.length);
  let at = 0;
  for (; at + 4 <= length; at += 4) {
    resultWords.setInt32(at, combine(resultWords.getInt32(at, true), sourceWords.getInt32(at, true), kept), true);
  }
  for (; at < length; at++) result[at] = combine(result[at], source[at], kept);
  if (kept.resultOnly === 0) result.fill(0, length);
}

function combine(result: number, source: number, { both, resultOnly, sourceOnly }: KeptBits): number {
  return (result & source & both) | (result & ~source & resultOnly) | (~result & source & sourceOnly);
}

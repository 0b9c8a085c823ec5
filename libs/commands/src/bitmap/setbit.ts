import { integerArgument } from '../arguments/number-arguments.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { byteAt, stringValue } from '../string/string-value.js';
import { writeRange } from '../string/write-range.js';
import { BIT_OFFSET_ERROR, bitOffsetArgument, OFFSET } from './bit-arguments.js';
import { bitAt } from './bit-scan.js';

/** SETBIT key offset value */
export const setbit = defineStorageCommand({
  id: 850,
  name: 'setbit',
  arity: 4,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'update']],
  notifications: { stored: 'setbit' },
  group: 'bitmap',
  since: '2.2.0',
  summary: 'Sets or clears one bit of a string and returns its previous value.',
  complexity: 'O(1) within a long string. O(N) if the string is copied, as when it grows.',
  arguments: [KEY, OFFSET, { name: 'value', type: 'integer' }],
  execute,
});

const changedByte = new Uint8Array(1);

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const offset = bitOffsetArgument(request, 2);
  if (offset === undefined) return failWith(context, BIT_OFFSET_ERROR);
  const bit = integerArgument(request, 3);
  if (bit !== 0 && bit !== 1) return failWith(context, 'ERR bit is not an integer or out of range');
  const ref = keyspace.lookupForWrite(1);
  const value = stringValue(context, ref);
  if (value === undefined) return fail(context, 'WRONG_TYPE');
  const index = offset >>> 3;
  const previous = bitAt(value, offset);
  if (previous !== bit || index >= value.valueLength) {
    if (index >= context.limits.maxValueBytes) return fail(context, 'STRING_TOO_LONG');
    changedByte[0] = byteAt(value, index) ^ ((previous ^ bit) << (7 - (offset & 7)));
    if (!writeRange(context, ref, index, changedByte)) return 'done';
  }
  reply.integer(previous);
  return 'done';
}

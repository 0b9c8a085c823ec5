import { integerArgument } from '../arguments/number-arguments.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { MISSING, stringValue } from '../string/string-value.js';
import { bitRange, END, START, UNIT, unitArgument } from './bit-arguments.js';
import { findBit } from './bit-scan.js';

/** BITPOS key bit [start [end [BYTE | BIT]]] */
export const bitpos = defineStorageCommand({
  id: 853,
  name: 'bitpos',
  arity: -3,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'bitmap',
  since: '2.8.7',
  summary: 'Returns the offset of the first 0 or 1 bit in a string, or in a range of it.',
  complexity: 'O(N) where N is the length of the range.',
  arguments: [
    KEY,
    { name: 'bit', type: 'integer' },
    {
      name: 'index',
      type: 'block',
      optional: true,
      arguments: [START, { name: 'end_index', type: 'block', optional: true, arguments: [END, UNIT] }],
    },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  const bit = integerArgument(request, 2);
  if (bit === undefined) return fail(context, 'NOT_AN_INTEGER');
  if (bit !== 0 && bit !== 1) return failWith(context, 'ERR The bit argument must be 1 or 0.');
  if (request.count > 6) return fail(context, 'SYNTAX');
  const start = request.count > 3 ? integerArgument(request, 3) : 0;
  if (start === undefined) return fail(context, 'NOT_AN_INTEGER');
  const unitBits = unitArgument(request, 5);
  if (unitBits === undefined) return fail(context, 'SYNTAX');
  const hasEnd = request.count > 4;
  const end = hasEnd ? integerArgument(request, 4) : -1;
  if (end === undefined) return fail(context, 'NOT_AN_INTEGER');
  const value = stringValue(context, keyspace.lookup(1));
  if (value === undefined) return fail(context, 'WRONG_TYPE');
  const range = bitRange(start, end, unitBits, value.valueLength);
  const found = findBit(value, bit, range);
  // A missing key consists of zeros, and without an explicit end a string is followed by zeros.
  const endsInZeros = value === MISSING || (!hasEnd && range.from < range.to);
  reply.integer(found < 0 && bit === 0 && endsInZeros ? range.to : found);
  return 'done';
}

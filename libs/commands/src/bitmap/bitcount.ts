import { integerArgument } from '../arguments/number-arguments.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { stringValue } from '../string/string-value.js';
import { bitRange, END, START, UNIT, unitArgument } from './bit-arguments.js';
import { countBits } from './bit-scan.js';

/** BITCOUNT key [start end [BYTE | BIT]] */
export const bitcount = defineStorageCommand({
  id: 852,
  name: 'bitcount',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'bitmap',
  since: '2.6.0',
  summary: 'Counts the bits that are 1 in a string, or in a range of it.',
  complexity: 'O(N) where N is the length of the range.',
  arguments: [KEY, { name: 'index', type: 'block', optional: true, arguments: [START, END, UNIT] }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request } = context;
  if (request.count === 3 || request.count > 5) return fail(context, 'SYNTAX');
  const start = request.count > 2 ? integerArgument(request, 2) : 0;
  const end = request.count > 2 ? integerArgument(request, 3) : -1;
  if (start === undefined || end === undefined) return fail(context, 'NOT_AN_INTEGER');
  const unitBits = unitArgument(request, 4);
  if (unitBits === undefined) return fail(context, 'SYNTAX');
  const value = stringValue(context, keyspace.lookup(1));
  if (value === undefined) return fail(context, 'WRONG_TYPE');
  const isInverted = start < 0 && start > end;
  reply.integer(isInverted ? 0 : countBits(value, bitRange(start, end, unitBits, value.valueLength)));
  return 'done';
}

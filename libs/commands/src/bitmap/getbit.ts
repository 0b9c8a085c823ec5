import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { stringValue } from '../string/string-value.js';
import { BIT_OFFSET_ERROR, bitOffsetArgument, OFFSET } from './bit-arguments.js';
import { bitAt } from './bit-scan.js';

/** GETBIT key offset */
export const getbit = defineStorageCommand({
  id: 851,
  name: 'getbit',
  arity: 3,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'bitmap',
  since: '2.2.0',
  summary: 'Returns one bit of a string. Bits past its end are 0.',
  complexity: 'O(1)',
  arguments: [KEY, OFFSET],
  execute,
});

function execute(context: StorageContext): Outcome {
  const offset = bitOffsetArgument(context.request, 2);
  if (offset === undefined) return failWith(context, BIT_OFFSET_ERROR);
  const value = stringValue(context, context.keyspace.lookup(1));
  if (value === undefined) return fail(context, 'WRONG_TYPE');
  context.reply.integer(bitAt(value, offset));
  return 'done';
}

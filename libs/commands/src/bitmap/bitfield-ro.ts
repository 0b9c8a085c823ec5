import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { GET_FIELD, runOperations } from './bitfield.js';
import { isWrite, parseOperations } from './field-operations.js';

/** BITFIELD_RO key [GET encoding offset ...] */
export const bitfieldRo = defineStorageCommand({
  id: 856,
  name: 'bitfield_ro',
  arity: -2,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'bitmap',
  since: '6.0.0',
  summary: 'Reads integer fields in a string.',
  differences: 'One command has at most 262,144 operations.',
  complexity: 'O(N) where N is the number of operations.',
  arguments: [KEY, { ...GET_FIELD, optional: true, multiple: true, repeatsToken: true }],
  execute,
});

function execute(context: StorageContext): Outcome {
  const operations = parseOperations(context.request);
  if (typeof operations === 'string') return failWith(context, operations);
  if (operations.some(isWrite)) return failWith(context, 'ERR BITFIELD_RO only supports the GET subcommand');
  return runOperations(context, operations);
}

import { combining } from '../collection/combine-across.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { KEYS } from '../table/argument-docs.js';
import { ALL_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { replyCombinedSets } from './combine-sets.js';

/** SUNION key [key ...]: the members. */
export const sunion = defineStorageCommand({
  id: 710,
  name: 'sunion',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ALL_KEYS,
  keyAccess: [['RO', 'access']],
  differences: COMBINE_DIFFERENCE,
  group: 'set',
  since: '1.0.0',
  summary: 'Returns the union of sets.',
  complexity: 'O(N) where N is the total size of the keys.',
  arguments: [KEYS],
  tips: ['nondeterministic_output_order'],
  ...combining('union', replyCombinedSets),
});

import { combining } from '../collection/combine-across.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { KEYS } from '../table/argument-docs.js';
import { ALL_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { replyCombinedSets } from './combine-sets.js';

/** SDIFF key [key ...]: the members. */
export const sdiff = defineStorageCommand({
  id: 714,
  name: 'sdiff',
  arity: -2,
  route: 'key',
  flags: ['readonly'],
  keys: ALL_KEYS,
  keyAccess: [['RO', 'access']],
  differences: COMBINE_DIFFERENCE,
  group: 'set',
  since: '1.0.0',
  summary: 'Returns the difference of sets.',
  complexity: 'O(N K log M) for K keys, of which the first has N members and the largest M.',
  arguments: [KEYS],
  tips: ['nondeterministic_output_order'],
  ...combining('difference', replyCombinedSets),
});

import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { countRange } from './member-range.js';

/** ZLEXCOUNT key min max: the number of members. */
export const zlexcount = defineStorageCommand({
  id: 739,
  name: 'zlexcount',
  arity: 4,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'sorted-set',
  since: '2.8.9',
  summary: 'Counts the members of a sorted set in a lexicographic range.',
  complexity: 'O(log N) where N is the size of the sorted set.',
  arguments: [KEY, { name: 'min', type: 'string' }, { name: 'max', type: 'string' }],
  execute: (context) => countRange(context, 'lex'),
});

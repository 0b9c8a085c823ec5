import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { countRange } from './member-range.js';

/** ZCOUNT key min max: the number of members. */
export const zcount = defineStorageCommand({
  id: 738,
  name: 'zcount',
  arity: 4,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'sorted-set',
  since: '2.0.0',
  summary: 'Counts the members of a sorted set in a range of scores.',
  complexity: 'O(log N) where N is the size of the sorted set.',
  arguments: [KEY, { name: 'min', type: 'double' }, { name: 'max', type: 'double' }],
  execute: (context) => countRange(context, 'score'),
});

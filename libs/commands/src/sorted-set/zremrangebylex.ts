import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { removeRange } from './member-range.js';

/** ZREMRANGEBYLEX key min max: the number of removed members. */
export const zremrangebylex = defineStorageCommand({
  id: 749,
  name: 'zremrangebylex',
  arity: 4,
  route: 'key',
  flags: ['write'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  notifications: { stored: 'zremrangebylex' },
  group: 'sorted-set',
  since: '2.8.9',
  summary: 'Removes the members of a sorted set in a lexicographic range.',
  complexity: 'O(M log N) where N is the size of the sorted set and M the number of members removed.',
  arguments: [KEY, { name: 'min', type: 'string' }, { name: 'max', type: 'string' }],
  execute: (context) => removeRange(context, 'lex'),
});

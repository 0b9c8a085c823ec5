import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { removeRange } from './member-range.js';

/** ZREMRANGEBYRANK key start stop: the number of removed members. */
export const zremrangebyrank = defineStorageCommand({
  id: 747,
  name: 'zremrangebyrank',
  arity: 4,
  route: 'key',
  flags: ['write'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  notifications: { stored: 'zremrangebyrank' },
  group: 'sorted-set',
  since: '2.0.0',
  summary: 'Removes the members of a sorted set in a range of ranks.',
  complexity: 'O(M log N) where N is the size of the sorted set and M the number of members removed.',
  arguments: [KEY, { name: 'start', type: 'integer' }, { name: 'stop', type: 'integer' }],
  execute: (context) => removeRange(context, 'rank'),
});

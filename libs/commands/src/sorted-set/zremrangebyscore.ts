import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { removeRange } from './member-range.js';

/** ZREMRANGEBYSCORE key min max: the number of removed members. */
export const zremrangebyscore = defineStorageCommand({
  id: 748,
  name: 'zremrangebyscore',
  arity: 4,
  route: 'key',
  flags: ['write'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  notifications: { stored: 'zremrangebyscore' },
  group: 'sorted-set',
  since: '1.2.0',
  summary: 'Removes the members of a sorted set in a range of scores.',
  complexity: 'O(M log N) where N is the size of the sorted set and M the number of members removed.',
  arguments: [KEY, { name: 'min', type: 'double' }, { name: 'max', type: 'double' }],
  execute: (context) => removeRange(context, 'score'),
});

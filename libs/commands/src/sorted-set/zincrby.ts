import { MEMBER } from '../collection/collection-docs.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { incrementMember } from './add-members.js';

/** ZINCRBY key increment member: the new score. */
export const zincrby = defineStorageCommand({
  id: 731,
  name: 'zincrby',
  arity: 4,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'update']],
  notifications: { stored: 'zincr' },
  differences: 'The score -0 is stored and returned as 0.',
  group: 'sorted-set',
  since: '1.2.0',
  summary: 'Adds to the score of a member of a sorted set.',
  complexity: 'O(log N) where N is the size of the sorted set.',
  arguments: [KEY, { name: 'increment', type: 'integer' }, MEMBER],
  execute: (context) => incrementMember(context, 0, 3),
});

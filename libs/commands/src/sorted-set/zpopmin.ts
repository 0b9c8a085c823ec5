import { OPTIONAL_COUNT } from '../collection/collection-docs.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { popMembers } from './pop-members.js';

/** ZPOPMIN key [count]: the members and their scores. */
export const zpopmin = defineStorageCommand({
  id: 750,
  name: 'zpopmin',
  arity: -2,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'zpopmin' },
  group: 'sorted-set',
  since: '5.0.0',
  summary: 'Removes and returns the members with the lowest scores.',
  complexity: 'O(M log N) where N is the size of the sorted set and M the number of members removed.',
  arguments: [KEY, OPTIONAL_COUNT],
  execute: (context) => popMembers(context, false),
});

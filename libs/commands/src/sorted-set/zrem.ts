import { MEMBERS } from '../collection/collection-docs.js';
import { removeMembers } from '../collection/remove-members.js';
import { ZSET_TYPE } from '../context/collections.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';

/** ZREM key member [member ...]: the number of removed members. */
export const zrem = defineStorageCommand({
  id: 732,
  name: 'zrem',
  arity: -3,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  notifications: { stored: 'zrem' },
  group: 'sorted-set',
  since: '1.2.0',
  summary: 'Removes members from a sorted set, and the key with the last member.',
  complexity: 'O(log N) for each member, where N is the size of the sorted set.',
  arguments: [KEY, MEMBERS],
  execute: (context) => removeMembers(context, ZSET_TYPE),
});

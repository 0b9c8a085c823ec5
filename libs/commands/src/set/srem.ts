import { MEMBERS } from '../collection/collection-docs.js';
import { removeMembers } from '../collection/remove-members.js';
import { SET_TYPE } from '../context/collections.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SREM key member [member ...]: the number of removed members. */
export const srem = defineStorageCommand({
  id: 701,
  name: 'srem',
  arity: -3,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'delete']],
  notifications: { stored: 'srem' },
  group: 'set',
  since: '1.0.0',
  summary: 'Removes members from a set, and the key with the last member.',
  complexity: 'O(log N) for each member, where N is the size of the set.',
  arguments: [KEY, MEMBERS],
  execute: (context) => removeMembers(context, SET_TYPE),
});

import { ELEMENTS } from '../collection/collection-docs.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { pushElements } from './list-ends.js';

/** RPUSH key element [element ...]: the new length. */
export const rpush = defineStorageCommand({
  id: 651,
  name: 'rpush',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'insert']],
  notifications: { stored: 'rpush' },
  group: 'list',
  since: '1.0.0',
  summary: 'Appends elements to a list, and creates the key if it does not exist.',
  complexity: 'O(log N) for each element, where N is the length of the list.',
  arguments: [KEY, ELEMENTS],
  execute: (context) => pushElements(context, 'right', false),
});

import { ELEMENTS } from '../collection/collection-docs.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { pushElements } from './list-ends.js';

/** RPUSHX key element [element ...]: the new length, or 0. */
export const rpushx = defineStorageCommand({
  id: 653,
  name: 'rpushx',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'insert']],
  notifications: { stored: 'rpush' },
  group: 'list',
  since: '2.2.0',
  summary: 'Appends elements to a list that exists.',
  complexity: 'O(log N) for each element, where N is the length of the list.',
  arguments: [KEY, ELEMENTS],
  execute: (context) => pushElements(context, 'right', true),
});

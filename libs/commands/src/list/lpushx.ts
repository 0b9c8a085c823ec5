import { ELEMENTS } from '../collection/collection-docs.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { pushElements } from './list-ends.js';

/** LPUSHX key element [element ...]: the new length, or 0. */
export const lpushx = defineStorageCommand({
  id: 652,
  name: 'lpushx',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'insert']],
  notifications: { stored: 'lpush' },
  group: 'list',
  since: '2.2.0',
  summary: 'Prepends elements to a list that exists.',
  complexity: 'O(log N) for each element, where N is the length of the list.',
  arguments: [KEY, ELEMENTS],
  execute: (context) => pushElements(context, 'left', true),
});

import { OPTIONAL_COUNT } from '../collection/collection-docs.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { popElements } from './list-ends.js';

/** RPOP key [count]: the element, or with a count an array. Nil if the key does not exist. */
export const rpop = defineStorageCommand({
  id: 655,
  name: 'rpop',
  arity: -2,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'access', 'delete']],
  notifications: { stored: 'rpop' },
  group: 'list',
  since: '1.0.0',
  summary: 'Removes and returns the last elements of a list.',
  complexity: 'O(log N + M) where N is the length of the list and M the number of elements returned.',
  arguments: [KEY, OPTIONAL_COUNT],
  execute,
});

function execute(context: StorageContext): Outcome {
  return popElements(context, rpop, 'right');
}

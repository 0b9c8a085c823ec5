import { TIMEOUT } from '../blocking/blocking-pops.js';
import { TWO_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { blockingMove } from './blocking-ends.js';

/** BRPOPLPUSH source destination timeout: the element, or nil. */
export const brpoplpush = defineStorageCommand({
  id: 673,
  name: 'brpoplpush',
  arity: 4,
  route: 'key',
  flags: ['write', 'denyoom', 'blocking'],
  keys: TWO_KEYS,
  keyAccess: [
    ['RW', 'access', 'delete'],
    ['RW', 'insert'],
  ],
  notifications: { stored: 'lpush' },
  group: 'list',
  since: '2.2.0',
  summary: 'Moves the last element of a list to the start of another, and waits if the source is empty.',
  complexity: 'O(log N) where N is the length of the list.',
  arguments: [{ name: 'source', type: 'key' }, { name: 'destination', type: 'key', keySpec: 1 }, TIMEOUT],
  deprecated: { since: '6.2.0', replacedBy: '`BLMOVE` with `RIGHT` and `LEFT`' },
  ...blockingMove(() => ['right', 'left']),
});

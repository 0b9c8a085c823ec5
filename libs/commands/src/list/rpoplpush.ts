import { TWO_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { moveElement, moveElementAcross } from './list-ends.js';

/** RPOPLPUSH source destination: the element, or nil. */
export const rpoplpush = defineStorageCommand({
  id: 665,
  name: 'rpoplpush',
  arity: 3,
  route: 'key',
  crossPartition: (request) => moveElementAcross(request, 'right', 'left'),
  flags: ['write', 'denyoom'],
  keys: TWO_KEYS,
  keyAccess: [
    ['RW', 'access', 'delete'],
    ['RW', 'insert'],
  ],
  notifications: { stored: 'lpush' },
  group: 'list',
  since: '1.2.0',
  summary: 'Moves the last element of a list to the start of another.',
  complexity: 'O(log N) where N is the length of the list.',
  arguments: [
    { name: 'source', type: 'key' },
    { name: 'destination', type: 'key', keySpec: 1 },
  ],
  deprecated: { since: '6.2.0', replacedBy: '`LMOVE` with `RIGHT` and `LEFT`' },
  execute: (context) => moveElement(context, 'right', 'left'),
});

import { TIMEOUT } from '../blocking/blocking-pops.js';
import { oneOf, word } from '../table/argument-docs.js';
import { TWO_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { blockingMove } from './blocking-ends.js';
import { endArgument } from './list-ends.js';

/** BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout: the element, or nil. */
export const blmove = defineStorageCommand({
  id: 672,
  name: 'blmove',
  arity: 6,
  route: 'key',
  flags: ['write', 'denyoom', 'blocking'],
  keys: TWO_KEYS,
  keyAccess: [
    ['RW', 'access', 'delete'],
    ['RW', 'insert'],
  ],
  notifications: { stored: 'lpush' },
  group: 'list',
  since: '6.2.0',
  summary: 'Moves an element from one end of a list to one end of another, and waits if the source is empty.',
  complexity: 'O(log N) where N is the length of the list.',
  arguments: [
    { name: 'source', type: 'key' },
    { name: 'destination', type: 'key', keySpec: 1 },
    oneOf('wherefrom', [word('LEFT'), word('RIGHT')]),
    oneOf('whereto', [word('LEFT'), word('RIGHT')]),
    TIMEOUT,
  ],

  ...blockingMove((request) => [endArgument(request, 3), endArgument(request, 4)]),
});

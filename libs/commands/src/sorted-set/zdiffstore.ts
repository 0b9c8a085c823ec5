import { DESTINATION, NUMKEYS } from '../collection/collection-docs.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { countedKeys, ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { combiningSortedSets } from './combine-sorted-sets.js';

/** ZDIFFSTORE destination numkeys key [key ...]: the size. */
export const zdiffstore = defineStorageCommand({
  id: 760,
  name: 'zdiffstore',
  arity: -4,
  route: 'key',
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: countedKeys(2, ONE_KEY),
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'zdiffstore' },
  differences: COMBINE_DIFFERENCE,
  group: 'sorted-set',
  since: '6.2.0',
  summary: 'Stores the difference of sorted sets in a key.',
  complexity: 'O(N K log M) for K keys, of which the first has N members and the largest M, plus ordering the result.',
  arguments: [DESTINATION, NUMKEYS, { name: 'key', type: 'key', keySpec: 1, multiple: true }],
  ...combiningSortedSets({ name: 'zdiffstore', combination: 'difference', output: 'store' }),
});

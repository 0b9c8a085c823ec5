import { DESTINATION, NUMKEYS } from '../collection/collection-docs.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { oneOf, word } from '../table/argument-docs.js';
import { countedKeys, ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { combiningSortedSets } from './combine-sorted-sets.js';

/** ZUNIONSTORE destination numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX|COUNT]: the size. */
export const zunionstore = defineStorageCommand({
  id: 756,
  name: 'zunionstore',
  arity: -4,
  route: 'key',
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: countedKeys(2, ONE_KEY),
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'zunionstore' },
  differences: COMBINE_DIFFERENCE,
  group: 'sorted-set',
  since: '2.0.0',
  summary: 'Stores the union of sorted sets in a key.',
  complexity: 'O(N) where N is the total size of the keys, plus ordering the result.',
  arguments: [
    DESTINATION,
    NUMKEYS,
    { name: 'key', type: 'key', keySpec: 1, multiple: true },
    { name: 'weight', type: 'integer', token: 'WEIGHTS', optional: true, multiple: true },
    oneOf('aggregate', [word('SUM'), word('MIN'), word('MAX'), word('COUNT')], { token: 'AGGREGATE', optional: true }),
  ],
  ...combiningSortedSets({ name: 'zunionstore', combination: 'union', output: 'store' }),
});

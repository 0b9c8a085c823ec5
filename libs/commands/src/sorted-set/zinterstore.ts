import { DESTINATION, NUMKEYS } from '../collection/collection-docs.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { oneOf, word } from '../table/argument-docs.js';
import { countedKeys, ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { combiningSortedSets } from './combine-sorted-sets.js';

/** ZINTERSTORE destination numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX|COUNT]: the size. */
export const zinterstore = defineStorageCommand({
  id: 758,
  name: 'zinterstore',
  arity: -4,
  route: 'key',
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: countedKeys(2, ONE_KEY),
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'zinterstore' },
  differences: COMBINE_DIFFERENCE,
  group: 'sorted-set',
  since: '2.0.0',
  summary: 'Stores the intersection of sorted sets in a key.',
  complexity:
    'O(N K log M) for K keys, of which the smallest has N members and the largest M, plus ordering the result.',
  arguments: [
    DESTINATION,
    NUMKEYS,
    { name: 'key', type: 'key', keySpec: 1, multiple: true },
    { name: 'weight', type: 'integer', token: 'WEIGHTS', optional: true, multiple: true },
    oneOf('aggregate', [word('SUM'), word('MIN'), word('MAX'), word('COUNT')], { token: 'AGGREGATE', optional: true }),
  ],
  ...combiningSortedSets({ name: 'zinterstore', combination: 'intersection', output: 'store' }),
});

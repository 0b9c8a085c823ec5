import { NUMKEYS, WITHSCORES } from '../collection/collection-docs.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { KEYS, oneOf, word } from '../table/argument-docs.js';
import { countedKeys } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { combiningSortedSets } from './combine-sorted-sets.js';

/** ZINTER numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX|COUNT] [WITHSCORES]: the members. */
export const zinter = defineStorageCommand({
  id: 757,
  name: 'zinter',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RO', 'access']],
  differences: COMBINE_DIFFERENCE,
  group: 'sorted-set',
  since: '6.2.0',
  summary: 'Returns the intersection of sorted sets.',
  complexity:
    'O(N K log M) for K keys, of which the smallest has N members and the largest M, plus ordering the result.',
  arguments: [
    NUMKEYS,
    KEYS,
    { name: 'weight', type: 'integer', token: 'WEIGHTS', optional: true, multiple: true },
    oneOf('aggregate', [word('SUM'), word('MIN'), word('MAX'), word('COUNT')], { token: 'AGGREGATE', optional: true }),
    WITHSCORES,
  ],
  ...combiningSortedSets({ name: 'zinter', combination: 'intersection', output: 'reply' }),
});

import { NUMKEYS, WITHSCORES } from '../collection/collection-docs.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { KEYS } from '../table/argument-docs.js';
import { countedKeys } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { combiningSortedSets } from './combine-sorted-sets.js';

/** ZDIFF numkeys key [key ...] [WITHSCORES]: the members. */
export const zdiff = defineStorageCommand({
  id: 759,
  name: 'zdiff',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RO', 'access']],
  differences: COMBINE_DIFFERENCE,
  group: 'sorted-set',
  since: '6.2.0',
  summary: 'Returns the difference of sorted sets.',
  complexity: 'O(N K log M) for K keys, of which the first has N members and the largest M, plus ordering the result.',
  arguments: [NUMKEYS, KEYS, WITHSCORES],
  ...combiningSortedSets({ name: 'zdiff', combination: 'difference', output: 'reply' }),
});

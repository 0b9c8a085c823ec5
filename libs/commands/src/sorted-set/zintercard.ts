import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { NUMKEYS } from '../collection/collection-docs.js';
import { KEYS } from '../table/argument-docs.js';
import { countedKeys } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { combiningSortedSets } from './combine-sorted-sets.js';

/** ZINTERCARD numkeys key [key ...] [LIMIT limit]: the size of the intersection, up to the limit. */
export const zintercard = defineStorageCommand({
  id: 761,
  name: 'zintercard',
  arity: -3,
  route: 'key',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1),
  keyAccess: [['RO', 'access']],
  differences: COMBINE_DIFFERENCE,
  group: 'sorted-set',
  since: '7.0.0',
  summary: 'Returns the size of the intersection of sorted sets.',
  complexity: 'O(N K log M) for K keys, of which the smallest has N members and the largest M.',
  arguments: [NUMKEYS, KEYS, { name: 'limit', type: 'integer', token: 'LIMIT', optional: true }],
  ...combiningSortedSets({ name: 'zintercard', combination: 'intersection', output: 'count' }),
});

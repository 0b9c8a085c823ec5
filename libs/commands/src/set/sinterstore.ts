import { DESTINATION } from '../collection/collection-docs.js';
import { combining } from '../collection/combine-across.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { ALL_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { storeCombinedSets } from './combine-sets.js';

/** SINTERSTORE destination key [key ...]: the size of the result. */
export const sinterstore = defineStorageCommand({
  id: 713,
  name: 'sinterstore',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ALL_KEYS,
  keyAccess: [
    ['RW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'sinterstore' },
  differences: COMBINE_DIFFERENCE,
  group: 'set',
  since: '1.0.0',
  summary: 'Stores the intersection of sets in a key.',
  complexity: 'O(N K log M) for K keys, of which the smallest has N members and the largest M.',
  arguments: [DESTINATION, { name: 'key', type: 'key', keySpec: 1, multiple: true }],
  ...combining('intersection', storeCombinedSets),
});

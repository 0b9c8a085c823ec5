import { DESTINATION } from '../collection/collection-docs.js';
import { combining } from '../collection/combine-across.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { ALL_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { storeCombinedSets } from './combine-sets.js';

/** SDIFFSTORE destination key [key ...]: the size of the result. */
export const sdiffstore = defineStorageCommand({
  id: 715,
  name: 'sdiffstore',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ALL_KEYS,
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'sdiffstore' },
  differences: COMBINE_DIFFERENCE,
  group: 'set',
  since: '1.0.0',
  summary: 'Stores the difference of sets in a key.',
  complexity: 'O(N K log M) for K keys, of which the first has N members and the largest M.',
  arguments: [DESTINATION, { name: 'key', type: 'key', keySpec: 1, multiple: true }],
  ...combining('difference', storeCombinedSets),
});

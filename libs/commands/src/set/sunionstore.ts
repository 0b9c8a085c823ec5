import { DESTINATION } from '../collection/collection-docs.js';
import { combining } from '../collection/combine-across.js';
import { COMBINE_DIFFERENCE } from '../collection/combine.js';
import { ALL_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { storeCombinedSets } from './combine-sets.js';

/** SUNIONSTORE destination key [key ...]: the size of the result. */
export const sunionstore = defineStorageCommand({
  id: 711,
  name: 'sunionstore',
  arity: -3,
  route: 'key',
  flags: ['write', 'denyoom'],
  keys: ALL_KEYS,
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'sunionstore' },
  differences: COMBINE_DIFFERENCE,
  group: 'set',
  since: '1.0.0',
  summary: 'Stores the union of sets in a key.',
  complexity: 'O(N) where N is the total size of the keys.',
  arguments: [DESTINATION, { name: 'key', type: 'key', keySpec: 1, multiple: true }],
  ...combining('union', storeCombinedSets),
});

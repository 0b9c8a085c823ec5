import { DESTINATION } from '../collection/collection-docs.js';
import { WORKING_SET_DIFFERENCE } from '../collection/working-set.js';
import { word } from '../table/argument-docs.js';
import { TWO_KEYS } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { SEARCH_ARGUMENTS } from './geo-docs.js';
import { searchPositions } from './search.js';
import { storingPartOf } from '../cross-partition/import-keys.js';

/** GEOSEARCHSTORE destination source <center> <shape> [option ...]: the size of the result. */
export const geosearchstore = defineStorageCommand({
  id: 785,
  name: 'geosearchstore',
  arity: -8,
  route: 'key',
  crossPartition: storingPartOf(2),
  flags: ['write', 'denyoom'],
  keys: TWO_KEYS,
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'geosearchstore' },
  differences: WORKING_SET_DIFFERENCE,
  group: 'geo',
  since: '6.2.0',
  summary: 'Stores the members of a geospatial index within a circle, a box or a polygon in a key.',
  complexity: 'O(log N + M) where N is the size of the index and M the number of members near the area.',
  arguments: [
    DESTINATION,
    { name: 'source', type: 'key', keySpec: 1 },
    ...SEARCH_ARGUMENTS,
    word('STOREDIST', { optional: true }),
  ],
  execute: (context) => searchPositions(context, { kind: 'search', canStore: true }),
});

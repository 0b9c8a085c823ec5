import { WORKING_SET_DIFFERENCE } from '../collection/working-set.js';
import { KEY } from '../table/argument-docs.js';
import { defineStorageCommand } from '../table/define-command.js';
import { POSITION, RADIUS_ARGUMENTS, RADIUS_DESTINATIONS } from './geo-docs.js';
import { radiusKeys } from './search-request.js';
import { searchPositions } from './search.js';
import { storingPartOf } from '../cross-partition/import-keys.js';

/** GEORADIUS key longitude latitude radius unit [option ...]: the members, or the number stored. */
export const georadius = defineStorageCommand({
  id: 786,
  name: 'georadius',
  arity: -6,
  route: 'key',
  crossPartition: storingPartOf(1),
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: radiusKeys(6),
  keyAccess: [
    ['RO', 'access'],
    ['OW', 'update'],
    ['OW', 'update'],
  ],
  notifications: { stored: 'georadiusstore' },
  differences: WORKING_SET_DIFFERENCE,
  group: 'geo',
  since: '3.2.0',
  summary: 'Returns or stores the members of a geospatial index within a radius of a position.',
  complexity: 'O(log N + M) where N is the size of the index and M the number of members near the area.',
  arguments: [KEY, ...POSITION, ...RADIUS_ARGUMENTS, ...RADIUS_DESTINATIONS],
  deprecated: { since: '6.2.0', replacedBy: '`GEOSEARCH` or `GEOSEARCHSTORE`' },
  execute: (context) => searchPositions(context, { kind: 'position', canStore: true }),
});

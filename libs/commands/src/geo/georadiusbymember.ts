import { MEMBER } from '../collection/collection-docs.js';
import { WORKING_SET_DIFFERENCE } from '../collection/working-set.js';
import { KEY } from '../table/argument-docs.js';
import { defineStorageCommand } from '../table/define-command.js';
import { RADIUS_ARGUMENTS, RADIUS_DESTINATIONS } from './geo-docs.js';
import { radiusKeys } from './search-request.js';
import { searchPositions } from './search.js';
import { storingPartOf } from '../cross-partition/import-keys.js';

/** GEORADIUSBYMEMBER key member radius unit [option ...]: the members, or the number stored. */
export const georadiusbymember = defineStorageCommand({
  id: 788,
  name: 'georadiusbymember',
  arity: -5,
  route: 'key',
  crossPartition: storingPartOf(1),
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: radiusKeys(5),
  keyAccess: [
    ['RO', 'access'],
    ['OW', 'update'],
    ['OW', 'update'],
  ],
  notifications: { stored: 'georadiusstore' },
  differences: WORKING_SET_DIFFERENCE,
  group: 'geo',
  since: '3.2.0',
  summary: 'Returns or stores the members of a geospatial index within a radius of a member.',
  complexity: 'O(log N + M) where N is the size of the index and M the number of members near the area.',
  arguments: [KEY, MEMBER, ...RADIUS_ARGUMENTS, ...RADIUS_DESTINATIONS],
  deprecated: { since: '6.2.0', replacedBy: '`GEOSEARCH` or `GEOSEARCHSTORE`' },
  execute: (context) => searchPositions(context, { kind: 'member', canStore: true }),
});

import { WORKING_SET_DIFFERENCE } from '../collection/working-set.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { POSITION, RADIUS_ARGUMENTS } from './geo-docs.js';
import { searchPositions } from './search.js';

/** GEORADIUS_RO key longitude latitude radius unit [option ...]: the members. */
export const georadiusRo = defineStorageCommand({
  id: 787,
  name: 'georadius_ro',
  arity: -6,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  differences: WORKING_SET_DIFFERENCE,
  group: 'geo',
  since: '3.2.10',
  summary: 'Returns the members of a geospatial index within a radius of a position.',
  complexity: 'O(log N + M) where N is the size of the index and M the number of members near the area.',
  arguments: [KEY, ...POSITION, ...RADIUS_ARGUMENTS],
  deprecated: { since: '6.2.0', replacedBy: '`GEOSEARCH`' },
  execute: (context) => searchPositions(context, { kind: 'position', canStore: false }),
});

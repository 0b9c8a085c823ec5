import { WORKING_SET_DIFFERENCE } from '../collection/working-set.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { SEARCH_ARGUMENTS, SEARCH_EXTRAS } from './geo-docs.js';
import { searchPositions } from './search.js';

/** GEOSEARCH key <center> <shape> [option ...]: the members, each with what the options ask for. */
export const geosearch = defineStorageCommand({
  id: 784,
  name: 'geosearch',
  arity: -7,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  differences: WORKING_SET_DIFFERENCE,
  group: 'geo',
  since: '6.2.0',
  summary:
    'Returns the members of a geospatial index within a circle, a box or a polygon. Only a polygon has no FROM option; its distances are in meters from its center.',
  complexity: 'O(log N + M) where N is the size of the index and M the number of members near the area.',
  arguments: [KEY, ...SEARCH_ARGUMENTS, ...SEARCH_EXTRAS],
  execute: (context) => searchPositions(context, { kind: 'search', canStore: false }),
});

import { keyAndDestination } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { SORT_ARGUMENTS, SORT_DIFFERENCES, sortElements } from './sort-elements.js';
import { SORT_USES, sortReadsOtherKeys } from './sort-request.js';
import { sortAcross } from './sort-across.js';

/** SORT_RO key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC|DESC] [ALPHA]. */
export const sortRo = defineStorageCommand({
  id: 791,
  name: 'sort_ro',
  arity: -2,
  route: 'key',
  crossPartition: (request) => sortAcross(request, false),
  flags: ['readonly', 'movablekeys'],
  keys: keyAndDestination({ keywords: [], indexIn: () => 0 }),
  keyAccess: [
    ['RO', 'access'],
    ['RO', 'access'],
  ],
  uses: SORT_USES,
  readsOtherKeys: sortReadsOtherKeys,
  differences: SORT_DIFFERENCES,
  group: 'generic',
  since: '7.0.0',
  summary: 'Returns the sorted elements of a list, set or sorted set.',
  complexity: 'O(N log N) where N is the number of elements.',
  arguments: SORT_ARGUMENTS,
  categories: ['set', 'sortedset', 'list', 'dangerous'],
  execute: (context) => sortElements(context, false),
});

import { DESTINATION } from '../collection/collection-docs.js';
import { keyAndDestination } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { SORT_ARGUMENTS, SORT_DIFFERENCES, sortElements } from './sort-elements.js';
import { SORT_USES, sortDestination, sortReadsOtherKeys } from './sort-request.js';
import { sortAcross } from './sort-across.js';

/** SORT key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC|DESC] [ALPHA] [STORE destination]. */
export const sort = defineStorageCommand({
  id: 790,
  name: 'sort',
  arity: -2,
  route: 'key',
  crossPartition: (request) => sortAcross(request, true),
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: keyAndDestination({ keywords: [], indexIn: sortDestination }),
  keyAccess: [
    ['RO', 'access'],
    ['RO', 'access'],
    ['OW', 'update'],
  ],
  notifications: { stored: 'sortstore' },
  uses: SORT_USES,
  readsOtherKeys: sortReadsOtherKeys,
  differences: SORT_DIFFERENCES,
  group: 'generic',
  since: '1.0.0',
  summary: 'Sorts the elements of a list, set or sorted set, and returns or stores them.',
  complexity: 'O(N log N) where N is the number of elements.',
  arguments: [...SORT_ARGUMENTS, { ...DESTINATION, token: 'STORE', keySpec: 2, optional: true }],
  categories: ['set', 'sortedset', 'list', 'dangerous'],
  execute: (context) => sortElements(context, true),
});

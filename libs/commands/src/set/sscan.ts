import { COUNT_OPTION, MATCH_OPTION } from '../collection/collection-docs.js';
import { scanCollection } from '../collection/scan-collection.js';
import { SET_TYPE } from '../context/collections.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';

/** SSCAN key cursor [MATCH pattern] [COUNT count]: the next cursor and some members. */
export const sscan = defineStorageCommand({
  id: 709,
  name: 'sscan',
  arity: -3,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'set',
  since: '2.8.0',
  summary: 'Iterates over the members of a set.',
  complexity: 'O(log N) for each call, where N is the size of the set.',
  arguments: [KEY, { name: 'cursor', type: 'integer' }, MATCH_OPTION, COUNT_OPTION],
  tips: ['nondeterministic_output'],
  execute: (context) => scanCollection(context, SET_TYPE),
});

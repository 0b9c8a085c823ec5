import { COUNT_OPTION, MATCH_OPTION } from '../collection/collection-docs.js';
import { scanCollection } from '../collection/scan-collection.js';
import { HASH_TYPE } from '../context/collections.js';
import { KEY, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';

/** HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES]: the next cursor (0 at the end) and some fields. */
export const hscan = defineStorageCommand({
  id: 614,
  name: 'hscan',
  arity: -3,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'hash',
  since: '2.8.0',
  summary: 'Iterates over the fields and values of a hash, some at a time.',
  complexity: 'O(log N) for each call, where N is the size of the hash, and O(1) for each field.',
  arguments: [
    KEY,
    { name: 'cursor', type: 'integer' },
    MATCH_OPTION,
    COUNT_OPTION,
    word('NOVALUES', { optional: true, since: '7.4.0' }),
  ],
  tips: ['nondeterministic_output'],
  execute: (context) => scanCollection(context, HASH_TYPE),
});

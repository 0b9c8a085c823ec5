import { LIMIT_OPTION, WITHSCORES } from '../collection/collection-docs.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY, oneOf, word } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { type RangeForm, readRange } from './read-range.js';

/** ZRANGE key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]: the members. */
export const zrange = defineStorageCommand({
  id: 740,
  name: 'zrange',
  arity: -4,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'sorted-set',
  since: '1.2.0',
  summary: 'Returns a range of a sorted set, by rank, by score or lexicographically.',
  complexity: 'O(log N + M) where N is the size of the sorted set and M the number of members returned.',
  arguments: [
    KEY,
    { name: 'start', type: 'string' },
    { name: 'stop', type: 'string' },
    oneOf('sortby', [word('BYSCORE'), word('BYLEX')], { optional: true }),
    word('REV', { optional: true }),
    LIMIT_OPTION,
    WITHSCORES,
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  return readRange(context, FORM);
}

const FORM: RangeForm = {};

import { LIMIT_OPTION, WITHSCORES } from '../collection/collection-docs.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { type RangeForm, readRange } from './read-range.js';

/** ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count]: the members. */
export const zrangebyscore = defineStorageCommand({
  id: 743,
  name: 'zrangebyscore',
  arity: -4,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'sorted-set',
  since: '1.0.5',
  summary: 'Returns the members of a sorted set in a range of scores.',
  complexity: 'O(log N + M) where N is the size of the sorted set and M the number of members returned.',
  arguments: [KEY, { name: 'min', type: 'double' }, { name: 'max', type: 'double' }, WITHSCORES, LIMIT_OPTION],
  deprecated: { since: '6.2.0', replacedBy: '`ZRANGE` with `BYSCORE`' },
  execute,
});

function execute(context: StorageContext): Outcome {
  return readRange(context, FORM);
}

const FORM: RangeForm = { kind: 'score', isReversed: false };

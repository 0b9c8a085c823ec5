import { WITHSCORES } from '../collection/collection-docs.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { type RangeForm, readRange } from './read-range.js';

/** ZREVRANGE key start stop [WITHSCORES]: the members. */
export const zrevrange = defineStorageCommand({
  id: 742,
  name: 'zrevrange',
  arity: -4,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'sorted-set',
  since: '1.2.0',
  summary: 'Returns a range of a sorted set by rank, from the highest score down.',
  complexity: 'O(log N + M) where N is the size of the sorted set and M the number of members returned.',
  arguments: [KEY, { name: 'start', type: 'integer' }, { name: 'stop', type: 'integer' }, WITHSCORES],
  deprecated: { since: '6.2.0', replacedBy: '`ZRANGE` with `REV`' },
  execute,
});

function execute(context: StorageContext): Outcome {
  return readRange(context, FORM);
}

const FORM: RangeForm = { kind: 'rank', isReversed: true };

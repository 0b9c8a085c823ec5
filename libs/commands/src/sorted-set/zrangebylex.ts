import { LIMIT_OPTION } from '../collection/collection-docs.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { type RangeForm, readRange } from './read-range.js';

/** ZRANGEBYLEX key min max [LIMIT offset count]: the members. */
export const zrangebylex = defineStorageCommand({
  id: 745,
  name: 'zrangebylex',
  arity: -4,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'sorted-set',
  since: '2.8.9',
  summary: 'Returns the members of a sorted set in a lexicographic range.',
  complexity: 'O(log N + M) where N is the size of the sorted set and M the number of members returned.',
  arguments: [KEY, { name: 'min', type: 'string' }, { name: 'max', type: 'string' }, LIMIT_OPTION],
  deprecated: { since: '6.2.0', replacedBy: '`ZRANGE` with `BYLEX`' },
  execute,
});

function execute(context: StorageContext): Outcome {
  return readRange(context, FORM);
}

const FORM: RangeForm = { kind: 'lex', isReversed: false };

import { LIMIT_OPTION } from '../collection/collection-docs.js';
import type { StorageContext } from '../context/storage-context.js';
import { oneOf, word } from '../table/argument-docs.js';
import { TWO_KEYS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { type RangeForm, readRange } from './read-range.js';
import { storingPartOf } from '../cross-partition/import-keys.js';

/** ZRANGESTORE destination source min max [BYSCORE|BYLEX] [REV] [LIMIT offset count]: the size of the result. */
export const zrangestore = defineStorageCommand({
  id: 741,
  name: 'zrangestore',
  arity: -5,
  route: 'key',
  crossPartition: storingPartOf(2),
  flags: ['write', 'denyoom'],
  keys: TWO_KEYS,
  keyAccess: [
    ['OW', 'update'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'zrangestore' },
  group: 'sorted-set',
  since: '6.2.0',
  summary: 'Stores a range of a sorted set in a key.',
  complexity: 'O(log N + M) where N is the size of the sorted set and M the number of members returned.',
  arguments: [
    { name: 'dst', type: 'key' },
    { name: 'src', type: 'key', keySpec: 1 },
    { name: 'min', type: 'string' },
    { name: 'max', type: 'string' },
    oneOf('sortby', [word('BYSCORE'), word('BYLEX')], { optional: true }),
    word('REV', { optional: true }),
    LIMIT_OPTION,
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  return readRange(context, FORM);
}

const FORM: RangeForm = { isStore: true };

import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { EXPIRE_FIELDS_CONDITION, expireFields, EXPIRY_DIFFERENCES } from './expire-fields.js';
import { FIELDS_BLOCK } from './fields.js';

/** HPEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hpexpireat = defineStorageCommand({
  id: 622,
  name: 'hpexpireat',
  arity: -6,
  route: 'key',
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  group: 'hash',
  since: '7.4.0',
  summary: 'Sets when fields of a hash expire, in Unix milliseconds.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, { name: 'unix-time-milliseconds', type: 'unix-time' }, EXPIRE_FIELDS_CONDITION, FIELDS_BLOCK],
  notifications: { stored: 'hexpire' },
  differences: EXPIRY_DIFFERENCES,
  execute: (context) => expireFields(context, { unitMs: 1, isRelative: false }),
});

import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELDS_BLOCK } from './fields.js';
import { replyExpiries } from './read-expiries.js';

/** HPEXPIRETIME key FIELDS numfields field [field ...] */
export const hpexpiretime = defineStorageCommand({
  id: 623,
  name: 'hpexpiretime',
  arity: -5,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'hash',
  since: '7.4.0',
  summary: 'Returns when fields of a hash expire, in Unix milliseconds.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, FIELDS_BLOCK],
  execute: (context) => replyExpiries(context, { unitMs: 1, isRelative: false }),
});

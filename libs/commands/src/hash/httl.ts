import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELDS_BLOCK } from './fields.js';
import { replyExpiries } from './read-expiries.js';

/** HTTL key FIELDS numfields field [field ...] */
export const httl = defineStorageCommand({
  id: 617,
  name: 'httl',
  arity: -5,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  group: 'hash',
  since: '7.4.0',
  summary: 'Returns the time to live of fields of a hash, in seconds.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, FIELDS_BLOCK],
  tips: ['nondeterministic_output'],
  execute: (context) => replyExpiries(context, { unitMs: 1000, isRelative: true }),
});

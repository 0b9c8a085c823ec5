import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStorageCommand } from '../table/define-command.js';
import { replyAll } from './reply-all.js';

/** HGETALL key: all fields and values. */
export const hgetall = defineStorageCommand({
  id: 609,
  name: 'hgetall',
  arity: 2,
  route: 'key',
  flags: ['readonly'],
  keys: ONE_KEY,
  keyAccess: [['RO', 'access']],
  dependsOnlyOnValue: true,
  group: 'hash',
  since: '2.0.0',
  summary: 'Returns all fields and values of a hash.',
  complexity: 'O(N) where N is the size of the hash.',
  arguments: [KEY],
  tips: ['nondeterministic_output_order'],
  differences:
    'Fields keep the order of insertion up to 128 fields and 4 KiB, whatever `hash-max-listpack-entries` says.',
  execute: (context) => replyAll(context, 'both'),
});

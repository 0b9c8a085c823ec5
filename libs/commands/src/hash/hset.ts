import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELD_VALUES } from './fields.js';
import { setFields } from './set-fields.js';

/** HSET key field value [field value ...]: the number of new fields. */
export const hset = defineStorageCommand({
  id: 600,
  name: 'hset',
  arity: -4,
  route: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  group: 'hash',
  since: '2.0.0',
  summary: 'Sets fields of a hash, and creates the key if it does not exist.',
  complexity: 'O(log N) for each field, where N is the size of the hash.',
  arguments: [KEY, FIELD_VALUES],
  notifications: { stored: 'hset' },
  execute,
});

function execute(context: StorageContext): Outcome {
  const mutation = setFields(context, hset);
  if (mutation !== undefined) context.reply.integer(mutation.added);
  return 'done';
}

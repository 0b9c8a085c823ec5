import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { FIELD_VALUES } from './fields.js';
import { setFields } from './set-fields.js';

/** HMSET key field value [field value ...]: like HSET, but replies OK. */
export const hmset = defineStorageCommand({
  id: 603,
  name: 'hmset',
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
  deprecated: { since: '4.0.0', replacedBy: '`HSET`' },
  execute,
});

function execute(context: StorageContext): Outcome {
  if (setFields(context, hmset) !== undefined) context.reply.ok();
  return 'done';
}

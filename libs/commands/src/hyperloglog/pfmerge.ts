import type { StorageContext } from '../context/storage-context.js';
import { ALL_KEYS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { KEYS } from '../table/argument-docs.js';
import { defineStorageCommand } from '../table/define-command.js';
import { emptyUnion } from './union.js';
import { storingIn } from '../cross-partition/import-keys.js';

/** PFMERGE destkey [sourcekey ...] */
export const pfmerge = defineStorageCommand({
  id: 862,
  name: 'pfmerge',
  arity: -2,
  route: 'key',
  crossPartition: storingIn(1),
  flags: ['write', 'denyoom'],
  keys: ALL_KEYS,
  keyAccess: [
    ['RW', 'access', 'insert'],
    ['RO', 'access'],
  ],
  notifications: { stored: 'pfadd' },
  group: 'hyperloglog',
  since: '2.8.9',
  summary: 'Merges HyperLogLogs into the destination.',
  differences: 'The values may have at most 128 MiB in total.',
  complexity: 'O(N) where N is the number of keys.',
  arguments: [
    { name: 'destkey', type: 'key' },
    { ...KEYS, name: 'sourcekey', keySpec: 1 },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const union = emptyUnion();
  if (union.addKeys(context) && union.store(context)) context.reply.ok();
  return 'done';
}

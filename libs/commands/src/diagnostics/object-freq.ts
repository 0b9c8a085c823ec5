import { ABSENT, type StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** OBJECT FREQ key: the estimate of the w-tinylfu policy. It does not count as a use. */
export const objectFreq = defineStorageCommand({
  id: 441,
  name: 'object|freq',
  arity: 3,
  route: 'key',
  flags: ['readonly'],
  keys: keyRange(2, 2, 1),
  keyAccess: [['RO']],
  group: 'generic',
  since: '4.0.0',
  summary: 'Returns how often a key was used recently, if the policy of its store counts that.',
  complexity: 'O(1)',
  arguments: [KEY],
  tips: ['nondeterministic_output'],
  needsPrimary: true,
  execute,
});

const NOT_TRACKED =
  'ERR An LFU maxmemory policy is not selected, access frequency not tracked. Use the policy w-tinylfu, or HOTKEYS.';

function execute({ keyspace, reply }: StorageContext): Outcome {
  const ref = keyspace.peek(2);
  const usage = ref === ABSENT ? undefined : keyspace.usage(2, ref);
  if (usage === undefined) reply.nullBulk();
  else if (usage.frequency === undefined) reply.error(NOT_TRACKED);
  else reply.integer(usage.frequency);
  return 'done';
}

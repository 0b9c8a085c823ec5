import { writeData } from '../context/reply-data.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';

/** HC.POSITION key: in a transaction with a read of the key, it shows which changes of the feed that read includes. */
export const hcPosition = defineStorageCommand({
  id: 1111,
  name: 'hc.position',
  arity: 2,
  route: 'key',
  flags: ['readonly', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RO']],
  ignoresValue: true,
  group: 'hypercache',
  since: 'hypercache',
  summary:
    "Returns a key's partition, and an epoch and a sequence that only its later changes in a change feed exceed.",
  complexity: 'O(1)',
  arguments: [KEY],
  tips: ['nondeterministic_output'],
  execute,
});

function execute({ keyspace, reply }: StorageContext): Outcome {
  writeData(reply, keyspace.logPositionOf(1));
  return 'done';
}

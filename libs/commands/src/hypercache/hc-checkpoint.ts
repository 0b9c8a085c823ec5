import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';

/** HC.CHECKPOINT: BGSAVE's part at the storage nodes: how many begin a checkpoint, those left out that write one already. */
export const hcCheckpoint = defineStorageCommand({
  id: 928,
  name: 'hc.checkpoint',
  arity: 1,
  route: 'all',
  merge: 'sum',
  flags: ['admin', 'noscript'],
  group: 'store',
  since: 'hypercache',
  summary: 'Has storage nodes write a checkpoint, and returns how many begin one.',
  complexity: 'O(1)',
  execute,
});

const LACKS_ENTRIES =
  'ERR a checkpoint would lose entries that found no room in memory: raise memory.node_limit, and restart the storage node';

function execute(context: StorageContext): Outcome {
  const answer = context.checkpoints.request();
  if (answer === 'off') return failWith(context, 'ERR nothing is kept on disk: persistence.enabled is false');
  if (answer === 'refused') return fail(context, 'LOG_REFUSES');
  if (answer === 'lacks entries') return failWith(context, LACKS_ENTRIES);
  context.reply.integer(answer === 'begun' ? 1 : 0);
  return 'done';
}

import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { argumentText } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { CHECKPOINT_ERRORS } from './checkpoint-errors.js';

/** HC.SAVE token: the storage nodes' part of SAVE. The gateway repeats it with the same token until it returns 1. */
export const hcSave = defineStorageCommand({
  id: 932,
  name: 'hc.save',
  arity: 2,
  route: 'all',
  merge: 'min',
  flags: ['admin', 'noscript'],
  ignoresEntries: true,
  group: 'store',
  since: 'hypercache',
  summary: 'Starts one checkpoint per token on the storage nodes. Returns 1 once all of them are durable, else 0.',
  complexity: 'O(1)',
  arguments: [{ name: 'token', type: 'string' }],
  execute,
});

const MAX_TOKEN_BYTES = 64;

function execute(context: StorageContext): Outcome {
  const { request, checkpoints, reply } = context;
  if (request.lengths[1] > MAX_TOKEN_BYTES) return failWith(context, `ERR token exceeds ${MAX_TOKEN_BYTES} bytes`);
  const progress = checkpoints.save(argumentText(request, 1));
  if (progress !== 'pending' && progress !== 'saved') return failWith(context, CHECKPOINT_ERRORS[progress]);
  reply.integer(progress === 'saved' ? 1 : 0);
  return 'done';
}

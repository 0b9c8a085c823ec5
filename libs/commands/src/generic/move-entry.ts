import type { StorageContext } from '../context/storage-context.js';
import {
  isErrorReply,
  isZeroReply,
  type SpanningRequest,
  type Steps,
} from '../cross-partition/cross-partition-form.js';
import { beginFollowUps } from '../cross-partition/follow-ups.js';
import { runWithImports } from '../cross-partition/import-keys.js';
import { followUpsOfRename } from '../series/follow-rename.js';
import type { Outcome } from '../table/command.js';

/** The code shared by RENAME, RENAMENX and COPY. */

/**
 * Moves the entry of key 1, which must exist, to key 2 with its expiry. Replies with `success`, or with an error, and
 * both keys are then unchanged. A copy may evict the original to free memory.
 */
export function moveEntry(context: StorageContext, success: Uint8Array): Outcome {
  const { keyspace, reply } = context;
  const ref = keyspace.lookupForWrite(1);
  const followUps = followUpsOfRename(context, ref);
  if (typeof followUps === 'string') {
    reply.error(followUps);
    return 'done';
  }
  if (followUps.length > 0 && !context.isInTransaction) return 'needs-transaction';
  if (!keyspace.move(1, ref, 2, context.database)) return 'done';
  beginFollowUps(reply, followUps);
  reply.raw(success);
  return 'done';
}

/** The command runs on both partitions, and each keeps the change to its own key and sends that key's notification. */
export function* renameAcross(request: SpanningRequest): Steps {
  const reply = yield* runWithImports(request, 2);
  if (isErrorReply(reply) || isZeroReply(reply)) return reply;
  const [removed] = yield [request.step(1, request.words, { imports: [] })];
  // The source's partition may have no memory for the temporary copy.
  if (isErrorReply(removed)) yield [request.silentStep(1, ['del', request.words[1]])];
  return reply;
}

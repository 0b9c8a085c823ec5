import type { ReplyWriter } from '#libs/protocol/resp';
import type { GroupOutcome } from './group-request.js';
import { replyNoChanges } from './reply-changes.js';

/** Replies with the error for a failed consumer group request. */
export function replyGroupFailure(reply: ReplyWriter, outcome: Extract<GroupOutcome, { ok: false }>): void {
  switch (outcome.reason) {
    case 'no group':
      return reply.error('NOGROUP No such key or consumer group');
    case 'exists':
      return reply.error('BUSYGROUP Consumer Group name already exists');
    case 'full':
      return reply.error('BUSY the group has as many unacknowledged changes as it may have: use XACK');
    default:
      return replyNoChanges(reply, outcome);
  }
}

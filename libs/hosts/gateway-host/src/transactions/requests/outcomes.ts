/** Classifies the replies to transaction requests. */
import { classifyError, errorCodeOf, type ErrorCode, latin1Text } from '#libs/foundation/kernel';
import type { TransactionReply } from '#libs/protocol/wire';
import type { TransactionOutcome } from '../../context/transaction-statistics.js';

/** Enough of an error line to identify its code. */
const MAX_ERROR_BYTES = 256;

export function errorCodeOfReply({ status, replies }: TransactionReply): ErrorCode | undefined {
  if (status !== 'error') return undefined;
  return errorCodeOf(latin1Text(replies, 1, Math.min(replies.length - 3, MAX_ERROR_BYTES)));
}

/** Classifies the reply to `execute` or `commit`, or that of a whole transaction. */
export function outcomeOf(reply: TransactionReply): TransactionOutcome {
  if (reply.status === 'done') return 'committed';
  if (reply.status === 'watch-failed') return 'watch_failed';
  return classifyError(errorCodeOfReply(reply)).outcome === 'unknown' ? 'unknown' : 'aborted';
}

/** Whether a failure may go away by itself, so that another attempt is worthwhile. */
export function isTransient(reply: TransactionReply): boolean {
  if (reply.status === 'conflict' || reply.status === 'lost') return true;
  return classifyError(errorCodeOfReply(reply)).isTransient;
}

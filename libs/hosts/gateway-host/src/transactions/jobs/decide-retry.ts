/** Decides whether a job runs again after the reply to its `execute`, and where. */
import { errorText } from '#libs/foundation/kernel';
import type { TransactionReply } from '#libs/protocol/wire';
import { UNKNOWN_OUTCOME } from '../../in-flight/reply-tickets.js';
import type { Job } from './job.js';
import { errorCodeOfReply, isTransient, outcomeOf } from '../requests/outcomes.js';
import { plainItemOf } from './submission.js';
import { errorReply } from '../requests/transaction-sender.js';

/** A script that its node has refused for this long fails. */
const MAX_PAUSED_MS = 60_000;

export type Retry =
  /** The job may have run, and ends. */
  | { readonly kind: 'none'; readonly reply: TransactionReply }
  /** The job has changed nothing, and cannot run again. */
  | { readonly kind: 'refused'; readonly reply: TransactionReply }
  | { readonly kind: 'with-sources' }
  /** The node has paused the store's transactions, and could not defer the job. */
  | { readonly kind: 'after-pause' }
  | { readonly kind: 'at-first-key'; readonly partition: number }
  | { readonly kind: 'across' }
  /** As `across`, after a failure in an undeclared partition. No node has fenced the flow, so a later script can have run. */
  | { readonly kind: 'fall-back'; readonly hasOutgrownNode: boolean };

/** The job's route must already know of a `spans`. */
export function decideRetry(job: Job, reply: TransactionReply, nowMs: number): Retry {
  if (errorCodeOfReply(reply) === 'STORE_BUSY' && nowMs - job.submission.origin.startedMs < MAX_PAUSED_MS)
    return { kind: 'after-pause' };
  if (reply.status === 'spans') return afterSpans(job, reply.firstPartition);
  if (reply.status === 'unknown-script') {
    if (!job.hasItems) return refused('TRY_AGAIN');
    return job.withSources === undefined ? { kind: 'with-sources' } : refused('INTERNAL');
  }
  if (job.target === 'guessed' && mayRunElsewhere(job, reply)) return { kind: 'fall-back', hasOutgrownNode: false };
  if (outgrowsNode(job, reply)) return { kind: 'fall-back', hasOutgrownNode: true };
  const hasFailed = !job.isRead && reply.status === 'error' && outcomeOf(reply) === 'aborted';
  return { kind: 'none', reply: hasFailed && job.ticket?.isRepeated === true ? errorReply(UNKNOWN_OUTCOME) : reply };
}

/** Whether a plain command has failed only for a limit of transactions. A full store refuses no read and no deletion. */
export function mustSplit({ submission }: Job, reply: TransactionReply): boolean {
  const code = plainItemOf(submission) && errorCodeOfReply(reply);
  if (code === 'OUT_OF_MEMORY') return !submission.origin.command.flags.includes('denyoom');
  // Only a transaction needs the value that a write replaces.
  if (code === 'VALUE_UNREADABLE') return submission.origin.command.flags.includes('write');
  return code === 'TRANSACTION_TOO_LARGE' || code === 'TRANSACTION_TOO_SLOW';
}

/** The transaction runs in the partition of its first key, at most once, or else across partitions. */
function afterSpans(job: Job, partition: number | undefined): Retry {
  const { route, target, session } = job;
  const isFollowed = job.followers === 'scripts' && session.totalCommands > job.commandNumber;
  if (!job.hasItems || (target === 'declared' && isFollowed && job.mayBeOvertaken)) return refused('TRY_AGAIN');
  const mayFit = route === undefined ? !job.submission.footprint.hasKeys : !route.isAcross;
  return partition !== undefined && target !== 'first-key' && mayFit
    ? { kind: 'at-first-key', partition }
    : { kind: 'across' };
}

function refused(code: 'TRY_AGAIN' | 'INTERNAL'): Retry {
  return { kind: 'refused', reply: errorReply(errorText(code)) };
}

/** Whether the failure is that of the partition, and the job has definitely changed nothing. */
function mayRunElsewhere(job: Job, reply: TransactionReply): boolean {
  return reply.status === 'error' && isTransient(reply) && hasChangedNothing(job, reply);
}

/** Whether a script that only its route has kept off the gateway needs the longer time that it would have had there. */
function outgrowsNode(job: Job, reply: TransactionReply): boolean {
  const { spans, partition } = job.submission.footprint;
  if (job.target === 'declared' || (!spans && job.partition === partition)) return false;
  return errorCodeOfReply(reply) === 'TRANSACTION_TOO_SLOW' && hasChangedNothing(job, reply);
}

function hasChangedNothing({ isRead, ticket }: Job, reply: TransactionReply): boolean {
  return isRead || (outcomeOf(reply) === 'aborted' && ticket?.isRepeated !== true);
}

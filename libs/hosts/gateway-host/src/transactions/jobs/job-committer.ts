/** Runs jobs in one two-phase commit, and ends each with its own replies. */
import type { StorageCommand } from '#libs/commands';
import { replyLength } from '#libs/protocol/resp';
import { type CommandItem, OPERATION_FLAGS, type TransactionItem, type TransactionReply } from '#libs/protocol/wire';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { ReplySink } from '../../sessions/reply-sink.js';
import { mustSplit } from './decide-retry.js';
import type { Job } from './job.js';
import type { JobEnding } from './job-ending.js';
import type { JobParts } from './job-parts.js';
import { levelFlagsOf, plainItemOf } from './submission.js';

export class JobCommitter {
  constructor(
    private readonly parts: JobParts,
    private readonly ending: JobEnding,
  ) {}

  /**
   * Ends the jobs and reports true. If there are several and nothing has changed, it ends none and reports false. Calls `onStuck`
   * if the commit waits for a lock or a node for long.
   */
  commit(jobs: readonly Job[], onEnd?: (hasEnded: boolean) => void, onStuck = jobs[0].place?.onStuck): void {
    const { crossPartition, near, router } = this.parts;
    const [{ submission, tracker, author, route }] = jobs;
    const { kind, origin, footprint, abortsOnError, messages } = submission;
    const { storeId } = footprint;
    const members =
      jobs.length > 1 ? jobs.map((job) => ({ kind: job.submission.kind, author: job.author })) : undefined;
    const items = members === undefined ? submission.items : jobs.flatMap(numberedItems);
    const trace = jobs.find((job) => job.submission.origin.trace !== undefined)?.submission.origin.trace;
    // A query by labels waits for no locks, so samples must be applied before they are acknowledged.
    const awaitsParticipants =
      router.reads.isActive || near.covers(storeId) || tracker !== undefined || footprint.followsUp;
    const onlyReads = jobs.every((job) => job.isRead && plainItemOf(job.submission) !== undefined);
    const hasSeveralClients = jobs.some(({ session }) => session !== origin.session);
    for (const job of jobs) job.stage = 'committing';
    crossPartition.run(
      {
        storeId,
        levelFlags: levelFlagsOf(origin),
        trace,
        tracker,
        author,
        kind,
        items,
        messages,
        members,
        awaitsParticipants,
        abortsOnError,
        hasSeveralClients,
        onlyReads,
        isBlind: jobs.every((job) => job.submission.origin.command.name === 'mset'),
        onStuck,
      },
      (reply) => {
        if (members !== undefined && reply.status !== 'done' && reply.written.length === 0) return onEnd?.(false);
        if (mustSplit(jobs[0], reply)) {
          onStuck?.();
          return this.split(jobs[0], onEnd);
        }
        noteWrites(jobs, reply.written);
        near.noteAny(storeId, reply.written);
        if (reply.status === 'done') route?.noteRun(footprint, reply.onlyPartition);
        for (const job of jobs) job.target = 'across';
        repliesOf(jobs, reply).forEach((own, nth) => this.ending.finish(jobs[nth], own));
        onEnd?.(true);
      },
    );
  }

  /** Runs a plain command that is too large for a transaction as it would run at ONE. Its operations count as its call. */
  private split(job: Job, onEnd: ((hasEnded: boolean) => void) | undefined): void {
    const { session, submission } = job;
    const onReply: ReplySink['onReply'] = (_position, buffer, offset, length) => {
      job.stage = 'ended';
      submission.onEnd('committed', buffer, offset, length);
      job.place?.onEnd();
      onEnd?.(true);
    };
    const { router, splitter, statistics } = this.parts;
    const command = submission.origin.command as StorageCommand;
    const item = plainItemOf(submission) as CommandItem;
    const flags = levelFlagsOf(submission.origin) | (item.isResp3 ? OPERATION_FLAGS.resp3 : 0);
    const flow = session.flow.isDeferring ? undefined : session.flow;
    statistics.transactions.fallbacks.split++;
    router.prepare(command.id, flags, submission.footprint.storeId, item.database, flow);
    router.setCaller(submission.origin.trace, job.tracker, job.author);
    splitter.sendKept({ session, command, sink: { onReply }, position: 0 }, item.command);
  }
}

/** The commit does not tell whose changes a partition has, so each client that may have written waits for all in WAIT. */
function noteWrites(jobs: readonly Job[], written: readonly number[]): void {
  let noted: GatewaySession | undefined;
  for (const { session, isRead } of jobs) {
    if (session === noted || (isRead && jobs.length > 1)) continue;
    for (let i = 0; i < written.length; i++) session.noteWrite(written[i]);
    noted = session;
  }
}

/** Numbers the items of a job that shares a commit. */
function numberedItems({ submission }: Job, nth: number): TransactionItem[] {
  return submission.items.map((item) => ({ ...item, change: nth + 1 }));
}

/** Divides the replies of a shared commit. An error applies to every job. */
function repliesOf(jobs: readonly Job[], reply: TransactionReply): TransactionReply[] {
  if (jobs.length === 1 || reply.status !== 'done') return jobs.map(() => reply);
  const { replies } = reply;
  let end = 0;
  return jobs.map(({ submission }) => {
    const start = end;
    for (let left = submission.items.length; left > 0; left--) end += replyLength(replies, end, replies.length);
    return { ...reply, replies: replies.subarray(start, end) };
  });
}

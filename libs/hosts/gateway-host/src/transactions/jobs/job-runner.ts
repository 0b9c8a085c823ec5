/** Runs a job that shares no commit: as one `execute`, in its client's flow if that is possible, or across partitions. */
import { hcTx } from '#libs/commands';
import { assertNever, BOUNDS, NO_BYTES } from '#libs/foundation/kernel';
import { withSources } from '#libs/hosts/script-host';
import {
  ExecuteWriter,
  isDoneWithRepliesOnly,
  TRANSACTION_REPLY_HEADER_BYTES,
  type TransactionReply,
} from '#libs/protocol/wire';
import { UNKNOWN_OUTCOME } from '../../in-flight/reply-tickets.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { decodeTransactionReply, errorReply } from '../requests/transaction-sender.js';
import { decideRetry } from './decide-retry.js';
import type { Job } from './job.js';
import { JobCommitter } from './job-committer.js';
import { JobEnding } from './job-ending.js';
import type { JobParts } from './job-parts.js';
import { levelFlagsOf } from './submission.js';

const WRITER_BYTES = 4_096;
const PAUSED_RETRY_MS = 50;
const NOTHING_DONE: TransactionReply = { status: 'done', hasChanges: false, replies: NO_BYTES, afterCommit: NO_BYTES };

export class JobRunner {
  readonly committer: JobCommitter;
  private readonly ending: JobEnding;
  /** Each client has at most one. */
  private readonly waiting = new Set<Job>();
  private readonly writer = new ExecuteWriter(WRITER_BYTES);

  constructor(private readonly parts: JobParts) {
    this.ending = new JobEnding(parts);
    this.committer = new JobCommitter(parts, this.ending);
  }

  get waitingCount(): number {
    return this.waiting.size;
  }

  /** Starts the jobs whose clients' earlier commands have been answered. */
  step(): void {
    if (this.waiting.size === 0) return;
    for (const job of this.waiting) if (this.mayStart(job.session, 1) && this.waiting.delete(job)) this.start(job);
  }

  /**
   * Whether the `execute` needs a ticket. A read needs one to be repeated before a later command of its pipeline. A tracked
   * read gets none, because a kept reply would not register its keys at the new primary.
   */
  needsTicket({ submission: { footprint }, tracker }: Job): boolean {
    if (footprint.mayWrite) return true;
    return tracker?.registersReads !== true && this.parts.router.repeats.covers(footprint.storeId);
  }

  /** Puts the request in the router's fields, as an operation of the client's flow. */
  fill(job: Job): void {
    const { router } = this.parts;
    const { submission, tracker, place } = job;
    const { footprint, origin } = submission;
    // In the flow's lane, the new ticket of a redirected script would outrank those of the deferred commands behind it.
    const owner = job.target === 'first-key' ? undefined : origin.session.flow;
    if (this.needsTicket(job)) job.ticket ??= router.repeats.takeTicket(owner, job.partition, origin.startedMs);
    const spansAll = router.options.mode === 'standalone' && (footprint.spans || footprint.isOpen);
    const writer = submission.encoded ?? this.encode(job);
    const { buffer, length } = writer.finish(spansAll, job.ticket, submission.abortsOnError, submission.messages);
    // A flow that waits for the job as its task could not send the operation again.
    router.prepare(
      hcTx.id,
      levelFlagsOf(origin),
      footprint.storeId,
      0,
      place?.kind === 'task' ? undefined : origin.session.flow,
    );
    router.setCommand(buffer, 0, length);
    router.setCaller(origin.trace, tracker, job.author);
  }

  /** Call this after {@link fill}. The deadline counts from `nowMs`. */
  send(job: Job, nowMs: number): void {
    const { router } = this.parts;
    const { session, partition } = job;
    if (!job.isRead) {
      if (session.reads !== undefined) router.reads.beforeWrite(session, partition);
      session.noteWrite(partition);
    }
    const isLarge = router.fields.length >= BOUNDS.largeBytes;
    job.stage = router.fields.flow === undefined || isLarge ? 'executing' : 'executing-in-flow';
    if (isLarge) router.large.send(router.large.take(partition), job, 0, nowMs);
    else router.send(job, 0, partition, nowMs);
  }

  /** Starts a job once its client's earlier commands have ended, and holds the later ones. */
  startAlone(job: Job): void {
    job.session.schedule.holdLaterCommands();
    if (this.mayStart(job.session, 1)) this.start(job);
    else this.wait(job);
  }

  /** The transaction of a client that has disconnected still runs, after its earlier operations. */
  mayStart(session: GatewaySession, count: number): boolean {
    if (this.parts.router.isSaturated || session.flow.isDeferring) return false;
    return session.isClosed ? session.flow.inFlight === 0 : session.schedule.hasEndedAllBut(count);
  }

  start(job: Job): void {
    if (!job.mayPublish) return this.run(job);
    this.parts.pubsub.order.whenDelivered(job.session, () => {
      if (this.parts.router.isSaturated && job.place === undefined) this.wait(job);
      else this.run(job);
    });
  }

  private wait(job: Job): void {
    job.stage = 'waiting';
    this.waiting.add(job);
  }

  private run(job: Job): void {
    if (job.isEmpty) return this.ending.finish(job, NOTHING_DONE);
    if (job.target === 'across') return this.committer.commit([job]);
    const nowMs = this.parts.clock.monotonicMs();
    if (job.ticket?.isRepeated === true && job.ticket.isExpired(nowMs))
      return this.ending.finish(job, errorReply(UNKNOWN_OUTCOME));
    this.fill(job);
    this.send(job, nowMs);
  }

  /** Only a node reports `done`, so the completions have the time of its frame. */
  readonly onExecuted = (job: Job, buffer: Uint8Array, offset: number, length: number): void => {
    const { near, router } = this.parts;
    if (near.isActive || !isDoneWithRepliesOnly(buffer, offset, length))
      return this.onDecoded(job, decodeTransactionReply(buffer, offset, length));
    const skipped = TRANSACTION_REPLY_HEADER_BYTES;
    this.ending.end(job, 'committed', buffer, offset + skipped, length - skipped, router.completions.nowMs);
  };

  private onDecoded(job: Job, reply: TransactionReply): void {
    if (reply.status === 'spans') noteSpans(job);
    const retry = decideRetry(job, reply, this.parts.clock.monotonicMs());
    switch (retry.kind) {
      case 'none':
        if (reply.hasChanges || reply.status === 'error') this.noteWrites(job);
        return this.ending.finish(job, retry.reply);
      case 'refused':
        return this.ending.finish(job, retry.reply);
      case 'with-sources':
        job.withSources = withSources(job.submission.items);
        return this.runAgain(job, true);
      case 'after-pause':
        return this.startLater(job);
      case 'at-first-key':
        job.partition = retry.partition;
        job.target = 'first-key';
        return this.runAgain(job, job.followers !== 'none');
      case 'across':
        job.target = 'across';
        return this.runAgain(job, job.followers !== 'none');
      case 'fall-back':
        if (retry.hasOutgrownNode && job.route !== undefined) job.route.hasOutgrownNode = true;
        return this.fallBack(job, { ...reply, replies: new Uint8Array(reply.replies) });
      default:
        return assertNever(retry);
    }
  }

  /** Only a flow's task is sent without a flow, so the client's later commands wait meanwhile. */
  private startLater(job: Job): void {
    const { timers, turn, router } = this.parts;
    timers.after(PAUSED_RETRY_MS, () => {
      turn.open();
      if (router.isSaturated) this.startLater(job);
      else this.start(job);
    });
  }

  private noteWrites({ submission: { footprint }, partition }: Job): void {
    const { near, router } = this.parts;
    if (!near.isActive || !footprint.mayWrite) return;
    const isAnywhere = router.options.mode === 'standalone' && (footprint.spans || footprint.isOpen);
    near.noteAny(footprint.storeId, isAnywhere ? [...router.routes.outstanding.keys()] : [partition]);
  }

  /** Runs a script across partitions, or ends it with its failure if a later one has run. */
  private fallBack(job: Job, failure: TransactionReply): void {
    const { target } = job;
    job.releaseTicket();
    job.target = 'across';
    this.runAgain(job, job.followers === 'scripts', () => {
      if (!isPassed(job)) return this.start(job);
      job.target = target;
      this.ending.finish(job, failure);
    });
  }

  /** Starts a job that has changed nothing again, before the client's later commands. `resume` does that in a deferred flow. */
  private runAgain(job: Job, defersFlow: boolean, resume = (): void => this.start(job)): void {
    const { router } = this.parts;
    if (job.place !== undefined) return resume();
    if (job.stage !== 'executing-in-flow' || !defersFlow) return this.startAlone(job);
    router.deferred.addTask(job.session.flow, {
      ordinal: router.answeredOrdinal,
      run: (done) => {
        job.place = { kind: 'task', onEnd: done };
        resume();
      },
    });
  }

  private encode(job: Job): ExecuteWriter {
    const { writer } = this;
    const items = job.withSources ?? job.submission.items;
    writer.clear();
    for (let i = 0; i < items.length; i++) writer.add(items[i]);
    return writer;
  }
}

/** Whether a later command than the job has ended, or may have run and waits to be repeated. */
function isPassed({ session, commandNumber }: Job): boolean {
  if (session.flow.hasDeferred((each) => 'sink' in each && each.sink.ticket?.isRepeated === true)) return true;
  return (session.schedule.scripts?.lastEnded ?? 0) > commandNumber;
}

function noteSpans(job: Job): void {
  const { route } = job;
  job.releaseTicket();
  route?.noteMiss();
  // An overlapped script spans only if it was wrongly taken as confined. It still runs, and is not overlapped again.
  if (job.target === 'declared' && route !== undefined) route.hasLeftDeclared = true;
}

/**
 * The one entry for EXEC, script calls and commands whose keys are in several partitions.
 *
 * | transaction | runs as | waits for earlier commands | holds later commands |
 * |---|---|---|---|
 * | standalone, or commands or a confined script in one partition | one `execute` | no | no |
 * | other scripts whose declared keys are in one partition | one `execute`, then as below if that reports `spans` | no | all but scripts for the same node |
 * | scripts without declared keys, or with data in KEYS | one `execute` in a guessed partition, then one in that of the first key, then as below | no | all but scripts for the same partition |
 * | keys in several partitions, or `abortsOnError` in a cluster | two-phase commit | yes | all but transactions that share the commit |
 *
 * A command such as MSET or DEL is in the last row even in one partition, because it gets here only if it may share a commit.
 * An `execute` that could overtake or be overtaken, because it is large or a partition is held, also waits and holds. So does
 * one whose messages could overtake a PUBLISH of its client.
 *
 * A job passes these stages:
 *
 * | stage | in | next |
 * |---|---|---|
 * | route | `route`, script-routes.ts | order |
 * | order | `submit`, shared-commits.ts | execute at once, or wait |
 * | wait | `startAlone` | execute or commit, once the client's earlier commands have ended |
 * | execute | job-sender.ts | end, or wait again as decide-retry.ts says |
 * | commit | job-committer.ts | end, or wait again if a shared commit has failed |
 * | end | job-ending.ts | |
 */
import { assertNever, BOUNDS, errorText, NO_BYTES, shortLivedCopy } from '#libs/foundation/kernel';
import { requestCallReports, withSources } from '#libs/hosts/script-host';
import {
  isDoneWithRepliesOnly,
  OPERATION_FLAGS,
  TRANSACTION_REPLY_HEADER_BYTES,
  type TransactionItem,
  type TransactionReply,
} from '#libs/protocol/wire';
import { UNKNOWN_OUTCOME } from '../../in-flight/reply-tickets.js';
import { Footprint, KEY_TOO_LONG } from '../../sessions/footprint.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { replyError } from '../../sessions/reply-sink.js';
import type { RequestKeys } from '../../sessions/request-keys.js';
import { ScriptPipeline } from '../../sessions/script-pipeline.js';
import { decideRetry } from './decide-retry.js';
import { Job } from './job.js';
import { JobCommitter, type JobCommitterParts } from './job-committer.js';
import { JobEnding, type JobEndingParts } from './job-ending.js';
import { JobSender } from './job-sender.js';
import type { ScriptLinks } from './script-links.js';
import { ScriptRoutes } from './script-routes.js';
import { SharedCommits, type SharedCommitsParts } from './shared-commits.js';
import { commandItem, type ScriptOwner, SingleItem, type SubmittedCall, type SubmittedRequest } from './single-item.js';
import { plainItemOf, type Submission } from './submission.js';
import { decodeTransactionReply, errorReply } from '../requests/transaction-sender.js';

const NOTHING_DONE: TransactionReply = { status: 'done', hasChanges: false, replies: NO_BYTES, afterCommit: NO_BYTES };

export interface SubmitterParts
  extends JobCommitterParts, JobEndingParts, Pick<SharedCommitsParts<Job>, 'turn' | 'timers'> {
  readonly scriptLinks: ScriptLinks;
}

export class Submitter {
  /** The jobs that wait for their clients' earlier commands. Each client has at most one. */
  private readonly waiting = new Set<Job>();
  private readonly routes = new ScriptRoutes();
  private readonly sender: JobSender;
  private readonly ending: JobEnding;
  private readonly committer: JobCommitter;
  readonly shared: SharedCommits<Job>;

  constructor(private readonly parts: SubmitterParts) {
    const { router, turn } = parts;
    const statistics = parts.statistics.transactions;
    this.sender = new JobSender(router);
    this.ending = new JobEnding(parts);
    this.committer = new JobCommitter(parts, this.ending);
    this.shared = new SharedCommits<Job>({
      turn,
      timers: parts.timers,
      mayStart: (session, count) => this.mayStart(session, count),
      isSaturated: () => router.isSaturated,
      commit: (jobs, onEnd, onStuck) => this.committer.commit(jobs, onEnd, onStuck),
      startSingly: (job, onEnded, onStuck) => {
        statistics.fallbacks.unshared++;
        job.onEnded = onEnded;
        job.onStuck = onStuck;
        // An `execute` takes no locks.
        if (job.target !== 'across') onStuck();
        this.start(job);
      },
      startAlone: (job) => this.startAlone(job),
    });
  }

  get waitingCount(): number {
    return this.waiting.size + this.shared.waitingCount + this.parts.pubsub.order.count;
  }

  /** The reason why no transaction can run now, if there is one. */
  get refusal(): string | undefined {
    return this.parts.router.routing === undefined ? errorText('CLUSTER_DOWN') : undefined;
  }

  /** Whether a queued message can go with the commit of its transaction. */
  relays(command: Uint8Array): boolean {
    const { order } = this.parts.pubsub;
    return order.isRelaying && command.length <= order.maxRelayedBytes;
  }

  /** Whether a transaction can run now, and one `execute` is certain to be enough for it. */
  needsOneStep({ isOpen, spans }: Footprint): boolean {
    return !isOpen && (!spans || this.isStandalone) && this.refusal === undefined;
  }

  /** Runs one command as a transaction, and passes its RESP reply to the sink. `item` replaces a copy of the request. */
  submitRequest(submitted: SubmittedRequest, item?: TransactionItem, owner?: ScriptOwner): void {
    const { session, command, request } = submitted;
    const { routing } = this.parts.router;
    if (routing === undefined) return replyError(submitted, errorText('CLUSTER_DOWN'));
    const footprint = new Footprint(routing, session.storeId);
    if (!footprint.addRequest(command, request)) return replyError(submitted, KEY_TOO_LONG);
    const kind = item?.kind === 'script' ? 'script' : 'command';
    this.submit(new SingleItem(kind, submitted, footprint, [item ?? commandItem(session, request)], owner));
  }

  /** As {@link submitRequest}, for a storage command whose keys have been found and are valid. */
  submitPlanned(call: SubmittedCall, keys: RequestKeys): void {
    const { session, command, request } = call;
    const { database, isResp3 } = session;
    const footprint = new Footprint(keys.routing, session.storeId);
    footprint.addRequest(command, request, keys);
    const bytes = shortLivedCopy(request.buffer, request.commandOffset, request.commandLength);
    const item = { kind: 'command', database, isResp3, command: bytes, isPlain: command.route === 'split' } as const;
    this.submit(new SingleItem('command', call, footprint, [item], undefined));
  }

  /** Runs one client's reads under locks, in order, without waiting for its other commands. Calls back when all have ended. */
  repeat(reads: readonly Submission[], onEnd: () => void): void {
    const jobs = reads.map((read) => this.jobOf(read));
    this.shared.repeat(jobs, onEnd);
  }

  /** Call this only without a {@link refusal}, and before any later command of the client has been executed. */
  submit(submission: Submission): void {
    const { router, near } = this.parts;
    const { footprint, origin } = submission;
    const { session } = origin;
    const job = this.jobOf(submission);
    const { isStandalone } = this;
    if (this.shared.take(job)) return;
    if (this.mustWait(job)) return this.startAlone(job);
    if (job.isEmpty) return this.ending.finish(job, NOTHING_DONE);
    if (session.flow.isDeferring || !this.mayFollowScripts(job)) return this.startAlone(job);
    this.sender.fill(job);
    if (router.fields.length >= BOUNDS.largeBytes || router.operations.isFull) return this.startAlone(job);
    // A near filter must not answer a later read before it has heard of the writes.
    if (footprint.mayWrite && near.covers(footprint.storeId)) session.schedule.holdLaterCommands();
    else if (footprint.isOpen && !isStandalone) this.keepOrder(job);
    // If it must wait, its node defers what follows, because that may use one of its undeclared keys.
    if (footprint.isOpen && isStandalone) router.fields.flags |= OPERATION_FLAGS.ordered;
    // The router has its own copy for retries.
    job.hasItems = submission.encoded === undefined || footprint.isOpen;
    this.sender.send(job, origin.startedMs);
    if (!job.hasItems) submission.release();
  }

  /** Starts the jobs whose clients' earlier commands have been answered. */
  step(): void {
    this.shared.step();
    if (this.waiting.size === 0) return;
    for (const job of this.waiting) {
      if (!this.mayStart(job.session, 1)) continue;
      this.waiting.delete(job);
      this.start(job);
    }
  }

  private jobOf(submission: Submission): Job {
    const { footprint, origin } = submission;
    const isPlain = plainItemOf(submission) !== undefined;
    const author = this.parts.router.authors.of(
      origin.session,
      footprint.storeId,
      isPlain ? undefined : origin.command,
    );
    const job = new Job(submission, author, this.onExecuted);
    if (footprint.isOpen) this.observeScripts(job);
    if (isPlain) job.target = 'across';
    else if (!this.isStandalone) this.route(job);
    return job;
  }

  /** Makes the scripts report their commands if a monitor or the sample of hot keys needs them. */
  private observeScripts(job: Job): void {
    const { diagnostics } = this.parts;
    job.sampleWeight = diagnostics.drawScriptSample();
    if (job.sampleWeight === 0 && !diagnostics.monitors.isActive) return;
    for (const item of job.submission.items) if (item.kind === 'script') requestCallReports(item);
  }

  private get isStandalone(): boolean {
    return this.parts.router.options.mode === 'standalone';
  }

  /** Sends a script where its earlier calls have run, if its declared keys do not show the partition. */
  private route(job: Job): void {
    const { script, submission } = job;
    const { footprint } = submission;
    job.route = script && this.routes.of(footprint, script);
    const choice = job.route?.choose(footprint, script?.isConfined === true) ?? 'declared';
    if (choice === 'declared') job.target = footprint.spans || submission.abortsOnError ? 'across' : 'declared';
    else if (choice === 'across') job.target = 'across';
    else {
      job.target = 'guessed';
      job.partition = choice;
    }
    const mayNotNeedPartition = job.target === 'guessed' || (footprint.isOpen && !footprint.hasKeys);
    if (job.target !== 'across' && mayNotNeedPartition && !this.parts.scriptLinks.acceptsGuess(job.partition))
      job.target = 'across';
  }

  private mustWait(job: Job): boolean {
    const { isAlone, footprint } = job.submission;
    if (job.target === 'across' || isAlone || footprint.needsConnection) return true;
    if (this.isStandalone) return this.parts.router.routes.heldCount > 0;
    return job.mayPublish && this.parts.pubsub.order.hasPublished(job.session);
  }

  private mayFollowScripts({ submission, session, partition }: Job): boolean {
    const { storeId } = submission.footprint;
    return (
      session.schedule.scripts?.accepts(this.parts.scriptLinks.pipelineLink(storeId, partition), partition) ?? true
    );
  }

  /** Keeps the client's later commands behind a transaction that may need more partitions than it has declared. */
  private keepOrder(job: Job): void {
    const { router, scriptLinks } = this.parts;
    const { session } = job;
    if (session.schedule.scripts === undefined && this.sender.needsTicket(job) && mayOverlap(job))
      job.followers = 'all';
    else {
      const link = scriptLinks.pipelineLink(job.submission.footprint.storeId, job.partition);
      if (link === undefined || !mayLead(job)) return session.schedule.holdLaterCommands();
      job.followers = 'scripts';
      const scripts = (session.schedule.scripts ??= new ScriptPipeline(link));
      scripts.count++;
      if (job.target === 'guessed') scripts.partition ??= job.partition;
    }
    // A waiting script is queued under the keys that it has reached so far, so its node must defer what follows.
    router.fields.flags |= OPERATION_FLAGS.ordered;
  }

  private startAlone(job: Job): void {
    job.session.schedule.holdLaterCommands();
    if (this.mayStart(job.session, 1)) this.start(job);
    else this.waiting.add(job);
  }

  /** The transaction of a client that has disconnected still runs, after its earlier operations. */
  private mayStart(session: GatewaySession, count: number): boolean {
    if (this.parts.router.isSaturated || session.flow.isDeferring) return false;
    return session.isClosed ? session.flow.inFlight === 0 : session.schedule.hasEndedAllBut(count);
  }

  private start(job: Job): void {
    if (!job.mayPublish) return this.run(job);
    this.parts.pubsub.order.whenDelivered(job.session, () => {
      const mayWait = job.endTask === undefined && job.onEnded === undefined;
      if (this.parts.router.isSaturated && mayWait) this.waiting.add(job);
      else this.run(job);
    });
  }

  private run(job: Job): void {
    if (job.isEmpty) return this.ending.finish(job, NOTHING_DONE);
    if (job.target === 'across') return this.committer.commit([job]);
    const nowMs = this.parts.clock.monotonicMs();
    if (job.ticket?.isRepeated === true && job.ticket.isExpired(nowMs))
      return this.ending.finish(job, errorReply(UNKNOWN_OUTCOME));
    this.sender.fill(job);
    this.sender.send(job, nowMs);
  }

  /** Only a node reports `done`, so the completions have the time of its frame. */
  private readonly onExecuted = (job: Job, buffer: Uint8Array, offset: number, length: number): void => {
    const { near, router } = this.parts;
    if (near.isActive || !isDoneWithRepliesOnly(buffer, offset, length))
      return this.onDecoded(job, decodeTransactionReply(buffer, offset, length));
    const skipped = TRANSACTION_REPLY_HEADER_BYTES;
    this.ending.end(job, 'committed', buffer, offset + skipped, length - skipped, router.completions.nowMs);
  };

  private onDecoded(job: Job, reply: TransactionReply): void {
    if (reply.status === 'spans') noteSpans(job);
    const retry = decideRetry(job, reply);
    switch (retry.kind) {
      case 'none':
        if (reply.hasChanges || reply.status === 'error') this.noteWrites(job);
        return this.ending.finish(job, retry.reply);
      case 'refused':
        return this.ending.finish(job, retry.reply);
      case 'with-sources':
        job.withSources = withSources(job.submission.items);
        return this.runAgain(job, true);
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

  private noteWrites({ submission: { footprint }, partition }: Job): void {
    const { near, router } = this.parts;
    if (!near.isActive || !footprint.mayWrite) return;
    const isAnywhere = this.isStandalone && (footprint.spans || footprint.isOpen);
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
    if (job.endTask !== undefined || job.onEnded !== undefined) return resume();
    if (!job.isInFlow || !defersFlow) return this.startAlone(job);
    router.deferred.addTask(job.session.flow, {
      ordinal: router.answeredOrdinal,
      run: (done) => {
        job.endTask = done;
        resume();
      },
    });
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

/** Whether later scripts may follow the job before it has its reply. It must be a call that leaves its source out. */
function mayLead({ script, route, target }: Job): boolean {
  if (route === undefined || script?.source === undefined) return false;
  return target === 'guessed' ? route.isSteady && !route.hasOutgrownNode : !route.hasLeftDeclared;
}

/** Whether any command may follow the job, because it cannot need other partitions. */
function mayOverlap(job: Job): boolean {
  return job.target === 'declared' && job.script?.isConfined === true && mayLead(job);
}

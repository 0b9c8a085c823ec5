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
 */
import { BOUNDS, errorText, shortLivedCopy } from '#libs/foundation/kernel';
import { requestCallReports } from '#libs/hosts/script-host';
import { encodeCommand } from '#libs/protocol/resp';
import { OPERATION_FLAGS, type TransactionItem } from '#libs/protocol/wire';
import { Footprint, KEY_TOO_LONG } from '../../sessions/footprint.js';
import { replyError } from '../../sessions/reply-sink.js';
import type { RequestKeys } from '../../sessions/request-keys.js';
import { ScriptPipeline } from '../../sessions/script-pipeline.js';
import { commandItem } from '../../sessions/session-transaction.js';
import { Job } from './job.js';
import type { JobParts } from './job-parts.js';
import { JobRunner } from './job-runner.js';
import { ScriptRoutes } from './script-routes.js';
import { SharedCommits } from './shared-commits.js';
import { argumentsOf, type ScriptOwner, SingleItem, type SubmittedCall, type SubmittedRequest } from './single-item.js';
import { plainItemOf, type Submission } from './submission.js';

export class Submitter {
  private readonly routes = new ScriptRoutes();
  private readonly runner: JobRunner;
  readonly shared: SharedCommits;

  constructor(private readonly parts: JobParts) {
    this.runner = new JobRunner(parts);
    this.shared = new SharedCommits(parts, this.runner);
  }

  /** The unfinished transactions and relayed messages that the router's operations may not show. */
  get pendingCount(): number {
    const { crossPartition, pubsub } = this.parts;
    return this.runner.waitingCount + this.shared.waitingCount + crossPartition.count + pubsub.order.count;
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
    item ??= commandItem(encodeCommand(argumentsOf(request)), session);
    this.submit(new SingleItem(submitted, footprint, item, owner));
  }

  /** As {@link submitRequest}, for a storage command whose keys have been found and are valid. */
  submitPlanned(call: SubmittedCall, keys: RequestKeys): void {
    const { session, command, request } = call;
    const footprint = new Footprint(keys.routing, session.storeId);
    footprint.addRequest(command, request, keys);
    const bytes = shortLivedCopy(request.buffer, request.commandOffset, request.commandLength);
    this.submit(new SingleItem(call, footprint, commandItem(bytes, session, command.route === 'split')));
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
    if (this.mustWait(job)) return this.runner.startAlone(job);
    if (job.isEmpty) return this.runner.start(job);
    if (session.flow.isDeferring || !this.mayFollowScripts(job)) return this.runner.startAlone(job);
    this.runner.fill(job);
    if (router.fields.length >= BOUNDS.largeBytes || router.operations.isFull) return this.runner.startAlone(job);
    // A near filter must not answer a later read before it has heard of the writes.
    if (footprint.mayWrite && near.covers(footprint.storeId)) session.schedule.holdLaterCommands();
    else if (footprint.isOpen && !isStandalone) this.keepOrder(job);
    // If it must wait, its node defers what follows, because that may use one of its undeclared keys.
    if (footprint.isOpen && isStandalone) router.fields.flags |= OPERATION_FLAGS.ordered;
    // The router has its own copy for retries.
    job.hasItems = submission.encoded === undefined || footprint.isOpen;
    this.runner.send(job, origin.startedMs);
    if (!job.hasItems) submission.release();
  }

  /** Starts the jobs whose clients' earlier commands have been answered. */
  step(): void {
    this.shared.step();
    this.runner.step();
  }

  private jobOf(submission: Submission): Job {
    const { footprint, origin } = submission;
    const isPlain = plainItemOf(submission) !== undefined;
    const author = this.parts.router.authors.of(
      origin.session,
      footprint.storeId,
      isPlain ? undefined : origin.command,
    );
    const job = new Job(submission, author, this.runner.onExecuted);
    if (footprint.isOpen) this.observeScripts(job);
    if (isPlain) job.target = 'across';
    else if (!this.isStandalone) this.route(job);
    return job;
  }

  /** Makes the scripts report their commands if a monitor or the sample of hot keys needs them. */
  private observeScripts(job: Job): void {
    const { diagnostics } = this.parts;
    job.sampleWeight = diagnostics.hot.drawScript();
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
    if (session.schedule.scripts === undefined && this.runner.needsTicket(job) && mayOverlap(job))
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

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
 * An `execute` that could overtake or be overtaken, because it is large or a partition is held, also waits and holds. So does
 * one whose messages could overtake a PUBLISH of its client.
 */
import { argumentBytes, type Denial, hcTx, type Request } from '#libs/commands';
import { BOUNDS, errorText, latin1Bytes, NO_BYTES } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import {
  channelKindOf,
  readCallReport,
  readDenial,
  requestCallReports,
  requestWords,
  withSources,
} from '#libs/hosts/script-host';
import { encodeCommand, replyLength, RequestScanner } from '#libs/protocol/resp';
import {
  ExecuteWriter,
  type Introduction,
  isDoneWithRepliesOnly,
  type MessageReceipt,
  OPERATION_FLAGS,
  TRANSACTION_REPLY_HEADER_BYTES,
  type ScriptItem,
  setTracker,
  type Tracker,
  type TransactionItem,
  type TransactionReply,
} from '#libs/protocol/wire';
import { errorWord } from '../context/error-word.js';
import type { GatewayStatistics } from '../context/statistics.js';
import type { TransactionKind, TransactionOutcome } from '../context/transaction-statistics.js';
import type { GatewayDiagnostics } from '../diagnostics/gateway-diagnostics.js';
import { UNKNOWN_OUTCOME } from '../in-flight/reply-tickets.js';
import type { NearFilters } from '../near-filter/near-filters.js';
import { publicationOf } from '../pubsub/message-writer.js';
import type { PubSub } from '../pubsub/pubsub.js';
import type { OperationRouter } from '../routing/operation-router.js';
import { CommandSteps } from '../sessions/command-steps.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { HeldTicket, ReplySink } from '../sessions/reply-sink.js';
import type { CrossPartition } from './cross-partition.js';
import { Footprint, KEY_TOO_LONG } from '../sessions/footprint.js';
import { errorCodeOfReply, isTransient, outcomeOf } from './outcomes.js';
import type { ScriptCalls } from './script-calls.js';
import type { ScriptLinks } from './script-links.js';
import { ScriptPipelines } from './script-pipelines.js';
import { type ScriptRoute, ScriptRoutes } from './script-routes.js';
import { SharedCommits } from './shared-commits.js';
import { levelFlagsOf, type Submission, type TransactionOrigin } from './submission.js';
import { decodeTransactionReply, errorReply } from './transaction-sender.js';

const MINUS = 0x2d;
const WRITER_BYTES = 4_096;
const NOTHING_DONE: TransactionReply = { status: 'done', hasChanges: false, replies: NO_BYTES, afterCommit: NO_BYTES };

export interface SubmitterParts {
  readonly router: OperationRouter;
  readonly near: NearFilters;
  readonly pubsub: PubSub;
  readonly diagnostics: Pick<GatewayDiagnostics, 'monitors' | 'drawScriptSample' | 'observeScriptCall'>;
  readonly statistics: GatewayStatistics;
  readonly clock: Clock;
  readonly crossPartition: CrossPartition;
  readonly scriptLinks: ScriptLinks;
  /** ACL rules refused a command inside a script. */
  onScriptDenial(session: GatewaySession, denial: Denial): void;
}

/** One client command that runs as a transaction. Its place in the order of replies has been taken. */
export interface SubmittedRequest extends TransactionOrigin {
  /** Valid during the call only. */
  readonly request: Request;
  readonly sink: ReplySink;
}

type ScriptOwner = Pick<ScriptCalls, 'release'>;

/** A script call, or a command whose keys are in several partitions. */
class SingleItem implements Submission {
  readonly encoded = undefined;
  readonly messages = undefined;
  readonly isAlone = false;
  readonly abortsOnError = false;

  constructor(
    readonly kind: TransactionKind,
    readonly origin: SubmittedRequest,
    readonly footprint: Footprint,
    readonly items: readonly TransactionItem[],
    private readonly owner: ScriptOwner | undefined,
  ) {}

  release(): void {
    const item = this.items[0];
    if (item.kind === 'script') this.owner?.release(item);
  }

  onEnd(_outcome: TransactionOutcome, buffer: Uint8Array, offset: number, length: number): void {
    this.origin.sink.onReply(this.origin.position, buffer, offset, length);
  }
}

/** A submission in progress, and the sink of its `execute`. */
class Job implements ReplySink {
  readonly countsAsCall = false;
  isHolding = false;
  /** True once the transaction is known to need two-phase commit. */
  isAcross = false;
  /** The requests that each command of its scripts counts for in HOTKEYS. 0 if it is not a sample. */
  sampleWeight = 0;
  readonly tracker: Tracker | undefined;
  /** The submission's items with their sources, once a node has asked for them. */
  withSources: readonly TransactionItem[] | undefined = undefined;
  /** True if the submission's items are no longer available. */
  isFinal = false;
  /** True if the `execute` is part of its client's flow. */
  isInFlow = false;
  /** The partition of the `execute`, and how it was found. */
  partition: number;
  foundBy: 'declaration' | 'guess' | 'first-key' = 'declaration';
  /** Set for a script call in a cluster. */
  route: ScriptRoute | undefined = undefined;
  /** The number of its client's commands up to it. */
  readonly commandNumber: number;
  /** True for a script that later ones may follow. */
  isPipelined = false;
  /** True for a script that any command may follow. */
  isOverlapped = false;
  /** True if a later command of the client may have run before this one. */
  mayBeOvertaken = false;
  /** Set while the job has its flow to itself. It lets the flow continue. */
  endTask: (() => void) | undefined = undefined;
  /** Set while the shard is asked to keep the reply. */
  ticket: HeldTicket | undefined = undefined;

  constructor(
    readonly submission: Submission,
    readonly author: Introduction | undefined,
    private readonly onExecuted: (job: Job, buffer: Uint8Array, offset: number, length: number) => void,
  ) {
    this.tracker = trackerOf(submission);
    this.partition = submission.footprint.partition;
    this.commandNumber = submission.origin.session.totalCommands;
  }

  get isRead(): boolean {
    return !this.submission.footprint.mayWrite;
  }

  onRejected(): void {
    this.mayBeOvertaken = true;
  }

  onReply(_position: number, buffer: Uint8Array, offset: number, length: number): void {
    this.onExecuted(this, buffer, offset, length);
  }
}

export class Submitter {
  private readonly writer = new ExecuteWriter(WRITER_BYTES);
  /** The jobs that wait for their clients' earlier commands. Each client has at most one. */
  private readonly waiting = new Set<Job>();

  private readonly pipelines = new ScriptPipelines();
  private readonly routes = new ScriptRoutes();

  readonly shared = new SharedCommits<Job>({
    mayStart: (session, count) => this.mayStart(session, count),
    commit: (jobs, onEnd) => this.runAcross(jobs, onEnd),
    startAlone: (job) => this.startAlone(job),
  });

  constructor(private readonly parts: SubmitterParts) {}

  get waitingCount(): number {
    return this.waiting.size + this.shared.waitingCount + this.parts.pubsub.order.count;
  }

  /** The reason why no transaction can run now, if there is one. */
  get refusal(): string | undefined {
    return this.parts.router.routing === undefined ? errorText('CLUSTER_DOWN') : undefined;
  }

  /** Whether a queued command is a message that can go with the commit of its transaction. */
  relays(request: RequestScanner): boolean {
    const { order } = this.parts.pubsub;
    return order.isRelaying && request.commandLength <= order.maxRelayedBytes && channelKindOf(request) !== undefined;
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

  /** Call this only without a {@link refusal}, and before any later command of the client has been executed. */
  submit(submission: Submission): void {
    const { router, near } = this.parts;
    const { footprint } = submission;
    const author = router.authors.of(submission.origin.session, footprint.storeId, submission.origin.command);
    const job = new Job(submission, author, this.onExecuted);
    if (footprint.isOpen) this.observeScripts(job);
    const { isStandalone } = this;
    job.isAcross = (footprint.spans || submission.abortsOnError) && !isStandalone;
    if (!isStandalone) this.routeScript(job);
    if (!isStandalone && isGuessed(job)) job.isAcross ||= !this.parts.scriptLinks.acceptsGuess(job.partition);
    if (this.shared.take(job)) return;
    if (
      job.isAcross ||
      submission.isAlone ||
      footprint.needsConnection ||
      (isStandalone ? router.routes.heldCount > 0 : this.followsPublish(submission))
    )
      return this.startAlone(job);
    if (isEmpty(submission)) return this.finish(job, NOTHING_DONE);
    const { flow } = submission.origin.session;
    if (flow.isDeferring || (flow.isOrdered && !this.mayFollowScripts(job))) return this.startAlone(job);
    this.fillExecute(job);
    if (router.fields.length >= BOUNDS.largeBytes || router.operations.isFull) return this.startAlone(job);
    // A near filter must not answer a later read before it has heard of the writes.
    if (footprint.mayWrite && near.covers(footprint.storeId)) this.hold(job);
    else if (footprint.isOpen && !isStandalone) this.keepOrder(job);
    // If it must wait, its node defers what follows, because that may use one of its undeclared keys.
    if (footprint.isOpen && isStandalone) router.fields.flags |= OPERATION_FLAGS.ordered;
    // The router has its own copy for retries.
    job.isFinal = submission.encoded !== undefined && !footprint.isOpen;
    this.sendExecute(job);
    if (job.isFinal) submission.release();
  }

  private followsPublish(submission: Submission): boolean {
    return mayPublish(submission) && this.parts.pubsub.order.hasPublished(submission.origin.session);
  }

  /** Sends a script where its earlier calls have run, if its declared keys do not show the partition. */
  private routeScript(job: Job): void {
    const item = scriptOf(job.submission);
    if (item === undefined) return;
    const { footprint } = job.submission;
    job.route = this.routes.of(footprint, item);
    if (job.route === undefined) return;
    const choice = job.route.choose(footprint, item.isConfined === true);
    if (choice === 'declared') return;
    job.isAcross = choice === 'across';
    if (choice === 'across') return;
    job.partition = choice;
    job.foundBy = 'guess';
  }

  private mayFollowScripts({ submission, partition }: Job): boolean {
    const link = this.parts.scriptLinks.pipelineLink(submission.footprint.storeId, partition);
    return this.pipelines.accepts(submission.origin.session, link, partition);
  }

  /** Keeps the client's later commands behind a transaction that may need more partitions than it has declared. */
  private keepOrder(job: Job): void {
    const { router } = this.parts;
    const { session } = job.submission.origin;
    if (!session.flow.isOrdered && this.needsTicket(job) && mayOverlap(job)) {
      // A waiting script is queued under the keys that it has reached so far, so its node must still defer what follows.
      router.fields.flags |= OPERATION_FLAGS.ordered;
      job.isOverlapped = true;
      return;
    }
    const link = this.parts.scriptLinks.pipelineLink(job.submission.footprint.storeId, job.partition);
    if (link === undefined || !mayLead(job)) return this.hold(job);
    router.fields.flags |= OPERATION_FLAGS.ordered;
    job.isPipelined = true;
    this.pipelines.add(session, link, job.foundBy === 'guess' ? job.partition : undefined);
  }

  /** Starts the jobs whose clients' earlier commands have been answered. */
  step(): void {
    this.shared.step();
    if (this.waiting.size === 0) return;
    for (const job of this.waiting) {
      if (!this.mayStart(job.submission.origin.session, 1)) continue;
      this.waiting.delete(job);
      this.start(job);
    }
  }

  /** Makes the scripts report their commands if a monitor or the sample of hot keys needs them. */
  private observeScripts(job: Job): void {
    const { diagnostics } = this.parts;
    job.sampleWeight = diagnostics.drawScriptSample();
    if (job.sampleWeight === 0 && !diagnostics.monitors.isActive) return;
    for (const item of job.submission.items) if (item.kind === 'script') requestCallReports(item);
  }

  private encode(job: Job): ExecuteWriter {
    const { writer } = this;
    const items = job.withSources ?? job.submission.items;
    writer.clear();
    for (let i = 0; i < items.length; i++) writer.add(items[i]);
    return writer;
  }

  private get isStandalone(): boolean {
    return this.parts.router.options.mode === 'standalone';
  }

  /**
   * A read needs one to be repeated before a later command of its pipeline. A tracked read gets none, because a kept reply
   * would not register its keys at the new primary.
   */
  private needsTicket({ submission: { footprint }, tracker }: Job): boolean {
    if (footprint.mayWrite) return true;
    return tracker?.registersReads !== true && this.parts.router.repeats.covers(footprint.storeId);
  }

  /** Puts the request in the router's fields, as an operation of the client's flow. */
  private fillExecute(job: Job): void {
    const { submission, tracker, endTask } = job;
    const { footprint, origin } = submission;
    const { fields, repeats, deferred } = this.parts.router;
    // In the flow's lane, the new ticket of a redirected script would outrank those of the deferred commands behind it.
    const owner = job.foundBy === 'first-key' ? undefined : origin.session.flow;
    if (this.needsTicket(job)) job.ticket ??= repeats.takeTicket(owner, job.partition, origin.startedMs);
    const spansAll = this.isStandalone && (footprint.spans || footprint.isOpen);
    const writer = submission.encoded ?? this.encode(job);
    const { buffer, length } = writer.finish(spansAll, job.ticket, submission.abortsOnError, submission.messages);
    fields.commandId = hcTx.id;
    fields.flags = levelFlagsOf(origin);
    fields.database = 0;
    fields.storeId = footprint.storeId;
    fields.trace = origin.trace;
    fields.buffer = buffer;
    fields.offset = 0;
    fields.length = length;
    deferred.join(origin.session.flow);
    setTracker(fields, tracker);
    this.parts.router.setAuthor(job.author);
    // The flow waits for the task, so it could not send the operation again.
    if (endTask !== undefined) fields.flow = undefined;
  }

  private sendExecute(job: Job): void {
    const { router } = this.parts;
    const { footprint, origin } = job.submission;
    const { session } = origin;
    const { partition } = job;
    if (footprint.mayWrite) {
      if (session.reads !== undefined) router.reads.beforeWrite(session, partition);
      session.noteWrite(partition);
    }
    // The deadline counts from now for a job that has waited.
    const nowMs = job.isHolding || job.endTask !== undefined ? this.parts.clock.monotonicMs() : origin.startedMs;
    job.isInFlow = router.fields.flow !== undefined && router.fields.length < BOUNDS.largeBytes;
    if (router.fields.length < BOUNDS.largeBytes) router.send(job, 0, partition, nowMs);
    else router.large.send(router.large.take(partition), job, 0, nowMs);
  }

  private hold(job: Job): void {
    job.submission.origin.session.holdLaterCommands();
    job.isHolding = true;
  }

  private startAlone(job: Job): void {
    this.hold(job);
    if (this.mayStart(job.submission.origin.session, 1)) this.start(job);
    else this.waiting.add(job);
  }

  /** The transaction of a client that has disconnected still runs, after its earlier operations. */
  private mayStart(session: GatewaySession, count: number): boolean {
    if (this.parts.router.isSaturated || session.flow.isDeferring) return false;
    return session.isClosed ? session.flow.inFlight === 0 : session.hasEndedAllBut(count);
  }

  private start(job: Job): void {
    const { submission } = job;
    if (!mayPublish(submission)) return this.run(job);
    this.parts.pubsub.order.whenDelivered(submission.origin.session, () => {
      if (this.parts.router.isSaturated && job.endTask === undefined) this.waiting.add(job);
      else this.run(job);
    });
  }

  private run(job: Job): void {
    if (isEmpty(job.submission)) return this.finish(job, NOTHING_DONE);
    if (job.isAcross) return this.runAcross([job]);
    if (job.ticket?.isRepeated === true && job.ticket.isExpired(this.parts.clock.monotonicMs()))
      return this.finish(job, errorReply(UNKNOWN_OUTCOME));
    this.fillExecute(job);
    this.sendExecute(job);
  }

  /** See `SharedCommitsParts.commit`. */
  private runAcross(jobs: readonly Job[], onEnd?: (hasEnded: boolean) => void): void {
    const { crossPartition, near, router } = this.parts;
    const [{ submission, tracker, author, route }] = jobs;
    const { kind, origin, footprint, abortsOnError, messages } = submission;
    const { storeId } = footprint;
    const members =
      jobs.length > 1 ? jobs.map((job) => ({ kind: job.submission.kind, author: job.author })) : undefined;
    const items = members === undefined ? submission.items : jobs.flatMap(numberedItems);
    const trace = jobs.find((job) => job.submission.origin.trace !== undefined)?.submission.origin.trace;
    const awaitsParticipants = router.reads.isActive || near.covers(storeId) || tracker !== undefined;
    const fields = { storeId, levelFlags: levelFlagsOf(origin), trace, tracker, author };
    for (const job of jobs) job.isAcross = true;
    crossPartition.run({ ...fields, kind, items, messages, members, awaitsParticipants, abortsOnError }, (reply) => {
      if (members !== undefined && reply.status !== 'done' && reply.written.length === 0) return onEnd?.(false);
      for (const partition of reply.written) origin.session.noteWrite(partition);
      near.noteAny(storeId, reply.written);
      if (reply.status === 'done') route?.noteRun(footprint, reply.onlyPartition);
      repliesOf(jobs, reply).forEach((own, nth) => this.finish(jobs[nth], own));
      onEnd?.(true);
    });
  }

  /** Only a node reports `done`, so the completions have the time of its frame. */
  private readonly onExecuted = (job: Job, buffer: Uint8Array, offset: number, length: number): void => {
    const { near, router } = this.parts;
    if (near.isActive || !isDoneWithRepliesOnly(buffer, offset, length))
      return this.onDecoded(job, decodeTransactionReply(buffer, offset, length));
    const skipped = TRANSACTION_REPLY_HEADER_BYTES;
    this.end(job, 'committed', buffer, offset + skipped, length - skipped, router.completions.nowMs);
  };

  private onDecoded(job: Job, reply: TransactionReply): void {
    if (reply.status === 'spans') return this.onSpans(job, reply.firstPartition);
    if (reply.status === 'unknown-script') return this.onUnknownScript(job);
    if (job.foundBy === 'guess' && mayRunElsewhere(job, reply)) return this.fallBackAcross(job, reply);
    if (outgrowsNode(job, reply)) {
      if (job.route !== undefined) job.route.hasOutgrownNode = true;
      return this.fallBackAcross(job, reply);
    }
    const { footprint } = job.submission;
    const { near, router } = this.parts;
    if (near.isActive && (reply.hasChanges || reply.status === 'error') && footprint.mayWrite) {
      const isAnywhere = this.isStandalone && (footprint.spans || footprint.isOpen);
      near.noteAny(footprint.storeId, isAnywhere ? [...router.routes.outstanding.keys()] : [job.partition]);
    }
    const hasFailed = footprint.mayWrite && reply.status === 'error' && outcomeOf(reply) === 'aborted';
    this.finish(job, hasFailed && job.ticket?.isRepeated === true ? errorReply(UNKNOWN_OUTCOME) : reply);
  }

  private releaseTicket(job: Job): void {
    if (job.ticket === undefined) return;
    job.ticket.release();
    job.ticket = undefined;
  }

  /** Nothing has changed. The transaction runs in the partition of its first key, at most once, or else across partitions. */
  private onSpans(job: Job, firstPartition: number | undefined): void {
    const { route, submission } = job;
    const isDeclared = job.foundBy === 'declaration';
    const isFollowed = job.isPipelined && submission.origin.session.totalCommands > job.commandNumber;
    this.releaseTicket(job);
    route?.noteMiss();
    // An overlapped script spans only if it was wrongly taken as confined. It still runs, and is not overlapped again.
    if (isDeclared && route !== undefined) route.hasLeftDeclared = true;
    if (job.isFinal || (isDeclared && isFollowed && job.mayBeOvertaken))
      return this.finish(job, errorReply(errorText('TRY_AGAIN')));
    const mayFit = route === undefined ? !submission.footprint.hasKeys : !route.isAcross;
    if (firstPartition !== undefined && job.foundBy !== 'first-key' && mayFit) {
      job.partition = firstPartition;
      job.foundBy = 'first-key';
    } else job.isAcross = true;
    this.runAgain(job, job.isPipelined || job.isOverlapped);
  }

  private onUnknownScript(job: Job): void {
    if (job.isFinal) return this.finish(job, errorReply(errorText('TRY_AGAIN')));
    if (job.withSources !== undefined) return this.finish(job, errorReply(errorText('INTERNAL')));
    job.withSources = withSources(job.submission.items);
    this.runAgain(job, true);
  }

  /** Runs a script on the gateway that has failed in an undeclared partition. No node has fenced the flow, so a later script can have run. */
  private fallBackAcross(job: Job, reply: TransactionReply): void {
    const failure = { ...reply, replies: new Uint8Array(reply.replies) };
    this.releaseTicket(job);
    job.isAcross = true;
    this.runAgain(job, job.isPipelined, () => {
      if (!this.pipelines.isPassed(job.submission.origin.session, job.commandNumber)) return this.start(job);
      job.isAcross = false;
      this.finish(job, failure);
    });
  }

  /** Starts a job that has changed nothing again, before the client's later commands. `resume` does that in a deferred flow. */
  private runAgain(job: Job, defersFlow: boolean, resume = (): void => this.start(job)): void {
    const { router } = this.parts;
    if (job.endTask !== undefined) return resume();
    if (!job.isInFlow || !defersFlow) return this.startAlone(job);
    router.deferred.addTask(job.submission.origin.session.flow, {
      ordinal: router.answeredOrdinal,
      run: (done) => {
        job.endTask = done;
        resume();
      },
    });
  }

  private finish(job: Job, reply: TransactionReply): void {
    if (reply.receipt !== undefined) return this.finishWhenRelayed(job, reply, reply.receipt);
    if (reply.afterCommit.length > 0) this.publish(reply.afterCommit, job);
    this.end(job, outcomeOf(reply), reply.replies, 0, reply.replies.length, this.parts.clock.monotonicMs());
  }

  /** The reply waits, so that no later message of the client can overtake those of the job. */
  private finishWhenRelayed(job: Job, reply: TransactionReply, receipt: MessageReceipt): void {
    const { session } = job.submission.origin;
    const [replies, afterCommit] = [new Uint8Array(reply.replies), new Uint8Array(reply.afterCommit)];
    const rest = { ...reply, replies, afterCommit, receipt: undefined };
    this.pipelines.noteEnded(session, job.commandNumber);
    this.parts.pubsub.order.confirmFor(session, receipt, () => this.finish(job, rest));
  }

  private end(
    job: Job,
    outcome: TransactionOutcome,
    buffer: Uint8Array,
    offset: number,
    length: number,
    nowMs: number,
  ): void {
    const { submission } = job;
    this.releaseTicket(job);
    if (outcome === 'committed' && !job.isAcross && job.foundBy !== 'declaration')
      job.route?.noteRun(submission.footprint, job.partition);
    this.pipelines.noteEnded(submission.origin.session, job.commandNumber);
    const isError =
      outcome === 'committed' ? submission.kind !== 'multi' && buffer[offset] === MINUS : outcome !== 'watch_failed';
    this.record(job, outcome, isError ? errorWord(buffer, offset, length) : undefined, nowMs);
    submission.onEnd(outcome, buffer, offset, length);
    if (!job.isAcross && !job.isFinal) submission.release();
    job.endTask?.();
    if (job.isPipelined) this.pipelines.remove(submission.origin.session);
  }

  /** Publishes the messages that no node has relayed, whose ACL rules have been checked, and passes on the reports of scripts. */
  private publish(commands: Uint8Array, { submission, sampleWeight }: Job): void {
    const { pubsub, diagnostics } = this.parts;
    const { session } = submission.origin;
    const scanner = new RequestScanner();
    for (let at = 0, taken = 0; (taken = scanner.scan(commands, at, commands.length)) > 0; at += taken) {
      const call = readCallReport(scanner, diagnostics.monitors.isActive);
      if (call !== undefined) {
        diagnostics.observeScriptCall(submission.footprint.storeId, call, sampleWeight);
        continue;
      }
      const denial = readDenial(scanner);
      if (denial !== undefined) {
        this.parts.onScriptDenial(session, denial);
        continue;
      }
      const kind = channelKindOf(scanner);
      const publication = publicationOf(scanner);
      if (kind === undefined) continue;
      pubsub.order.notePublisher(session);
      pubsub.publishCommitted(kind, publication);
    }
  }

  /** Counts the transaction as one call of the client's command. */
  private record(
    { submission, isAcross }: Job,
    outcome: TransactionOutcome,
    error: string | undefined,
    nowMs: number,
  ): void {
    const { kind, origin } = submission;
    const { statistics } = this.parts;
    const { completions } = this.parts.router;
    const { command, startedMs } = origin;
    if (!isAcross) statistics.transactions.observe(kind, 'local', outcome, nowMs - startedMs);
    if (error !== undefined) completions.countError(command.id);
    if (origin.isCounted === true) return;
    statistics.observe(command.id, nowMs - startedMs, true);
    completions.begin(nowMs);
    if (!completions.takesTransaction(startedMs)) this.recordSlow(submission, error ?? '');
  }

  private recordSlow(submission: Submission, error: string): void {
    const { completions } = this.parts.router;
    const { session, command, startedMs, trace } = submission.origin;
    const { storeId } = submission.footprint;
    const words = (): readonly Uint8Array[] => wordsOf(command.name, submission);
    const steps = new CommandSteps(startedMs);
    completions.endSlowly({ steps, commandId: command.id, storeId, words, trace, client: session, error });
  }
}

/** Call this while the submission is its client's latest command. The keys of a single command have been noted already. */
function trackerOf({ kind, origin: { session, command }, footprint }: Submission): Tracker | undefined {
  if (kind !== 'command') session.tracking?.noteOpaque();
  return session.tracking?.trackerFor(footprint.storeId, kind !== 'command' || command.flags.includes('readonly'));
}

function scriptOf(submission: Submission): ScriptItem | undefined {
  const item = submission.kind === 'script' ? submission.items[0] : undefined;
  return item?.kind === 'script' ? item : undefined;
}

/** Whether the job may not need its partition at all. */
function isGuessed({ foundBy, submission: { footprint } }: Job): boolean {
  return foundBy === 'guess' || (footprint.isOpen && !footprint.hasKeys);
}

function mayPublish(submission: Submission): boolean {
  const { footprint, messages } = submission;
  return (
    messages !== undefined || (footprint.isOpen && footprint.mayWrite && scriptOf(submission)?.isConfined !== true)
  );
}

/** Whether later scripts may follow the job before it has its reply. It must be a call that leaves its source out. */
function mayLead({ submission, route, foundBy }: Job): boolean {
  if (route === undefined || scriptOf(submission)?.source === undefined) return false;
  return foundBy === 'guess' ? route.isSteady && !route.hasOutgrownNode : !route.hasLeftDeclared;
}

/** Whether any command may follow the job, because it cannot need other partitions. */
function mayOverlap(job: Job): boolean {
  return job.foundBy === 'declaration' && scriptOf(job.submission)?.isConfined === true && mayLead(job);
}

/** Whether the failure is that of the partition, and the job has definitely changed nothing. */
function mayRunElsewhere(job: Job, reply: TransactionReply): boolean {
  return reply.status === 'error' && isTransient(reply) && hasChangedNothing(job, reply);
}

/** Whether a script that only its route has kept off the gateway needs the longer time that it would have had there. */
function outgrowsNode(job: Job, reply: TransactionReply): boolean {
  const { spans, partition } = job.submission.footprint;
  if (job.foundBy === 'declaration' || (!spans && job.partition === partition)) return false;
  return errorCodeOfReply(reply) === 'TRANSACTION_TOO_SLOW' && hasChangedNothing(job, reply);
}

function hasChangedNothing({ isRead, ticket }: Job, reply: TransactionReply): boolean {
  return isRead || (outcomeOf(reply) === 'aborted' && ticket?.isRepeated !== true);
}

function isEmpty(submission: Submission): boolean {
  return submission.encoded === undefined && submission.items.length === 0;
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

/** Copies a request that has been scanned. */
function commandItem({ database, protocol }: GatewaySession, request: Request): TransactionItem {
  return { kind: 'command', database, isResp3: protocol === 3, command: encodeCommand(argumentsOf(request)) };
}

function argumentsOf(request: Request): Uint8Array[] {
  return Array.from({ length: request.count }, (_, i) => argumentBytes(request, i));
}

/** The words for the slow log. */
function wordsOf(name: string, submission: Submission): readonly Uint8Array[] {
  const item = name === 'exec' ? undefined : submission.items.at(0);
  if (item?.kind === 'script') return requestWords(item);
  if (item?.kind !== 'command') return [latin1Bytes(name.toUpperCase())];
  const scanner = new RequestScanner();
  scanner.scan(item.command, 0, item.command.length);
  return argumentsOf(scanner);
}

function replyError({ sink, position }: SubmittedRequest, text: string): void {
  const { replies } = errorReply(text);
  sink.onReply(position, replies, 0, replies.length);
}

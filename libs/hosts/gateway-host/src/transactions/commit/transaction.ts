/**
 * A transaction across partitions, from its first attempt to its reply. An attempt is repeated only if it definitely
 * changed nothing. All attempts have the same age, so the transaction eventually wins every conflict.
 */
import type { RoutingTable } from '#libs/control/cluster';
import { backoffMs, errorText } from '#libs/foundation/kernel';
import type { ScriptKind } from '#libs/foundation/ports';
import { type ExecutionLimits, runLimits } from '#libs/hosts/script-host';
import type { TransactionReply } from '#libs/protocol/wire';
import { errorWord } from '../../context/error-word.js';
import type { TransactionStatistics } from '../../context/transaction-statistics.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import { Attempt, type AttemptParts, type Contended } from './attempt.js';
import { errorCodeOfReply, isTransient, outcomeOf } from '../requests/outcomes.js';
import { AT_ONE } from './resolver.js';
import { Phases } from './phases.js';
import type { CrossPartitionReply, CrossPartitionRequest } from './transaction-request.js';
import { errorReply } from '../requests/transaction-sender.js';
import { TransactionTime } from './transaction-time.js';

/** The random delay before an attempt doubles up to these bounds. After a conflict, most of the wait is at the node. */
const MAX_DELAY_MS = { conflict: 8, failure: 200 } as const;
const FIRST_DELAY_MS = { conflict: 1, failure: 10 } as const;
/** The members of a shared commit then run singly, with fewer locks each. */
const MAX_SHARED_ATTEMPTS = 5;
/** A transaction is stuck once it has had no reply for the first time, or has run for the second. */
const STUCK_AFTER_MS = { silence: 500, total: 3_000 } as const;
const U32_RANGE = 2 ** 32;

export interface TransactionParts extends AttemptParts {
  readonly router: OperationRouter;
  readonly statistics: TransactionStatistics;
}

export class Transaction {
  private readonly startedMs: number;
  private readonly startedAtMs: number;
  private readonly luaMsAtStart: number;
  private readonly phases: Phases;
  private readonly limits: ExecutionLimits;
  /** No attempt starts after this time, unless deadlines are extended. */
  private retryUntilMs: number;
  /** An attempt whose program has not ended by this time is aborted. */
  private runUntilMs: number;
  /** For how long after `retryUntilMs` the transaction has waited for a busy member. It may run that much longer. */
  private extraWaitMs = 0;
  /** The gateway is stopping, so no attempt starts or runs after this time. */
  private stopByMs = Infinity;
  private readonly time = new TransactionTime();
  private attempts = 0;
  private attempt: Attempt | undefined;
  private contended: Contended | undefined;

  /** `name` is unique in the cluster. */
  constructor(
    private readonly parts: TransactionParts,
    private readonly name: string,
    private readonly request: CrossPartitionRequest,
    private readonly onReply: (reply: CrossPartitionReply) => void,
  ) {
    const settings = parts.options.transactions;
    this.limits = runLimits(settings);
    this.startedMs = parts.clock.monotonicMs();
    this.startedAtMs = Math.floor(parts.clock.wallMs());
    this.luaMsAtStart = parts.lua.totalMs;
    this.retryUntilMs = this.startedMs + settings.lockWaitMs;
    this.runUntilMs = Math.max(this.startedMs + this.limits.acrossMs, this.retryUntilMs);
    this.phases = new Phases(parts.router, request.trace);
  }

  /** True if it is too late for another attempt. */
  isExpired(nowMs: number): boolean {
    return nowMs >= Math.min(this.retryUntilMs + this.parts.router.extensionMs, this.stopByMs);
  }

  workingMs(nowMs: number): number {
    return this.attempt?.workingMs(nowMs) ?? 0;
  }

  start(): void {
    const { routing } = this.parts.router;
    if (routing === undefined) this.reply(errorReply(errorText('CLUSTER_DOWN')));
    else if (this.isTooWeak(routing)) this.reply(errorReply(errorText('LEVEL_TOO_WEAK')));
    else this.beginAttempt(routing);
  }

  /** Storage nodes cannot check this, because the steps of a transaction do not carry the client's level. */
  private isTooWeak({ table }: RoutingTable): boolean {
    const { levelFlags, storeId } = this.request;
    return levelFlags === AT_ONE && table.stores.some(({ id, durable }) => durable && id === storeId);
  }

  keepAlive(nowMs: number): void {
    this.noteWait(nowMs);
    this.attempt?.keepAlive(nowMs);
    const isSilent = this.attempt?.isSilentSince(nowMs - STUCK_AFTER_MS.silence) === true;
    if (isSilent || nowMs - this.startedMs > STUCK_AFTER_MS.total) this.request.onStuck?.();
    if (isSilent && this.request.hasSeveralClients === true) this.attempt?.giveUp();
  }

  kill(kind: ScriptKind, beforeMs: number): boolean {
    return this.attempt?.kill(kind, beforeMs) === true;
  }

  /** Shortens the transaction's time, because the gateway is stopping. A commit that has begun is not affected. */
  endBy(deadlineMs: number): void {
    this.stopByMs = Math.min(this.stopByMs, deadlineMs);
  }

  /** Replies with a failure, after which nothing was changed. */
  reply(failure: TransactionReply): void {
    this.finish({ ...failure, written: [] });
  }

  private noteWait(nowMs: number): void {
    if (this.attempt?.hasLocks === true) return;
    this.extraWaitMs = Math.max(this.extraWaitMs, Math.min(nowMs - this.retryUntilMs, this.parts.router.extensionMs));
  }

  private beginAttempt(routing: RoutingTable): void {
    const { request, phases, startedAtMs, contended } = this;
    const ordinal = ++this.attempts;
    this.noteWait(this.parts.clock.monotonicMs());
    this.attempt = new Attempt(this.parts, {
      request,
      routing,
      limits: this.limits,
      phases,
      id: `${this.name}.${ordinal}`,
      ordinal,
      startedAtMs,
      time: this.time,
      contended,
      isExpired: (atMs) => this.isExpired(atMs),
      hasSwitched: () =>
        (this.parts.router.routing?.switchesOf(request.storeId) ?? 0) > routing.switchesOf(request.storeId),
      overdue: () => this.overdue(),
      onReply: (reply) => this.finish(reply),
      onFailure: (failure, keys) => this.onFailure(failure, keys),
    });
    this.attempt.start();
  }

  /** Another try is worthwhile only if the gateway is stopping, or if it spent most of the time in other clients' scripts. */
  private overdue(): TransactionReply | undefined {
    const nowMs = this.parts.clock.monotonicMs();
    if (nowMs <= this.runUntilMs + this.extraWaitMs || isPlain(this.request))
      return nowMs > this.stopByMs ? timedOut() : undefined;
    const luaMs = this.parts.lua.totalMs - this.luaMsAtStart - (this.attempt?.luaMs ?? 0);
    return errorReply(errorText(2 * luaMs > nowMs - this.startedMs ? 'BUSY' : 'TRANSACTION_TOO_LONG'));
  }

  private onFailure(failure: TransactionReply, contended: Contended | undefined): void {
    const { clock, timers, statistics, router } = this.parts;
    // At ALL, a plain command fails while a replica is down. No failover would help it.
    const failsFast =
      this.attempt?.needsAllOwners === true && isPlain(this.request) && errorCodeOfReply(failure) !== 'KEY_MOVING';
    this.attempt = undefined;
    // The attempts have used up their repeats for an expiry.
    const isFinal = !isTransient(failure) || errorCodeOfReply(failure) === 'EXPIRY_UNSETTLED';
    if (isFinal) return this.reply(asDefinite(failure));
    const cause = failure.status === 'conflict' ? 'conflict' : 'failure';
    if (this.request.members !== undefined && (cause === 'failure' || this.attempts >= MAX_SHARED_ATTEMPTS))
      return this.reply(timedOut(failure));
    // The transaction may be the work that took the node down.
    if (cause === 'failure' && router.busyLossAtMs > this.startedMs) return this.reply(timedOut(failure));
    if (cause === 'failure' && !isOverload(failure) && !failsFast)
      this.awaitFailover(clock.monotonicMs(), errorCodeOfReply(failure) === 'KEY_MOVING');
    const delayMs = this.delayMs(cause);
    if (this.isExpired(clock.monotonicMs() + delayMs)) return this.reply(timedOut(failure));
    statistics.retries[cause]++;
    if (cause === 'failure') this.request.onStuck?.();
    this.contended = contended ?? this.contended;
    if (delayMs === 0) this.start();
    else timers.after(delayMs, () => this.start());
  }

  /** Gives the transaction its full time again, within `limits.max_pause_ms`, if its keys are moving or every partition can fail over. */
  private awaitFailover(nowMs: number, isMoving: boolean): void {
    const { router, options } = this.parts;
    const { failover, routing } = router;
    if (
      !isMoving &&
      routing?.servingOf.every((_, partition) => failover.expects(this.request.storeId, partition, nowMs)) !== true
    )
      return;
    const fromMs = Math.min(nowMs, this.startedMs + failover.maxPauseMs());
    this.retryUntilMs = fromMs + options.transactions.lockWaitMs;
    this.runUntilMs = Math.max(fromMs + this.limits.acrossMs, this.retryUntilMs);
  }

  private delayMs(cause: keyof typeof MAX_DELAY_MS): number {
    const limitMs = backoffMs(this.attempts - 1, FIRST_DELAY_MS[cause], MAX_DELAY_MS[cause]);
    const delayMs = Math.floor((limitMs * this.parts.rng.nextU32()) / U32_RANGE);
    return cause === 'conflict' ? delayMs : delayMs + 1;
  }

  private finish(reply: CrossPartitionReply): void {
    const { statistics, clock } = this.parts;
    this.attempt = undefined;
    const outcome = reply.status === 'error' && reply.written.length === 0 ? 'aborted' : outcomeOf(reply);
    const { members } = this.request;
    // The members of an aborted commit are counted when they run again.
    for (const { kind } of members === undefined ? [this.request] : outcome === 'aborted' ? [] : members)
      statistics.observe(kind, 'cross_partition', outcome, clock.monotonicMs() - this.startedMs);
    this.onReply(reply);
  }
}

/** The error of a transaction that has run out of time. It names the last error, if there was one. */
export function timedOut(last?: TransactionReply): TransactionReply {
  const word = last === undefined ? '' : errorWord(last.replies, 0, last.replies.length);
  return errorReply(errorText('TRANSACTION_ABORTED') + (word === '' ? '' : ` (last error: ${word})`));
}

/** Commands such as DEL have no limit on their run time. Their steps are known at the start, and each has a deadline. */
function isPlain({ items }: CrossPartitionRequest): boolean {
  return items.every((item) => item.kind === 'command' && item.isPlain === true);
}

function isOverload(failure: TransactionReply): boolean {
  const code = errorCodeOfReply(failure);
  return code === 'BUSY' || code === 'NODE_BUSY' || code === 'STORE_BUSY';
}

/** A `prepare` that may or may not be in the log has no effect without a decision. */
function asDefinite(failure: TransactionReply): TransactionReply {
  return errorCodeOfReply(failure) === 'LOG_FAILED' ? errorReply(errorText('LOG_REFUSES')) : failure;
}

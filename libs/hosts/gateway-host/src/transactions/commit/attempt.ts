/** One attempt of a transaction across partitions. It has its own id, drafts and script runs, and commits at most once. */
import { isUsed, outOfMemoryText, type RoutingTable, type TableStore } from '#libs/control/cluster';
import { concatBytes, errorText, NO_BYTES } from '#libs/foundation/kernel';
import type { ScriptKind } from '#libs/foundation/ports';
import { KILLED, kindOf, type ExecutionLimits, type ScriptRunner, splitMessages } from '#libs/hosts/script-host';
import { CONSISTENCY, consistencyOf, type TransactionReply, type WatchItem } from '#libs/protocol/wire';
import type { GatewayBase } from '../../context/gateway-base.js';
import { errorWord } from '../../context/error-word.js';
import type { CrossingSamples } from '../../diagnostics/advice/crossing-samples.js';
import type { MessageOrder } from '../../pubsub/message-order.js';
import { AttemptSample } from './attempt-sample.js';
import { fitsOwners } from './draft-sizes.js';
import { Drafts } from './drafts.js';
import { Execution } from './execution.js';
import type { Phase, Phases } from './phases.js';
import { type DatabaseKey, type Placement, Program } from '../program/program.js';
import { AT_ONE, type Resolver } from './resolver.js';
import { Rewinds } from '../program/rewinds.js';
import { ScriptReplay } from '../program/script-replay.js';
import type { CrossPartitionReply, CrossPartitionRequest } from './transaction-request.js';
import { errorReply, type TransactionFields, type TransactionSender } from '../requests/transaction-sender.js';
import type { TransactionTime } from './transaction-time.js';
import { type CommitResult, TwoPhaseCommit } from './two-phase-commit.js';

/** All attempts of a gateway together may keep this multiple of `transactions.max_bytes`. */
const SHARED_BYTES_FACTOR = 4;
/** An attempt that keeps no more than this is exempt from the shared limit. */
const SMALL_ATTEMPT_BYTES = 16 * 1_024;
/** A script cannot wait for a reply while the other waiting scripts have this much memory. */
const MAX_SUSPENDED_BYTES = 512 * 1_024 ** 2;
/** A draft is renewed after this share of `transactions.lock_timeout_ms`. */
const KEEP_ALIVE_SHARE = 1 / 4;
/** An attempt without progress for this share of the request timeout is waiting, not working. */
const WORK_GAP_SHARE = 1 / 4;
/** A script can be killed once it has had this much time in Lua, or has run this many commands. */
const KILLABLE_LUA_MS = 150;
const KILLABLE_COMMANDS = 32;
/** An expiry between the steps is retried as quickly as a lost lock. */
const EXPIRED_MEANWHILE: TransactionReply = {
  status: 'conflict',
  hasChanges: false,
  replies: NO_BYTES,
  afterCommit: NO_BYTES,
};

/** The components and state that all attempts of a gateway share. */
export interface AttemptParts extends Omit<GatewayBase, 'statistics'> {
  readonly sender: TransactionSender;
  readonly resolver: Resolver;
  readonly order: MessageOrder;
  readonly scriptRunner: Pick<ScriptRunner, 'run'> | undefined;
  readonly samples: CrossingSamples;
  /** The replies and recorded calls that all attempts keep, and the memory of their waiting scripts. */
  readonly held: { bytes: number; suspendedBytes: number };
}

/** The keys of one partition that an older transaction had locked. */
export interface Contended {
  readonly partition: number;
  readonly keys: readonly DatabaseKey[];
}

export interface AttemptPlan {
  readonly request: CrossPartitionRequest;
  readonly routing: RoutingTable;
  readonly limits: ExecutionLimits;
  readonly phases: Phases;
  readonly id: string;
  /** Counts from 1. */
  readonly ordinal: number;
  readonly startedAtMs: number;
  readonly time: TransactionTime;
  /** The keys to lock before all others. */
  readonly contended: Contended | undefined;
  /** Whether the store's prefixes have changed since the attempt began. */
  hasSwitched(): boolean;
  /** Whether no attempt may start at this monotonic time. */
  readonly isExpired: (atMs: number) => boolean;
  /** Returns an error once the transaction has no time left. */
  overdue(): TransactionReply | undefined;
  onReply(reply: CrossPartitionReply): void;
  /** Nothing was changed. */
  onFailure(failure: TransactionReply, contended: Contended | undefined): void;
}

export class Attempt {
  private readonly drafts: Drafts;
  private readonly program: Program;
  private readonly placement: Placement;
  /** A draft is not durable, so `run` waits for no replica. The second phase confirms what it has read. */
  private readonly runFields: TransactionFields;
  private readonly scripts: ScriptReplay;
  private readonly rewinds = new Rewinds();
  private readonly samples: readonly AttemptSample[];
  /** The commands for after the commit that stay at the gateway. */
  private afterCommit: Uint8Array = NO_BYTES;
  private heldBytes = 0;
  private suspendedBytes = 0;
  private workingSinceMs: number;
  private isCommitting = false;

  constructor(
    private readonly parts: AttemptParts,
    private readonly plan: AttemptPlan,
  ) {
    const { commands, options, sender, resolver, scriptRunner: runner, lua, clock, rng } = parts;
    const { request, routing, limits, id, startedAtMs } = plan;
    const { storeId, trace, tracker, author } = request;
    const { maxBytes } = options.transactions;
    this.workingSinceMs = clock.monotonicMs();
    plan.time.beginAttempt(this.workingSinceMs);
    const discard = (partition: number): void => resolver.discard({ storeId, id }, partition);
    this.drafts = new Drafts({
      sender,
      clock,
      id,
      startedAtMs,
      onlyReads: request.onlyReads === true,
      time: isUsed('transactionTimes', routing.table.featureLevel) ? plan.time : undefined,
      discard,
      onCall: (call) => this.samples.forEach((sample) => sample.add(call)),
    });
    this.placement = {
      partitionOf: (buffer, offset, length) => routing.partitionOf(storeId, buffer, offset, length),
      partitionCount: routing.partitionCount,
      maxBytes,
      namesMoves: author !== undefined,
      randomU32: rng.nextU32(),
    };
    const { hold, setSuspendedBytes, mayContinue, onKilled } = this;
    this.scripts = new ScriptReplay({
      runner,
      lua,
      storeId,
      clock,
      limits,
      maxBytes,
      hold,
      setSuspendedBytes,
      mayContinue,
      onKilled,
    });
    this.program = new Program(commands, this.placement, this.scripts, this.drafts, this.rewinds);
    this.samples = AttemptSample.draw(request, this.program, parts.samples);
    this.runFields = { storeId, levelFlags: AT_ONE, trace, tracker, author };
  }

  get luaMs(): number {
    return this.scripts.spentMs;
  }

  get hasLocks(): boolean {
    return this.drafts.hasLocks;
  }

  /** Returns for how long the attempt has been working with locks. Call this periodically. */
  workingMs(nowMs: number): number {
    if (!this.drafts.isWorking(nowMs - WORK_GAP_SHARE * this.parts.options.requestTimeoutMs))
      this.workingSinceMs = nowMs;
    return nowMs - this.workingSinceMs;
  }

  start(): void {
    const { drafts, rewinds, program, hold, awaitLua, refusal } = this;
    const { contended, request } = this.plan;
    const execution = new Execution({
      drafts,
      rewinds,
      fields: this.runFields,
      members: request.members,
      keepsReplies: request.items.some(({ kind }) => kind === 'script'),
      watches: this.watches(),
      hold,
      awaitLua,
      refusal,
    });
    const run = (): void => {
      if (drafts.failure === undefined) this.beginPhase('run');
      execution.run(program.run(request.items), (error) => this.settleTime(error));
    };
    if (contended === undefined) return run();
    this.beginPhase('lock');
    execution.runAlone(program.lockSteps(contended.keys), run);
  }

  /** Whether no request has been answered since this time. */
  isSilentSince(sinceMs: number): boolean {
    return this.drafts.repliedAtMs < sinceMs;
  }

  /** Ends the attempt at once, unless its second phase has begun. */
  giveUp(): void {
    if (!this.isCommitting) this.drafts.abandon(errorReply(errorText('TRY_AGAIN')));
  }

  keepAlive(nowMs: number): void {
    const idleBeforeMs = nowMs - KEEP_ALIVE_SHARE * this.parts.options.transactions.lockTimeoutMs;
    this.drafts.keepAlive(this.runFields, idleBeforeMs);
  }

  /**
   * Aborts the attempt if it is in a script of this kind that began before the given time. A short script that has only
   * waited, perhaps for the one to be killed, continues. Returns whether it was aborted.
   */
  kill(kind: ScriptKind, beforeMs: number): boolean {
    const { current } = this.scripts;
    const hasWorked = this.luaMs >= KILLABLE_LUA_MS || this.drafts.itemCount >= KILLABLE_COMMANDS;
    const isHit = current !== undefined && hasWorked && current.beganMs <= beforeMs && kindOf(current.item) === kind;
    if (isHit) this.onKilled();
    return isHit;
  }

  private readonly onKilled = (): void => this.drafts.fail(errorReply(KILLED));

  private watches(): Map<number, WatchItem[]> {
    const watches = new Map<number, WatchItem[]>();
    for (const item of this.plan.request.items) {
      if (item.kind !== 'watch') continue;
      const partition = this.placement.partitionOf(item.key, 0, item.key.length);
      const items = watches.get(partition) ?? [];
      watches.set(partition, items);
      items.push(item);
    }
    return watches;
  }

  private readonly beginPhase = (phase: Phase): void => this.plan.phases.begin(phase, this.plan.ordinal);

  private readonly hold = (bytes: number): void => {
    this.heldBytes += bytes;
    this.parts.held.bytes += bytes;
  };

  private readonly setSuspendedBytes = (bytes: number): void => {
    this.parts.held.suspendedBytes += bytes - this.suspendedBytes;
    this.suspendedBytes = bytes;
  };

  private readonly mayContinue = (): boolean => {
    const failure = this.drafts.failure ?? this.plan.overdue();
    if (failure !== undefined) this.drafts.fail(failure);
    return failure === undefined;
  };

  /** The number of running transactions bounds these waits. */
  private readonly awaitLua = (done: () => void): void => this.parts.lua.scheduleFor(this.plan.request.storeId, done);

  private readonly refusal = (): TransactionReply | undefined => {
    const { maxBytes } = this.parts.options.transactions;
    if (this.heldBytes > maxBytes) return errorReply(errorText('TRANSACTION_TOO_LARGE'));
    const isCrowded = this.parts.held.bytes > SHARED_BYTES_FACTOR * maxBytes;
    if (isCrowded && this.heldBytes > SMALL_ATTEMPT_BYTES) return errorReply(errorText('BUSY'));
    if (this.suspendedBytes > 0 && this.parts.held.suspendedBytes - this.suspendedBytes > MAX_SUSPENDED_BYTES)
      return errorReply(errorText('BUSY'));
    return this.plan.overdue();
  };

  private settleTime(error: Uint8Array | undefined): void {
    const { drafts } = this;
    const { clock, timers } = this.parts;
    const { time, isExpired, request } = this.plan;
    const nowMs = clock.monotonicMs();
    if (drafts.failure === undefined && error === undefined && time.straddlesExpiry && request.isBlind !== true)
      drafts.fail(time.planRepeat(nowMs, isExpired) ? EXPIRED_MEANWHILE : errorReply(errorText('EXPIRY_UNSETTLED')));
    const waitMs = drafts.failure === undefined ? time.waitMs(nowMs) : 0;
    if (waitMs <= 0) return this.onProgramEnd(error);
    drafts.suspend(
      (done) => timers.after(waitMs, done),
      () => this.onProgramEnd(error),
    );
  }

  private onProgramEnd(error: Uint8Array | undefined): void {
    const { drafts, program, beginPhase } = this;
    const { request, id, phases } = this.plan;
    if (this.plan.hasSwitched()) drafts.fail(errorReply(errorText('KEY_MOVING')));
    else if (error !== undefined)
      drafts.fail({ status: 'error', hasChanges: false, replies: error, afterCommit: NO_BYTES });
    const failed = drafts.failure === undefined && request.abortsOnError === true ? program.failedItem() : undefined;
    if (failed !== undefined) drafts.fail(errorReply(failed));
    const refusal = drafts.failure === undefined ? this.sizeRefusal() : undefined;
    if (refusal !== undefined) drafts.fail(errorReply(refusal));
    if (drafts.failure !== undefined) return this.onResult({ outcome: 'aborted' });
    const { storeId, levelFlags, trace, tracker, awaitsParticipants = false } = request;
    this.isCommitting = true;
    new TwoPhaseCommit({
      sender: this.parts.sender,
      resolver: this.parts.resolver,
      order: this.parts.order,
      messages: this.takeMessages(),
      drafts,
      phases,
      id,
      fields: { storeId, levelFlags, trace, tracker },
      needsAllOwners: this.needsAllOwners,
      awaitsParticipants,
      hasSeveralClients: request.hasSeveralClients === true,
      beginPhase,
      onResult: (result) => this.onResult(result),
    }).start();
  }

  /** A shared commit gives the client all replies at once, so they must not exceed what it may have queued. */
  private sizeRefusal(): string | undefined {
    const { store, drafts, program } = this;
    const { request, routing } = this.plan;
    if (request.members !== undefined && program.replies.length > this.parts.options.pauseClientOutputBytes)
      return errorText('TRANSACTION_TOO_LARGE');
    const lacksMemory = store !== undefined && !fitsOwners([...drafts.byPartition.values()], routing, store.replicas);
    return lacksMemory ? outOfMemoryText(store) : undefined;
  }

  /** Returns the messages for the home to relay, and keeps the other commands. An attempt without a draft has no home. */
  private takeMessages(): Uint8Array | undefined {
    const { order } = this.parts;
    const { messages: queued } = this.plan.request;
    const ofScripts = this.program.afterCommit.written();
    this.afterCommit = queued === undefined ? ofScripts : concatBytes([ofScripts, queued]);
    if (this.afterCommit.length === 0 || !order.isRelaying || this.drafts.byPartition.size === 0) return undefined;
    const { messages, others } = splitMessages(this.afterCommit, order.maxRelayedBytes);
    if (messages.length === 0) return undefined;
    this.afterCommit = concatBytes(others);
    return concatBytes(messages);
  }

  private get store(): TableStore | undefined {
    const { request, routing } = this.plan;
    return routing.table.stores.find(({ id }) => id === request.storeId);
  }

  get needsAllOwners(): boolean {
    const level = consistencyOf(this.plan.request.levelFlags);
    if (level !== CONSISTENCY.store) return level === CONSISTENCY.all;
    return this.store?.consistency === 'all';
  }

  private onResult(result: CommitResult): void {
    const { phases, onReply, onFailure } = this.plan;
    this.hold(-this.heldBytes);
    this.setSuspendedBytes(0);
    if (result.outcome === 'aborted') {
      const failure = this.drafts.failure as TransactionReply;
      phases.end(errorWord(failure.replies, 0, failure.replies.length) || failure.status);
      return onFailure(failure, this.contended());
    }
    const { written } = result;
    const hasChanges = written.length > 0;
    phases.end(result.outcome === 'unknown' ? 'unknown' : undefined);
    if (result.outcome === 'unknown') {
      return onReply({ status: 'error', hasChanges, replies: result.error, afterCommit: NO_BYTES, written });
    }
    for (const sample of this.samples) sample.report(this.parts.samples, this.store);
    const { replies, onlyPartition } = this.program;
    onReply({
      status: 'done',
      hasChanges,
      replies: replies.written(),
      afterCommit: this.afterCommit,
      written,
      onlyPartition,
    });
  }

  /** Transactions that need the same keys choose the same partition, and so form one queue at its node. */
  private contended(): Contended | undefined {
    const [first] = this.drafts.conflicts.toSorted((a, b) => a.partition - b.partition);
    if (first?.request.kind !== 'run') return undefined;
    const keys = this.program.keysOf(first.request.items, first.partition);
    return keys.length === 0 ? undefined : { partition: first.partition, keys };
  }
}

/** Executes a single call: admits its command, runs the handler and records statistics. */
import {
  type Checkpoints,
  type CommandTable,
  type Cuts,
  dropReply,
  type EncodingThresholds,
  type EntryHistory,
  type ShardErasure,
  hcTx,
  type NodeSearch,
  type Outcome,
  type PartitionRelocation,
  type Request,
  requestOfWords,
  type StorageCommand,
  type StorageContext,
  type StoreReport,
  storeSentResult,
} from '#libs/commands';
import { hasNamedStores, isUsed, lastMarkerMs, type MemberStats } from '#libs/control/cluster';
import { BLANK_CHANGE_ID, type EventBatch, joinCommandRecords } from '#libs/data/events';
import { assertNever, BOUNDS, DecodeError, type ErrorCode, errorText } from '#libs/foundation/kernel';
import type { Clock, Digests, Logger } from '#libs/foundation/ports';
import { TimeShares } from '#libs/hosts/script-host';
import type { ReplyWriter } from '#libs/protocol/resp';
import {
  AGE_REQUESTS,
  type Attempt,
  beginReply,
  CONSISTENCY,
  consistencyOf,
  decodeAttempt,
  endReply,
  ExecuteReader,
  OPERATION_FLAGS,
  type ReceivedCommand,
  type ReceivedItem,
  REPLY_HEADER_BYTES,
  REPLY_STATUS,
  type ScannedCalls,
  type Tracker,
  TRANSACTION_REPLY_HEADER_BYTES,
  type TransactionRequest,
  type TransactionStatus,
  writeAge,
  writeTransactionStatus,
} from '#libs/protocol/wire';
import type { NodeCuts } from '../backup/node-cuts.js';
import type { AttemptRunner } from '../blocking/attempt-runner.js';
import { type Call, createScanner } from '../gateways/call.js';
import type { ReplyBudget } from '../gateways/reply-budget.js';
import type { StorageKeyspace } from '../keyspace/keyspace.js';
import type { NodeStores } from '../node/node-stores.js';
import type { StorageOptions } from '../context/options.js';
import type { ChangeTimes } from '../stores/change-times.js';
import type { ShardClock } from '../stores/shard-clock.js';
import type { SyncNeed } from '../replication/owner-syncs.js';
import type { AwaitedReplicas } from '../replication/reply-gate.js';
import type { Durability } from '../persistence/durability.js';
import type { StorageStatistics } from '../stats/statistics.js';
import { storeReports } from '../stores/store-report.js';
import type { StoreShards } from '../stores/store-shards.js';
import { OperationLog } from '../tracing/operation-log.js';
import type { OperationTraces } from '../tracing/operation-traces.js';
import type { KeyTracking } from '../tracking/key-tracking.js';
import {
  AWAITS_REPLICATION,
  CROWDED,
  type Interruption,
  REPLICATION_WAIT,
  withError,
} from '../transactions/interruption.js';
import type { NodeTransactions } from '../transactions/node-transactions.js';
import { isRepeatedAfterPause, TransactionPacer } from '../transactions/transaction-pacer.js';
import { TransactionExecution } from '../transactions/transaction-execution.js';
import type { NodeRelocations } from '../relocation/node-relocations.js';
import type { CostReports } from './cost-reports.js';
import { awaitsSweep, isFenced } from './placement-fence.js';
import { ReplyEstimator } from './reply-estimator.js';
import { readsOnlyHistory } from './waiting-operations.js';
import type { NodeIndexes } from '../search/node-indexes.js';

const MINUS = 0x2d;
const SCRATCH_BYTES = 64 * 1024;
/** Flow control assumes this length for the reply of a transaction, whose commands are not known in advance. */
const TRANSACTION_REPLY_BYTES = 32 * 1024;
const NO_OFFSET = -1;
const NO_NAMES: readonly string[] = [];
const NO_REQUEST = requestOfWords([]);

/**
 * The operation was not executed, and its gateway must send it again. `deferred`: its link has no budget for the reply, or
 * the node paces such operations. `crowded`: too many operations wait for the same resource.
 */
export type Execution = Outcome | 'deferred' | 'crowded';

/** Ends a read whose reply has outgrown its limit. */
class ReplyTooLarge extends Error {}
/** Ends a read whose reply is huge and may not be built yet. */
class ReplyMustWait extends Error {}

export interface OperationExecutorParts {
  readonly commands: CommandTable;
  readonly keyspace: StorageKeyspace;
  readonly events: EventBatch;
  readonly attempts: AttemptRunner;
  readonly tracking: KeyTracking;
  readonly transactions: NodeTransactions;
  readonly reply: ReplyWriter;
  readonly options: StorageOptions;
  readonly nodeStores: NodeStores;
  readonly changeTimes: ChangeTimes;
  readonly statistics: StorageStatistics;
  readonly traces: OperationTraces;
  readonly cuts: NodeCuts;
  readonly relocations: NodeRelocations;
  readonly indexes: NodeIndexes;
  readonly costs: CostReports;
  readonly clock: Clock;
  readonly digests: Digests | undefined;
  readonly logger: Logger;
  readonly durability: Durability;
  readonly shardClock: ShardClock;
  readonly latestMs: () => number;
  readonly nodeStats: (storeId?: number) => MemberStats;
  /** Whether the node holds a huge reply for any gateway. */
  readonly isSendingHugeReply: () => boolean;
}

/** Executes one operation against a store and writes its reply record. It is also the context of every command. */
export class OperationExecutor implements StorageContext {
  database = 0;
  nowMs = 0;
  /** The operation's command, or the current command of its transaction. */
  request: Request = NO_REQUEST;
  readonly limits: { readonly maxValueBytes: number };
  readonly keyspace: StorageKeyspace;
  readonly reply: ReplyWriter;
  readonly nodeStats: (storeId?: number) => MemberStats;
  readonly digests: Digests | undefined;
  readonly log: OperationLog;
  readonly storeReports = (): readonly StoreReport[] =>
    storeReports(this.nodeStores.byId.values(), this.nodeStores.entryHistory);
  readonly resetStatistics = (): void => this.nodeStores.resetStatistics();
  private readonly attempts: AttemptRunner;
  isInScript = false;
  sendsResult = false;
  /** Set while an operation with a ticket for each key runs. */
  onKeyEnd: StorageContext['endKey'] | undefined = undefined;
  private readonly tracking: KeyTracking;
  private readonly transactions: NodeTransactions;
  private readonly events: EventBatch;
  private readonly options: StorageOptions;
  private readonly nodeStores: NodeStores;
  private readonly changeTimes: ChangeTimes;
  private readonly statistics: StorageStatistics;
  private readonly traces: OperationTraces;
  private readonly nodeCuts: NodeCuts;
  private readonly relocations: NodeRelocations;
  private readonly indexes: NodeIndexes;
  private readonly costs: CostReports;
  private readonly logger: Logger;
  private readonly durability: Durability;
  private readonly shardClock: ShardClock;
  private readonly latestMs: () => number;
  private readonly isSendingHugeReply: () => boolean;
  private deferralStatus: number = REPLY_STATUS.deferred;
  private awaitedKeys = NO_NAMES;
  private awaited: AwaitedReplicas | undefined;
  private readonly pacer = new TransactionPacer();
  private readonly shares = new TimeShares();
  private readonly executes = new ExecuteReader();
  private readonly site = new TransactionExecution(this);
  /** The end of the last transaction's record. A transaction that begins there shares the reading of the clock. */
  private transactionEnd = NO_OFFSET;
  private readonly clock: Clock;
  private readonly estimator = new ReplyEstimator();
  /** The running call, and the offset of its reply. */
  private running: Call | undefined;
  private bodyAt = 0;
  /** The last reply record of a run: its offset, its first call, and the index after the last call that it answers. */
  private readonly runReply = { calls: undefined as ScannedCalls | undefined, at: 0, first: 0, end: 0 };
  private readonly scratchBuffer = new Uint8Array(SCRATCH_BYTES);

  constructor(parts: OperationExecutorParts) {
    this.keyspace = parts.keyspace;
    this.reply = parts.reply;
    this.nodeStats = parts.nodeStats;
    this.attempts = parts.attempts;
    this.tracking = parts.tracking;
    this.transactions = parts.transactions;
    this.events = parts.events;
    this.options = parts.options;
    this.nodeStores = parts.nodeStores;
    this.changeTimes = parts.changeTimes;
    this.statistics = parts.statistics;
    this.traces = parts.traces;
    this.nodeCuts = parts.cuts;
    this.relocations = parts.relocations;
    this.indexes = parts.indexes;
    this.costs = parts.costs;
    this.logger = parts.logger;
    this.clock = parts.clock;
    this.digests = parts.digests;
    this.durability = parts.durability;
    this.shardClock = parts.shardClock;
    this.latestMs = parts.latestMs;
    this.isSendingHugeReply = parts.isSendingHugeReply;
    this.limits = { maxValueBytes: parts.options.maxValueBytes };
    const { commands, options } = parts;
    this.log = new OperationLog({ ports: parts, nodeId: options.nodeId, commands, scanner: createScanner(options) });
    this.reply.beforeGrowth = (length) => this.checkReplyLength(length + this.reply.zeroCopyBytes - this.bodyAt);
  }

  get nodeId(): string {
    return this.options.nodeId;
  }

  get isInTransaction(): boolean {
    return this.transactions.workspace.isOpen;
  }

  get aheadMs(): number {
    return this.shardClock.aheadMs;
  }

  get encodingThresholds(): EncodingThresholds {
    return this.nodeStores.encodingThresholds;
  }

  get featureLevel(): number {
    return this.keyspace.scope.ownership.applied!.featureLevel;
  }

  get history(): EntryHistory | undefined {
    const { nodeStores, keyspace, request, database, nowMs } = this;
    const { store, partitions } = keyspace.scope;
    const awaitKey = (name: string): void => void (this.awaitedKeys = [name]);
    const { author } = this.events.signer;
    const asked = { store, partition: partitions[0], request, database, nowMs, author, awaitKey };
    return nodeStores.entryHistory?.of({ ...asked, waitsAlone: readsOnlyHistory(this.running?.command) });
  }

  get erasure(): ShardErasure {
    const { definition, engine, tier } = this.keyspace.scope.store;
    return {
      latestMs: this.latestMs(),
      markerMs: lastMarkerMs(definition),
      hasHistory: definition.historyMs > 0,
      hasExpired: (byMs) => engine.collector.isDue(byMs) || tier?.keys.collector.isDue(byMs) === true,
    };
  }

  get cuts(): Cuts {
    return this.nodeCuts.of(this.keyspace.scope);
  }

  get relocation(): PartitionRelocation {
    return this.relocations.of(this.keyspace.scope);
  }

  get search(): NodeSearch {
    return this.indexes.of(this.keyspace.scope);
  }

  get checkpoints(): Checkpoints {
    return this.durability.checkpoints;
  }

  /** Replies 0, which is correct without replicas. With replicas, ReplyGate holds the reply and replaces the count. */
  awaitReplicas(count: number, timeoutMs: number, ignored: readonly string[]): void {
    this.awaited = { count, timeoutMs, ignored };
    this.reply.integer(0);
  }

  endKey(count?: number): void {
    this.onKeyEnd?.(count);
  }

  /** Returns and clears what the last operation passed to {@link awaitReplicas}. */
  takeAwaited(): AwaitedReplicas | undefined {
    const { awaited } = this;
    this.awaited = undefined;
    return awaited;
  }

  /** Returns and clears whether the last operation's reply must hold after a power cut. */
  takeSyncNeed(): SyncNeed {
    const { syncNeed } = this.site;
    this.site.syncNeed = 'none';
    return syncNeed;
  }

  /** Returns and clears the names of the keys that the last operation waits for, besides its own key arguments. */
  takeAwaitedKeys(): readonly string[] {
    const { awaitedKeys } = this;
    this.awaitedKeys = NO_NAMES;
    return awaitedKeys;
  }

  /** Returns and clears the reply status for an operation that is being deferred. */
  takeDeferralStatus(): number {
    const status = this.deferralStatus;
    this.deferralStatus = REPLY_STATUS.deferred;
    return status;
  }

  /** A large buffer is allocated per call, so that one large value does not pin that memory. */
  scratch(bytes: number): Uint8Array {
    return bytes <= SCRATCH_BYTES ? this.scratchBuffer : new Uint8Array(bytes);
  }

  /**
   * Executes a call whose route has been checked. Writes a reply record only if the outcome is `done`. Otherwise the call
   * must be executed again later.
   */
  run(call: Call, nowMs: number, budget: ReplyBudget): Execution {
    if (call.traceOffset < 0 && !this.log.isOn) return this.runRecord(call, nowMs, budget);
    const { reply, traces, log } = this;
    const isTraced = call.traceOffset >= 0;
    const { notes } = this.nodeStores.remover;
    const logged = log.begin(call, call.store);
    if (isTraced) notes.trace = traces.beginExecution(call, call.store, logged?.fields.key);
    const outcome = this.runRecord(call, nowMs, budget);
    notes.trace = undefined;
    if (outcome !== 'done') {
      if (isTraced) traces.endExecution('postponed');
      if (logged !== undefined) log.onPostponed(logged, outcome);
      return outcome;
    }
    const failed = reply.buffer[this.bodyAt] === MINUS;
    const span = isTraced ? traces.endExecution(failed ? 'failed' : 'succeeded') : undefined;
    if (logged !== undefined) log.onExecuted(logged, !failed, span);
    return outcome;
  }

  private runRecord(call: Call, nowMs: number, budget: ReplyBudget): Execution {
    const { reply } = this;
    const lengthBefore = reply.length;
    const { continuesReply } = call;
    const at = continuesReply ? this.runReply.at : beginReply(reply);
    const bodyAt = reply.length;
    reply.version = call.flags & OPERATION_FLAGS.resp3 ? 3 : 2;
    this.database = call.database;
    this.nowMs = nowMs;
    this.running = call;
    this.bodyAt = bodyAt;
    const { signer } = this.events;
    if (call.flags & OPERATION_FLAGS.authored) signer.use(call.authorId, nowMs);
    let outcome: Execution;
    try {
      outcome = this.execute(call, budget);
    } catch (error) {
      this.running = undefined;
      reply.truncate(lengthBefore);
      return this.onThrown(call, error);
    } finally {
      signer.author = undefined;
      call.store?.tier?.endOperation();
    }
    this.running = undefined;
    if (outcome !== 'done') {
      reply.truncate(lengthBefore);
      return outcome;
    }
    const length = reply.length + reply.zeroCopyBytes - bodyAt;
    endReply(reply, at, call.operationId, continuesReply ? REPLY_STATUS.executedRun : REPLY_STATUS.executed);
    if (call.run !== undefined) this.noteRunReply(call, call.run, at, length);
    budget.onReply(call, length);
    if (reply.buffer[bodyAt] === MINUS && call.command !== undefined) this.statistics.errors[call.commandId]++;
    return outcome;
  }

  private noteRunReply({ index, firstIndex }: Call, calls: ScannedCalls, at: number, length: number): void {
    const { runReply } = this;
    calls.setReplyLength(index, length);
    if (runReply.calls !== calls) runReply.calls = calls;
    runReply.at = at;
    runReply.first = firstIndex;
    runReply.end = index + 1;
  }

  /** Call this before a frame of replies is sent. The calls that a run's record does not answer become another operation. */
  endRunReply(): void {
    const { runReply } = this;
    runReply.calls?.cut(runReply.first, runReply.end);
    runReply.calls = undefined;
    this.transactionEnd = NO_OFFSET;
  }

  /** Releases what consecutive transactions share. Call this at the end of a turn. */
  endSeries(): void {
    this.transactions.workspace.endSeries();
    this.executes.clear();
    this.transactionEnd = NO_OFFSET;
  }

  /** Writes an error in a record of its own, unless the call must be deferred. */
  private onThrown(call: Call, error: unknown): Execution {
    if (error instanceof ReplyMustWait) {
      this.deferralStatus = REPLY_STATUS.needsGrant;
      this.statistics.operations[call.commandId]--;
      return 'deferred';
    }
    const isTooLarge = error instanceof ReplyTooLarge && call.flowId !== 0;
    this.bodyAt = this.reply.length + REPLY_HEADER_BYTES;
    this.writeError(call, this.failureText(call, error), isTooLarge ? REPLY_STATUS.tooLarge : REPLY_STATUS.executed);
    if (call.command !== undefined) this.statistics.errors[call.commandId]++;
    return 'done';
  }

  /**
   * Only a read can be ended halfway and run again. A write to a collection is ended at the limit too: a pop replies before
   * it changes anything, and what a stream has delivered stays pending. A write to a string returns at most one value.
   * An operation without a flow is limited to what a frame can carry.
   */
  private checkReplyLength(length: number): void {
    const { running } = this;
    const command = running?.command;
    if (running === undefined || command === undefined) return;
    const isRead = command.flags.includes('readonly');
    if (!isRead && (command.group === 'string' || command.group === 'hypercache')) return;
    if (length > (running.maxReplyBytes || BOUNDS.maxAssemblyBytes)) throw new ReplyTooLarge();
    if (!isRead || length <= BOUNDS.hugeReplyBytes || running.flowId === 0) return;
    if (!running.isGranted || this.isSendingHugeReply()) throw new ReplyMustWait();
  }

  private execute(call: Call, budget: ReplyBudget): Execution {
    const { command, store, request, database } = call;
    if (command === undefined || store === undefined || call.scannedBytes === 0) return this.refuseUnusable(call);
    const { keyspace, events } = this;
    if (store.factor <= keyspace.scope.ownership.lastPlace && command.ignoresEntries !== true) {
      const outcome = this.checkStoreIsHeld(call, store);
      if (outcome !== undefined) return outcome;
    }
    const hasMore = call.scannedBytes !== call.commandLength;
    if (hasMore && command === hcTx) return this.executeTransaction(call, store, budget);
    if (isTooWeak(call, store) && command.ignoresEntries !== true) return this.interrupt(withError('LEVEL_TOO_WEAK'));
    if (store.awaitsHistory && call.flowId !== 0 && command.flags.includes('write')) return 'deferred';
    if (this.transactions.workspace.isCarrying && command.flags.includes('write')) this.endSeries();
    const asksAge = hasMore && command.route === 'split';
    const attempt = hasMore && !asksAge ? attemptOf(call) : undefined;
    if (store.homes !== undefined) {
      if (isFenced(call, command, store)) return this.refuseFenced(call, store, attempt);
      if (call.flowId !== 0 && awaitsSweep(command, store)) return 'deferred';
    }
    const row = attempt?.mode === 'undo' ? allowedWhenFull(command) : command;
    const { admission } = this.transactions;
    const interruption =
      (admission.isClear(store) ? undefined : this.admit(call, row, store)) ??
      admission.revokeLeases(store, command, request);
    if (interruption !== undefined) return this.interrupt(interruption);
    if (store.frameOperations++ === 0) {
      this.nodeStores.enterFrame(store, call.partition);
      this.shares.enter(store.definition.id);
    }
    this.request = request;
    keyspace.bind(store, request, database, call.partition, this.nowMs);
    if (asksAge) keyspace.scope.hasMetExpired = false;
    if (call.routeCount > 0) this.addPartitions(call, command);
    if (asksAge && call.buffer[call.commandOffset + call.scannedBytes] === AGE_REQUESTS.only)
      return this.replyAge(call, store);
    if (budget.mayDefer(call) && !budget.allows(call, this.estimator.estimate(command, this))) return 'deferred';
    store.engine.expectPrefetched(call.prefetchedFrom, call.prefetchedTo);
    const { length: eventsAt, count: changesBefore } = events;
    const outcome = attempt === undefined ? this.runCommand(call, command, false) : this.runAttempt(attempt, row);
    if (outcome === 'needs-transaction') return this.runAsTransaction(call, store, budget);
    if (events.count > changesBefore + 1 && call.routeCount === 0) {
      joinCommandRecords(events, eventsAt, call.storeId, call.partition);
    }
    if (!keyspace.awaitsMemory) return asksAge && outcome === 'done' ? this.addAge(call, store) : outcome;
    this.statistics.operations[call.commandId]--;
    return keyspace.awaitsReplication ? this.interrupt(AWAITS_REPLICATION) : 'wait-memory';
  }

  /** The lookups remove the keys that have expired, which counts as a change. */
  private replyAge(call: Call, store: StoreShards): 'done' {
    for (let i = 1; i < call.request.count; i++) this.keyspace.lookupInDatabase(i, call.database);
    this.reply.ok();
    return this.addAge(call, store);
  }

  private addAge({ database, request }: Call, store: StoreShards): 'done' {
    const { reply } = this;
    const ageMs = this.keyspace.scope.hasMetExpired ? 0 : this.changeTimes.ageMs(store, database, request);
    if (reply.buffer[this.bodyAt] !== MINUS) writeAge(reply, ageMs);
    return 'done';
  }

  /** The error tells a blocked client's gateway that the attempt has never run here. */
  private refuseFenced({ partition }: Call, store: StoreShards, attempt: Attempt | undefined): 'done' {
    if (attempt === undefined || !this.attempts.repeatReply(attempt, store, partition))
      this.reply.error(errorText('KEY_MOVING'));
    return 'done';
  }

  /** Throws DecodeError if the call is malformed. */
  private refuseUnusable({ command, commandId, store, storeId }: Call): 'done' {
    if (command === undefined) {
      this.reply.error(`ERR command id ${commandId} is unknown to this storage node: is its version older?`);
    } else if (store === undefined) {
      this.reply.error(`${errorText('UNKNOWN_STORE')}: it was dropped (its id was ${storeId}); SELECT another one`);
    } else throw new DecodeError('operation does not hold exactly one command');
    return 'done';
  }

  private addPartitions(call: Call, { route, keys }: StorageCommand): void {
    const { scope } = this.keyspace;
    for (let i = 0; i < call.routeCount; i++) scope.addPartition(call.routePartition(i));
    if (route === 'split') scope.orderByKeys(keys.step);
  }

  private admit(
    { flags, request, database, partition }: Call,
    command: StorageCommand,
    store: StoreShards,
  ): Interruption | undefined {
    if (this.transactions.admission.readsFromMemory(store, partition, command, request, database)) return undefined;
    const kind = (flags & OPERATION_FLAGS.replica) === 0 ? 'alone' : 'replica-read';
    return this.transactions.admission.admit(
      { kind, store, nowMs: this.nowMs, step: undefined },
      command,
      request,
      database,
    );
  }

  /** Writes the reply for an interruption, or notes what the call waits for. */
  private interrupt(interruption: Interruption): Execution {
    switch (interruption.kind) {
      case 'wait':
        if (interruption.names[0] === REPLICATION_WAIT && this.running?.flowId !== 0) return 'crowded';
        this.awaitedKeys = interruption.names;
        return interruption.outcome;
      case 'error':
        if (interruption === CROWDED && this.running?.flowId !== 0) return 'crowded';
        this.reply.error(interruption.text);
        return 'done';
      case 'status':
        writeTransactionStatus(this.reply, interruption.status, interruption.firstPartition);
        return 'done';
      default:
        return assertNever(interruption);
    }
  }

  /** Executes the transaction request that follows the call's command. */
  private executeTransaction(call: Call, store: StoreShards, budget: ReplyBudget): Execution {
    const { buffer, view, commandOffset, commandLength, scannedBytes } = call;
    const request = this.executes.read(buffer, view, commandOffset + scannedBytes, commandLength - scannedBytes);
    return this.runTransaction(call, store, budget, request);
  }

  /** In a cluster, the keys that the command needs may be anywhere, so its gateway runs the transaction. */
  private runAsTransaction(call: Call, store: StoreShards, budget: ReplyBudget): Execution {
    const { reply } = this;
    this.statistics.operations[call.commandId]--;
    if (this.options.isStandalone !== true) {
      this.deferralStatus = REPLY_STATUS.spans;
      return 'deferred';
    }
    const { buffer, commandOffset: offset, scannedBytes: length, database } = call;
    const item = { kind: 'command', database, isResp3: reply.version === 3, buffer, offset, length } as const;
    const at = reply.length;
    const outcome = this.runTransaction(call, store, budget, { kind: 'execute', spansAll: true, items: [item] });
    if (outcome === 'done' && reply.buffer[at] !== MINUS) dropReply(reply, at, at + TRANSACTION_REPLY_HEADER_BYTES);
    return outcome;
  }

  private runTransaction(
    call: Call,
    store: StoreShards,
    budget: ReplyBudget,
    request: TransactionRequest<ReceivedItem>,
  ): Execution {
    const { partition } = call;
    // The other requests are internal steps, which run at ONE and acknowledge nothing.
    if (isTooWeak(call, store) && (request.kind === 'execute' || request.kind === 'commit'))
      return this.interrupt(withError('LEVEL_TOO_WEAK'));
    const runsCommands = request.kind === 'execute' || request.kind === 'run';
    if (runsCommands && budget.mayDefer(call) && !budget.allows(call, TRANSACTION_REPLY_BYTES)) return 'deferred';
    const ticket = request.kind === 'execute' && call.flowId !== 0 ? request.ticket : undefined;
    if (ticket !== undefined && store.unloggedReplies.takeDeferral(ticket, true)) return 'deferred';
    const { pacer, shares } = this;
    const startedMs = call.recordOffset === this.transactionEnd ? pacer.settledAtMs : this.clock.monotonicMs();
    const isShared =
      runsCommands && this.nodeStores.byId.size > 1 && hasNamedStores(this.keyspace.scope.ownership.applied);
    if (isShared) shares.enter(store.definition.id);
    const isOverShare = isShared && shares.pauseMs(startedMs) > 0;
    const mustPause = runsCommands && (pacer.mustPause(startedMs) || isOverShare);
    // Only an operation of a flow can be deferred.
    if (runsCommands && (mustPause || store.awaitsHistory) && call.flowId !== 0) return 'deferred';
    if (isShared && mustPause && isUsed('timeShares', this.featureLevel)) {
      const pausedMs = isOverShare ? startedMs - shares.pausedAtMs : undefined;
      if (isRepeatedAfterPause(request, this.clock.wallMs(), pausedMs)) return this.interrupt(withError('STORE_BUSY'));
    }
    if (store.frameOperations++ === 0) this.nodeStores.enterFrame(store, partition);
    store.engine.expectPrefetched(call.prefetchedFrom, call.prefetchedTo);
    const { site } = this;
    site.store = store;
    site.ownership = this.keyspace.scope.ownership;
    site.partition = partition;
    site.partitions = call.routeCount > 0 && !runsCommands ? call.partitions() : undefined;
    site.nowMs = this.nowMs;
    site.startedMs = startedMs;
    site.gatewayId = budget.gatewayId;
    site.flowId = call.flowId;
    site.timeoutMs = call.deadlineMs;
    const tracker = call.tracker();
    const { signer } = this.events;
    if (runsCommands && signer.author !== undefined) signer.changeId = BLANK_CHANGE_ID;
    try {
      const interruption =
        tracker === undefined
          ? this.transactions.handle(site, request)
          : this.handleTracked(tracker, request, !runsCommands);
      if (interruption === undefined) return 'done';
      if (interruption.kind === 'status' && runsAgain(call, interruption.status))
        budget.fence(call, this.clock.monotonicMs());
      return this.interrupt(interruption);
    } finally {
      this.isInScript = this.sendsResult = false;
      signer.changeId = signer.pair = undefined;
      if (runsCommands) pacer.onEnd(this.clock.monotonicMs());
      if (isShared) shares.onEnd(pacer.settledAtMs);
      this.transactionEnd = runsCommands ? call.recordOffset + call.recordLength : NO_OFFSET;
    }
  }

  /** Separate, so that only the transactions of tracking clients allocate the closure. */
  private handleTracked(
    tracker: Tracker,
    request: TransactionRequest<ReceivedItem>,
    runsNothing: boolean,
  ): Interruption | undefined {
    return this.tracking.attribute(tracker, () => this.transactions.handle(this.site, request), runsNothing);
  }

  /** Runs one command of the current operation's transaction, to which the keyspace has been bound. */
  runInTransaction(command: StorageCommand, item: ReceivedCommand | undefined): Outcome {
    const { request, database, nowMs } = this.keyspace.scope;
    this.request = request;
    this.database = database;
    this.nowMs = nowMs;
    this.isInScript = item === undefined || item.isInScript === true;
    const result = item?.result;
    this.sendsResult = result === 'wanted';
    const row = typeof result === 'object' ? storing(command, result) : command;
    return this.runCommand(this.running as Call, row, item?.isSilent === true);
  }

  onExported(storeId: number, key: Uint8Array): void {
    const tracker = this.running?.tracker();
    if (tracker !== undefined) this.tracking.track(tracker, storeId, key, 0, key.length);
  }

  onItemTimed(ordinal: number, ms: number): void {
    this.costs.addItem(ordinal, ms);
  }

  /** Every command runs here, once it has been admitted and the keyspace has been bound to it. */
  private runCommand(call: Call, command: StorageCommand, isSilent: boolean): Outcome {
    this.statistics.operations[command.id]++;
    const tracker = call.tracker();
    return tracker === undefined ? this.runHandler(command, isSilent) : this.runTracked(tracker, command, isSilent);
  }

  private runHandler(command: StorageCommand, isSilent: boolean): Outcome {
    const { keyspace } = this;
    const { keyspaceEvents } = this.nodeStores;
    this.events.signer.commandId = command.id;
    keyspace.scope.command = command;
    keyspace.scope.readsHeads = command.ignoresValue === true || command.countsElements === true;
    keyspace.reportMutationsTo(isSilent ? undefined : keyspaceEvents);
    if (keyspaceEvents === undefined) return command.execute(this);
    if (!isSilent) return keyspaceEvents.execute(command, this, keyspace.scope.store);
    const outcome = command.execute(this);
    keyspaceEvents.skipEvents();
    return outcome;
  }

  /** Separate, so that only the commands of tracking clients allocate the closure. */
  private runTracked(tracker: Tracker, command: StorageCommand, isSilent: boolean): Outcome {
    const storeId = this.keyspace.scope.store.definition.id;
    return this.tracking.run(tracker, command, storeId, this.request, () => this.runHandler(command, isSilent));
  }

  /** Separate, so that only blocking commands allocate the closure. */
  private runAttempt(attempt: Attempt, command: StorageCommand): Outcome {
    this.statistics.operations[command.id]++;
    return this.attempts.run(attempt, command, () => this.runHandler(command, false));
  }

  /**
   * This node may lead a partition without holding a store that has a low replication factor. The operation then waits
   * for a leadership transfer, or fails if no owner of the store is reachable. Returns undefined if it can run here.
   */
  private checkStoreIsHeld(call: Call, { factor }: StoreShards): Outcome | undefined {
    const { places, firstPlaces } = this.keyspace.scope.ownership;
    const lacking = call.partitions().filter((partition) => places[partition] >= factor);
    if (lacking.length === 0) return undefined;
    if (lacking.every((partition) => firstPlaces[partition] < factor)) return 'wait-copy';
    this.reply.error(errorText('COPIES_AWAY'));
    return 'done';
  }

  /** Begins the revocations that a call will need once it runs. */
  revokeAhead({ command, store, request, scannedBytes }: Call): void {
    if (command !== undefined && store !== undefined && scannedBytes > 0)
      this.transactions.admission.revokeLeases(store, command, request);
  }

  /** Writes an error reply without executing the operation. `details` follows the error's text. */
  refuse(call: Call, code: ErrorCode, details?: string): void {
    this.writeError(
      call,
      details === undefined ? errorText(code) : `${errorText(code)}: ${details}`,
      REPLY_STATUS.executed,
    );
  }

  private writeError(call: Call, text: string, status: number): void {
    call.leaveRun();
    const at = beginReply(this.reply);
    this.reply.error(text);
    endReply(this.reply, at, call.operationId, status);
  }

  /** Counts and logs what a command has thrown, and returns the error for its client. */
  private failureText(call: Call, error: unknown): string {
    if (error instanceof ReplyTooLarge) return errorText('REPLY_OVER_LIMIT');
    if (error instanceof DecodeError) {
      this.statistics.malformedFrames++;
      return `ERR malformed operation: ${error.message}`;
    }
    this.statistics.internalErrors++;
    const name = call.command?.name ?? String(call.commandId);
    this.logger.log('ERROR', 'STORAGE_ENGINE', 'command failed', { operation: name, error, success: false });
    return errorText('INTERNAL');
  }
}

/** Whether the gateway will run the transaction again, and relies on this node to defer the later operations of its flow. */
function runsAgain({ flowId, flags }: Call, status: TransactionStatus): boolean {
  if (status === 'spans') return (flags & OPERATION_FLAGS.ordered) !== 0;
  return status === 'unknown-script' && flowId !== 0;
}

/** The command with a handler that only stores its result. Its notifications and signature keep the command's name. */
function storing(command: StorageCommand, result: Uint8Array): StorageCommand {
  return { ...command, execute: (context) => storeSentResult(context, result) };
}

/** Elements that are pushed back were in the store before, so they may use its overdraft. */
function allowedWhenFull(command: StorageCommand): StorageCommand {
  return { ...command, flags: command.flags.filter((flag) => flag !== 'denyoom') };
}

function isTooWeak(call: Call, store: StoreShards): boolean {
  return store.isDurable && consistencyOf(call.flags) === CONSISTENCY.one;
}

function attemptOf({ buffer, commandOffset, commandLength, scannedBytes }: Call): Attempt {
  return decodeAttempt(buffer, commandOffset + scannedBytes, commandLength - scannedBytes);
}

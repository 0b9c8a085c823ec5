/** Runs admitted operations and decides when their replies are sent. */
import type { Outcome } from '#libs/commands';
import { type EventBatch, markAwaited } from '#libs/data/events';
import { BOUNDS } from '#libs/foundation/kernel';
import { asLongWork, type Clock, type LongWork } from '#libs/foundation/ports';
import type { ReplyWriter } from '#libs/protocol/resp';
import {
  beginRepliesFrame,
  beginReply,
  endReply,
  finishRepliesFrame,
  OPERATION_FLAGS,
  type OperationsReader,
  readIntroductions,
  storeCell,
} from '#libs/protocol/wire';
import type { HeldOperation, HeldOperations } from '../blocking/held-operations.js';
import type { Call } from '../gateways/call.js';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { ReplyFrames } from '../gateways/reply-frames.js';
import type { NodeStores } from '../node/node-stores.js';
import type { Durability } from '../persistence/durability.js';
import type { ReplyGate } from '../replication/reply-gate.js';
import type { StorageStatistics } from '../stats/statistics.js';
import { isLeaseName } from '../stores/key-name.js';
import type { ShardClock } from '../stores/shard-clock.js';
import type { OperationTraces } from '../tracing/operation-traces.js';
import type { KeyTracking } from '../tracking/key-tracking.js';
import type { CostReports } from './cost-reports.js';
import type { FrameCalls } from './frame-calls.js';
import type { LeasedReads } from './leased-reads.js';
import type { OperationAdmission } from './operation-admission.js';
import type { Execution, OperationExecutor } from './operation-executor.js';
import type { ReplicaReadHandler } from './replica-read-handler.js';
import type { TableView } from './table-view.js';
import type { TicketedCalls } from './ticketed-calls.js';
import type { WaitDeadlines } from './wait-deadlines.js';
import { type LeaseWait, usesOtherKeys, type WaitingOperation, type WaitingOperations } from './waiting-operations.js';

/** An operation that has met new leases this often, as a script with random keys does, revokes its whole store. */
const MAX_LEASE_ROUNDS = 4;

export interface OperationRunnerParts {
  readonly clock: Clock;
  readonly shardClock: ShardClock;
  readonly table: TableView;
  readonly nodeStores: NodeStores;
  readonly events: EventBatch;
  readonly durability: Durability;
  readonly statistics: StorageStatistics;
  readonly reply: ReplyWriter;
  readonly replyFrames: ReplyFrames;
  readonly calls: FrameCalls;
  readonly admission: OperationAdmission;
  readonly executor: OperationExecutor;
  readonly ticketed: TicketedCalls;
  readonly leasedReads: LeasedReads;
  readonly replicaReads: ReplicaReadHandler;
  readonly waiting: WaitingOperations;
  readonly held: HeldOperations;
  readonly deadlines: WaitDeadlines;
  readonly traces: OperationTraces;
  readonly costs: CostReports;
  readonly tracking: Pick<KeyTracking, 'flush'>;
  readonly work: LongWork;
  /** Called when the turn's events are complete. */
  endTurn(): void;
}

/**
 * Runs operations in order and sends their replies. An operation has one of four results: its reply joins the current
 * frame, the reply gate holds its reply until replicas acknowledge, it enters a wait queue and runs again later, or it
 * is deferred to the gateway.
 */
export class OperationRunner {
  private gate: ReplyGate | undefined;
  /** Whether the log's backpressure refuses the current frame or resumed operation. */
  private isLogFull = false;
  /** When the current frame arrived. */
  private receivedAtMs = 0;
  /** When the current turn began. */
  private beginMs = 0;

  constructor(private readonly parts: OperationRunnerParts) {}

  attachReplication(gate: ReplyGate): void {
    this.gate = gate;
  }

  /**
   * Runs the operations of an opened frame as one turn. Throws DecodeError, after replying to those that ran. It is a
   * closure, so that V8 compiles the parts of the request path as constants.
   */
  readonly runFrame = (link: GatewayLink, frame: OperationsReader, receivedAtMs = link.lastSeenMs): void => {
    const { clock, shardClock, admission, calls, held, reply } = this.parts;
    const nowMs = shardClock.nowMs();
    const beginMs = (this.beginMs = clock.monotonicMs());
    const { incarnation } = frame;
    this.receivedAtMs = receivedAtMs;
    this.parts.executor.log.readLevel();
    this.isLogFull = admission.isLogFull(frame.buffer.length);
    link.budget.beginFrame();
    beginRepliesFrame(reply);
    let count = 0;
    this.parts.work.begin('command');
    try {
      calls.begin(frame);
      this.learnAuthors(frame);
      for (let call = calls.next(); call !== undefined; call = calls.next()) {
        if (!held.hold(link, call) && this.run(link, call, nowMs, undefined) && !call.continuesReply) count++;
        if (reply.length + reply.zeroCopyBytes < BOUNDS.flushFrameBytes) continue;
        this.sendReplies(link, incarnation, count);
        beginRepliesFrame(reply);
        count = 0;
      }
    } finally {
      try {
        if (count > 0) this.sendReplies(link, incarnation, count);
      } finally {
        this.parts.work.end();
        calls.end();
      }
      this.endTurn(beginMs, nowMs);
    }
  };

  private learnAuthors({ introductions }: OperationsReader): void {
    if (introductions === undefined) return;
    for (const { id, details, seesAuthors } of readIntroductions(introductions))
      this.parts.events.signer.introduce(id, details).seesAuthors = seesAuthors;
  }

  /** Runs dequeued operations as one turn. Those that still have to wait are queued again. */
  resume(operations: readonly WaitingOperation[]): void {
    if (operations.length > 0) asLongWork(this.parts.work, 'command', () => this.runResumed(operations));
  }

  private runResumed(operations: readonly WaitingOperation[]): void {
    const { clock, shardClock, admission, waiting, reply } = this.parts;
    const nowMs = shardClock.nowMs();
    const beginMs = (this.beginMs = clock.monotonicMs());
    this.receivedAtMs = beginMs;
    this.parts.executor.log.readLevel();
    let count = 0;
    for (const [nth, operation] of operations.entries()) {
      const { link, incarnation } = operation;
      if (incarnation !== link.incarnation) continue;
      if (count === 0) beginRepliesFrame(reply);
      const call = waiting.open(operation);
      if (operation.leaseWait !== undefined)
        this.countLeaseWait(call.storeId, 0, beginMs - operation.leaseWait.sinceMs);
      this.isLogFull = admission.isLogFull(call.recordLength);
      if (this.run(link, call, nowMs, operation)) count++;
      const next = operations.at(nth + 1);
      const sharesFrame = next?.link === link && next.incarnation === incarnation;
      if (count === 0 || (sharesFrame && reply.length + reply.zeroCopyBytes < BOUNDS.flushFrameBytes)) continue;
      this.sendReplies(link, incarnation, count);
      count = 0;
    }
    this.endTurn(beginMs, nowMs);
  }

  /**
   * Runs, as one turn, the oldest operations that were held for blocked clients, as long as they may run and their replies
   * fit one frame. Returns false if none may run.
   */
  runHeld(): boolean {
    const first = this.parts.held.peek();
    if (first !== undefined) asLongWork(this.parts.work, 'command', () => this.runHeldOf(first));
    return first !== undefined;
  }

  private runHeldOf({ link, incarnation }: HeldOperation): void {
    const { clock, shardClock, admission, held, reply } = this.parts;
    const nowMs = shardClock.nowMs();
    const beginMs = (this.beginMs = clock.monotonicMs());
    this.receivedAtMs = beginMs;
    link.budget.beginFrame();
    beginRepliesFrame(reply);
    let count = 0;
    for (let next = held.peek(); next?.link === link && next.incarnation === incarnation; next = held.peek()) {
      const call = held.take();
      this.isLogFull = admission.isLogFull(call.recordLength);
      if (incarnation === link.incarnation && this.run(link, call, nowMs, undefined)) count++;
      if (reply.length + reply.zeroCopyBytes >= BOUNDS.flushFrameBytes) break;
    }
    if (count > 0) this.sendReplies(link, incarnation, count);
    this.endTurn(beginMs, nowMs);
  }

  /** Runs a call. Returns true if its reply is in the current frame. */
  private run(link: GatewayLink, call: Call, nowMs: number, resumed: WaitingOperation | undefined): boolean {
    const { work, costs } = this.parts;
    work.setCommand(call.commandId);
    const isTimed = costs.begin(call);
    const isReplied =
      call.traceOffset < 0 ? this.dispatch(link, call, nowMs, resumed) : this.runTraced(link, call, nowMs, resumed);
    if (isTimed) costs.end(link, call);
    return isReplied;
  }

  private runTraced(link: GatewayLink, call: Call, nowMs: number, resumed: WaitingOperation | undefined): boolean {
    const { traces, reply } = this.parts;
    const replyAt = reply.length;
    traces.begin(link, call, this.receivedAtMs);
    const isReplied = this.dispatch(link, call, nowMs, resumed);
    if (isReplied) traces.onReplied(reply.buffer, replyAt);
    else traces.onWaiting();
    return isReplied;
  }

  private dispatch(link: GatewayLink, call: Call, nowMs: number, resumed: WaitingOperation | undefined): boolean {
    const { budget } = link;
    if (call.run !== undefined && call.store !== undefined && this.gate?.involvesReplicas(call, call.store) === true)
      call.leaveRun();
    if (budget.isFenced(call, resumed !== undefined)) return this.defer(link, call, false);
    if ((call.flags & OPERATION_FLAGS.replica) !== 0) {
      return this.parts.replicaReads.handle(call, nowMs, budget) || this.defer(link, call);
    }
    const { admission, waiting, reply, events } = this.parts;
    if (!admission.admit(link, call, this.isLogFull, this.beginMs)) return true;
    if (!admission.admitConsistency(call)) return true;
    if (resumed === undefined && waiting.wouldOvertake(link, call)) return this.defer(link, call, false);
    if (resumed?.isBehindFlow !== false && waiting.isFlowHeld(link, call)) {
      this.parts.executor.revokeAhead(call);
      return !this.enqueue(link, call, 'wait-key', 'flow', resumed);
    }
    const replyAt = reply.length;
    const eventsAt = events.length;
    if (call.asksForLease)
      return !this.parts.leasedReads.run(link, call, nowMs) || !this.holdReply(link, call, replyAt, events.length);
    const outcome = waiting.delaysFilterCopy(call) ? 'wait-key' : this.execute(link, call, nowMs);
    if (outcome === 'done') return !this.holdReply(link, call, replyAt, eventsAt);
    if (outcome === 'deferred') return this.defer(link, call);
    // The operations that wait already are what it waits for, so they still run.
    if (outcome === 'crowded') return this.defer(link, call, resumed !== undefined);
    const names = this.parts.executor.takeAwaitedKeys();
    if (waiting.wouldTangleFlow(link, call, names)) return this.defer(link, call);
    return !this.enqueue(link, call, outcome, names, resumed);
  }

  private execute({ budget }: GatewayLink, call: Call, nowMs: number): Execution {
    const { flags, store } = call;
    if ((flags & OPERATION_FLAGS.ticketed) === 0 || store === undefined)
      return this.parts.executor.run(call, nowMs, budget);
    return this.parts.ticketed.run(call, store, nowMs, budget);
  }

  /** Returns the operation to its gateway unexecuted, and fences its flow. */
  private defer(link: GatewayLink, call: Call, stopsWaiting = true): true {
    const { reply, executor } = this.parts;
    call.leaveRun();
    if (call.flowId !== 0) link.budget.fence(call, link.lastSeenMs, stopsWaiting);
    endReply(reply, beginReply(reply), call.operationId, executor.takeDeferralStatus());
    return true;
  }

  /** Moves the reply at `replyAt` from the frame to the gate if it must wait for replicas. Returns whether it did. */
  private holdReply(link: GatewayLink, call: Call, replyAt: number, eventsAt: number): boolean {
    const { gate } = this;
    const { store } = call;
    const { executor, reply, events } = this.parts;
    const awaited = executor.takeAwaited();
    const syncNeed = executor.takeSyncNeed();
    if (gate === undefined || store === undefined || call.run !== undefined) return false;
    if (awaited !== undefined) return gate.holdsForReplicas(call, store, link, reply, replyAt, awaited);
    const hasChanged = events.length !== eventsAt;
    const isHeld = gate.holds(call, store, link, reply, replyAt, hasChanged, syncNeed);
    if (isHeld) markAwaited(events, eventsAt);
    return isHeld;
  }

  /** Queues the operation; a resumed one keeps its deadlines. Returns false, with an error reply, if it cannot wait. */
  private enqueue(
    link: GatewayLink,
    call: Call,
    outcome: Outcome,
    names: readonly string[] | 'flow',
    resumed: WaitingOperation | undefined,
  ): boolean {
    const { waiting, deadlines, executor } = this.parts;
    call.leaveRun();
    // A failover could not repeat a waiting share if later operations had passed it in any of its partitions.
    const isShare = call.routeCount > 0 && (call.flags & OPERATION_FLAGS.ticketed) !== 0;
    if (isShare || usesOtherKeys(call)) link.budget.fence(call, link.lastSeenMs, false);
    const term = resumed ?? deadlines.termOf(call);
    const leaseWait = names !== 'flow' && names.some(isLeaseName) ? this.nextLeaseWait(call, resumed) : undefined;
    const awaitsTransfer = outcome === 'wait-copy';
    const isTooLate = awaitsTransfer && deadlines.isTooLateForTransfer(term);
    if (!isTooLate && waiting.add(call, link, term, names, leaseWait) !== undefined) return true;
    executor.refuse(call, awaitsTransfer ? 'COPIES_RETURNING' : 'NODE_BUSY');
    return false;
  }

  private nextLeaseWait({ storeId }: Call, resumed: WaitingOperation | undefined): LeaseWait {
    const rounds = (resumed?.leaseWait?.rounds ?? 0) + 1;
    if (rounds === 1) this.countLeaseWait(storeId, 1, 0);
    if (rounds > MAX_LEASE_ROUNDS) this.parts.nodeStores.leases.revoke(storeCell(storeId));
    return { sinceMs: this.beginMs, rounds };
  }

  private countLeaseWait(storeId: number, waits: number, ms: number): void {
    const { statistics, nodeStores } = this.parts;
    for (const each of [statistics, nodeStores.byId.get(storeId)?.statistics]) {
      if (each === undefined) continue;
      each.leaseWaits += waits;
      each.leaseWaitMs += ms;
    }
  }

  private sendReplies(link: GatewayLink, incarnation: number, count: number): void {
    const { reply, replyFrames, table, statistics, durability } = this.parts;
    this.parts.costs.pause();
    this.parts.executor.endRunReply();
    this.parts.tracking.flush();
    finishRepliesFrame(reply, incarnation, table.version, count);
    statistics.framesOut++;
    durability.reply(link.sender, replyFrames.copy(reply));
  }

  private endTurn(beginMs: number, nowMs: number): void {
    const { clock, nodeStores } = this.parts;
    this.parts.costs.pause();
    this.parts.executor.endSeries();
    this.parts.ticketed.endTurn();
    nodeStores.endFrame(clock.monotonicMs() - beginMs, nowMs);
    this.parts.endTurn();
  }
}

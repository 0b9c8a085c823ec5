/**
 * Executes the rebalancer's plan in batches. A move is in progress until its source's report is decided or it times
 * out. A primary change is in progress until the new primary reports that it serves.
 */
import {
  type ClusterEvent,
  type ClusterTable,
  isReachable,
  type MoveFinished,
  wantedOwners,
} from '#libs/control/cluster';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';
import type { LimitedLog } from '../context/limited-log.js';
import { ArchivePause } from './archive-pause.js';
import { FailedTargets } from './failed-targets.js';
import { MoveBatch } from './move-batch.js';
import { MoveWatch } from './move-watch.js';
import type { CoordinatorOptions } from '../context/options.js';
import type { Step } from './rebalance-steps.js';
import { Rebalancer } from './rebalancer.js';
import type { ReplicaLags } from './replica-lags.js';
import type { StateManager } from '../state/state-manager.js';

const CAUSES_OF_STEPS: ReadonlySet<ClusterEvent['type']> = new Set(['PartitionMoved', 'StoreDefined', 'StoreAltered']);

export interface RebalancingParts {
  readonly options: CoordinatorOptions;
  readonly stateManager: StateManager;
  readonly replicaLags: ReplicaLags;
  readonly log: LimitedLog;
  /** Returns how long a member has been absent. */
  absentMs(nodeId: string, nowMs: number): number;
}

interface PendingChange {
  readonly epoch: number;
  readonly untilMs: number;
}

export class Rebalancing {
  readonly moves: MoveWatch;
  private readonly rebalancer: Rebalancer;
  private readonly batch: MoveBatch;
  private readonly batchMs: number;
  private isDecidingBatch = false;
  private readonly failedTargets: FailedTargets;
  private readonly archivePause: ArchivePause;
  /** By partition. */
  private readonly changes = new Map<number, PendingChange>();
  /** The storage nodes that have returned and not caught up yet, each with the time until which changes wait for it. */
  private readonly returning = new Map<string, number>();
  private startAtMs: number;
  /** When the last round of steps began. */
  private roundAtMs = -Infinity;
  private maxChanges: number = COORDINATOR_BOUNDS.maxHandBacks;

  constructor(
    private readonly parts: RebalancingParts,
    nowMs: number,
  ) {
    const { options, replicaLags } = parts;
    this.rebalancer = new Rebalancer(replicaLags, options.ring);
    this.moves = new MoveWatch(options.moveTimeoutMs);
    // A finished move makes no progress, and must not time out while it waits.
    this.batchMs = Math.min(COORDINATOR_BOUNDS.moveBatchHeartbeats * options.heartbeatMs, options.moveTimeoutMs / 2);
    this.batch = new MoveBatch(this.batchMs);
    this.failedTargets = new FailedTargets(options.moveRetryMs);
    this.archivePause = new ArchivePause(parts.log);
    this.startAtMs = nowMs + options.rebalanceDelayMs;
  }

  /** Call this when a node may lead again. */
  replan(): void {
    this.rebalancer.reset();
  }

  /** `decide` applies the report. It is not called if a repeat of the report arrives first. */
  onMoveReport(report: MoveFinished, decide: () => void, nowMs: number): void {
    const { table } = this.parts.stateManager.state;
    if (table !== undefined && this.batch.add(table, report, decide, nowMs)) this.decideBatch(nowMs);
    else decide();
  }

  private decideBatch(nowMs: number): void {
    const { table } = this.parts.stateManager.state;
    const due = table === undefined ? [] : this.batch.takeDue(table, nowMs);
    if (due.length === 0) return;
    this.isDecidingBatch = true;
    for (const decide of due) decide();
    this.isDecidingBatch = false;
    this.takeSteps(nowMs, true);
  }

  tick(nowMs: number): void {
    this.decideBatch(nowMs);
    for (const { partition, moveId } of this.moves.overdue(nowMs)) {
      this.parts.stateManager.apply({ type: 'AbortMove', partition, moveId, reason: 'no progress in time' });
    }
    this.takeSteps(nowMs);
  }

  /** `isPausing` says that clients are about to be paused anyway. */
  takeSteps(nowMs: number, isPausing = false): void {
    const { stateManager, options } = this.parts;
    const { state } = stateManager;
    // A step would interrupt the switch to higher replication factors.
    if (state.table === undefined || state.table.switchEpoch !== undefined || this.isDecidingBatch) return;
    this.dropEnded(state.table, nowMs);
    this.takeUrgentSteps(state.table, nowMs);
    const awaitsArchive = this.archivePause.isOn(state.table.settings, nowMs);
    if (nowMs < this.startAtMs) return;
    for (const step of this.rebalancer.stepsOffUnfitNodes(stateManager.state.table ?? state.table, this.changesLeft)) {
      this.take(step, nowMs);
    }
    if (awaitsArchive && !this.isAnyStopping && hasAllReplicas(state.table)) return;
    const { replicated, alone } = COORDINATOR_BOUNDS.maxMoves;
    const maxMoves = options.maxConcurrentMoves || (wantedOwners(state.table) > 1 ? replicated : alone);
    const moves = maxMoves - this.moves.count;
    const isRoundDue = isPausing || nowMs >= this.roundAtMs + this.roundMs;
    const changes = isRoundDue && !this.awaitsReturningNode(nowMs) ? this.changesLeft : 0;
    if (moves <= 0 && changes <= 0) return;
    const terms = {
      moves: Math.max(0, moves),
      changes: Math.max(0, changes),
      onlyDraining: !options.rebalance || state.table.rebalanceStopped === true,
      isLost: (nodeId: string) => this.parts.absentMs(nodeId, nowMs) >= options.replaceAfterMs,
      statusOf: (nodeId: string) => this.failedTargets.statusOf(nodeId, nowMs),
    };
    const { table } = stateManager.state;
    if (table === undefined) return;
    const steps = this.rebalancer.next(stateManager.state, table, terms);
    for (const step of steps) this.take(step, nowMs);
    const hasChanges = steps.some(({ kind }) => kind !== 'move');
    if (hasChanges) this.maxChanges = Math.min(2 * this.maxChanges, COORDINATOR_BOUNDS.maxHandBacks);
    if (hasChanges || (steps.length > 0 && (isPausing || moves === maxMoves))) this.roundAtMs = nowMs;
  }

  /** How long changes wait, so that they share a pause: for the end of a batch of moves, or for the changes before them. */
  private get roundMs(): number {
    if (this.moves.count > 0 && !this.isAnyStopping) return 2 * this.batchMs;
    return this.changes.size > 0 ? this.parts.options.heartbeatMs : 0;
  }

  private get isAnyStopping(): boolean {
    const { stateManager, replicaLags } = this.parts;
    return [...stateManager.state.draining.keys()].some((nodeId) => replicaLags.isStopping(nodeId));
  }

  /** While a node catches up, the messages of a promotion would wait behind the tails of its other partitions, and clients with them. */
  private awaitsReturningNode(nowMs: number): boolean {
    for (const [nodeId, untilMs] of this.returning) {
      if (nowMs >= untilMs || !this.parts.replicaLags.isCatchingUp(nodeId)) this.returning.delete(nodeId);
    }
    return this.returning.size > 0 && !this.isAnyStopping;
  }

  /** Changes the primaries of partitions that refuse or delay operations until then. These steps ignore the rebalancing delay. */
  private takeUrgentSteps(table: ClusterTable, nowMs: number): void {
    const { stateManager, replicaLags } = this.parts;
    for (const step of this.rebalancer.returns(table, this.urgentChangesLeft)) this.take(step, nowMs);
    const current = stateManager.state.table ?? table;
    for (const step of this.rebalancer.stepsOffUnfitNodes(
      current,
      this.urgentChangesLeft,
      replicaLags.urgentlyUnfit(),
    )) {
      this.take(step, nowMs);
    }
  }

  private get urgentChangesLeft(): number {
    return Math.max(0, COORDINATOR_BOUNDS.maxReturns - this.changes.size);
  }

  private get changesLeft(): number {
    return Math.max(0, this.maxChanges - this.changes.size);
  }

  onDecided(events: readonly ClusterEvent[], nowMs: number): void {
    const { options } = this.parts;
    this.failedTargets.follow(events, nowMs);
    for (const event of events) {
      if (event.type === 'NodeJoined' || event.type === 'NodeRestarted') {
        if (event.node.role !== 'storage-node') continue;
        this.rebalancer.reset();
        this.maxChanges = COORDINATOR_BOUNDS.firstHandBacks;
        this.returning.set(event.node.nodeId, nowMs + COORDINATOR_BOUNDS.catchUpWaitMs);
        this.postpone(nowMs + options.rebalanceDelayMs);
      } else if (event.type === 'PrimaryChanged' && event.reason === 'transfer') {
        this.rebalancer.accept();
      } else if (event.type === 'RebalanceRequested') {
        this.rebalancer.reset();
        this.startAtMs = nowMs;
      } else if (event.type === 'MoveAborted') {
        this.rebalancer.reset();
        this.postpone(nowMs + options.moveRetryMs);
      }
    }
    // The next step is committed together with its cause, which takes one log write and one published table. A new
    // store is therefore never published before the primaries that will serve it.
    if (events.some(({ type }) => CAUSES_OF_STEPS.has(type))) this.takeSteps(nowMs, true);
  }

  private take(step: Step, nowMs: number): void {
    const { stateManager } = this.parts;
    const { partition } = step;
    if (step.kind === 'move') {
      stateManager.apply({ type: 'StartMove', partition, target: step.target, replaces: step.replaces });
      return;
    }
    const outcome =
      step.kind === 'remove'
        ? stateManager.apply({ type: 'RemoveOwner', partition, nodeId: step.nodeId })
        : stateManager.apply({ type: 'HandBack', partition, epoch: step.epoch, primary: step.primary });
    const epoch = stateManager.state.table?.partitions[partition].epoch;
    if (!outcome.ok || outcome.events.length === 0 || epoch === undefined) return;
    this.changes.set(partition, { epoch, untilMs: nowMs + COORDINATOR_BOUNDS.handBackMs });
  }

  /** Drops the changes that have taken effect, were superseded or have timed out. */
  private dropEnded({ partitions }: ClusterTable, nowMs: number): void {
    for (const [partition, { epoch, untilMs }] of this.changes) {
      const isPending = partitions[partition].epoch === epoch && nowMs < untilMs;
      if (!isPending || this.parts.replicaLags.isServed(partition)) this.changes.delete(partition);
    }
  }

  private postpone(untilMs: number): void {
    this.startAtMs = Math.max(this.startAtMs, untilMs);
  }
}

function hasAllReplicas(table: ClusterTable): boolean {
  const wanted = wantedOwners(table);
  return table.partitions.every(
    ({ owners }) => owners.length >= wanted && owners.every((owner) => isReachable(table.nodes[owner].status)),
  );
}

/**
 * The periodic work of the leading coordinator: it detects failures, replaces lost primaries, moves
 * partitions and republishes the table. Followers do none of this.
 */
import {
  type BusyReport,
  type ClusterEvent,
  type ClusterTable,
  type EpochReports,
  type Heartbeat,
  type Leave,
  type MoveFinished,
  type NodeLag,
  portOf,
} from '#libs/control/cluster';
import type { MemberMonitor } from '#libs/control/membership';
import type { Bus } from '#libs/foundation/ports';
import type { Admission } from '../members/admission.js';
import type { FailureWatch } from '../members/failure-watch.js';
import type { LimitedLog } from '../context/limited-log.js';
import type { MemberRegistry } from '../members/member-registry.js';
import type { CoordinatorOptions } from '../context/options.js';
import { FactorSwitches } from '../placement/factor-switches.js';
import { PromotionRetries } from '../placement/promotion-retries.js';
import type { Publisher } from '../state/publisher.js';
import { Rebalancing } from '../placement/rebalancing.js';
import { ReplicaLags } from '../placement/replica-lags.js';
import { ReplicationWarning } from '../placement/replication-warning.js';
import type { SickNodes } from '../sickness/sick-nodes.js';
import type { StateManager } from '../state/state-manager.js';
import { DatabaseSetting } from './database-setting.js';

export interface LeaderDutiesParts {
  readonly bus: Bus;
  readonly options: CoordinatorOptions;
  readonly stateManager: StateManager;
  readonly publisher: Publisher;
  readonly monitor: MemberMonitor;
  readonly registry: MemberRegistry;
  readonly admission: Admission;
  readonly failures: FailureWatch;
  readonly sickNodes: SickNodes;
  readonly log: LimitedLog;
}

export class LeaderDuties {
  readonly count = {
    movesStarted: 0,
    movesFinished: 0,
    movesAborted: 0,
    /** Partitions that got a new primary because theirs was unavailable. */
    failovers: 0,
    /** Partitions whose primary role returned to the node that the placement prefers. */
    handBacks: 0,
    failedPromotions: 0,
  };
  readonly databases: DatabaseSetting;
  private replicaLags = new ReplicaLags();
  private retries = new PromotionRetries();
  private rebalancing: Rebalancing;
  private switches: FactorSwitches;
  private readonly warning: ReplicationWarning;
  private nextBeaconMs = 0;

  constructor(private readonly parts: LeaderDutiesParts) {
    this.rebalancing = this.newRebalancing(0);
    this.switches = this.newSwitches();
    this.warning = new ReplicationWarning(parts.log);
    this.databases = new DatabaseSetting(parts.stateManager, parts.log);
  }

  /** Called when leadership begins. Earlier silence does not count against members, and move timeouts restart. */
  begin(nowMs: number): void {
    const { stateManager, registry } = this.parts;
    this.replicaLags = new ReplicaLags(
      2 * this.parts.options.rebalanceDelayMs,
      (id) => registry.lacksPersistence(id),
      this.parts.sickNodes,
    );
    this.retries = new PromotionRetries();
    this.rebalancing = this.newRebalancing(nowMs);
    this.switches = this.newSwitches();
    const { table } = stateManager.state;
    if (table !== undefined) this.follow(table, nowMs);
    this.parts.monitor.resetSilence(nowMs);
  }

  onHeartbeat(heartbeat: Heartbeat, nowMs: number): void {
    this.parts.registry.onHeartbeat(heartbeat, nowMs);
    this.parts.sickNodes.onHeartbeat(heartbeat, nowMs);
    this.replicaLags.onHeartbeat(heartbeat, nowMs);
    this.rebalancing.moves.onHeartbeat(heartbeat, nowMs);
    this.databases.onHeartbeat(heartbeat);
    const isReady = (heartbeat.replication?.raise?.readyEpoch ?? 0) > 0;
    if (isReady && this.parts.stateManager.isLeading) this.switches.advance(nowMs);
  }

  /** A busy member counts as alive, and its moves as progressing. Followers record this too, as they do heartbeats. */
  onBusyReport(report: BusyReport, nowMs: number): void {
    const { nodeId, incarnation } = report;
    const nodes = this.parts.stateManager.state.table?.nodes ?? [];
    const node = nodes.find((each) => each.nodeId === nodeId);
    if (node?.incarnation !== incarnation) return;
    this.parts.sickNodes.onBusyReport(report, nowMs);
    // A node that has failed over counts as silent while its thread is blocked, and so does its cluster port.
    if (report.work === 'disk' && node.status === 'down') return;
    this.parts.registry.onBusy(nodeId, nowMs);
    const port = portOf(nodes, node);
    if (port !== undefined) this.parts.registry.onBusy(port.nodeId, nowMs);
    this.rebalancing.moves.onBusy(nodeId, nowMs);
  }

  /** Handles a member's graceful leave. */
  left({ cluster, nodeId, incarnation }: Leave, nowMs: number): void {
    const { options, stateManager, admission, failures, log } = this.parts;
    if (cluster !== options.cluster || !stateManager.isLeading) return;
    admission.withdraw(nodeId);
    const { table } = stateManager.state;
    if (table === undefined) return;
    const promotes = failures.mayPromote(table, nowMs);
    const outcome = stateManager.apply({ type: 'Leave', nodeId, incarnation, promotes });
    if (!outcome.ok) log.log('WARN', 'MEMBERSHIP', `a leave was refused: ${outcome.reason}`, { nodeId });
  }

  /** See {@link Rebalancing.onMoveReport}. */
  onMoveReport(report: MoveFinished, decide: () => void, nowMs: number): void {
    if (this.parts.stateManager.isLeading) this.rebalancing.onMoveReport(report, decide, nowMs);
  }

  /** Handles candidates that could not start their epochs. Reports about past epochs are ignored. */
  promotionsFailed({ nodeId, failed }: EpochReports, nowMs: number): void {
    const { table } = this.parts.stateManager.state;
    for (const failure of failed) {
      const { partition, epoch, reason } = failure;
      const current = table?.partitions.at(partition);
      if (current?.epoch !== epoch || table?.nodes[current.primary]?.nodeId !== nodeId) continue;
      this.count.failedPromotions++;
      this.retries.failed(failure, nodeId, nowMs);
      this.parts.log.log('WARN', 'REPLICATION', `a candidate could not begin: ${reason}`, {
        nodeId,
        details: { partition, epoch },
      });
    }
  }

  /** Reports how far a storage node is behind, from the heartbeats of its primaries. */
  lagOf(nodeId: string): NodeLag {
    const { isLeading: isLeader, replicated } = this.parts.stateManager;
    const tableVersion = replicated.cluster.table?.tableVersion ?? 0;
    return { isLeader, partitions: isLeader ? this.replicaLags.laggingPartitionsOf(nodeId) : 0, tableVersion };
  }

  /** See {@link FailureWatch.lostNodes}. */
  lostNodes(nowMs: number): ReadonlySet<string> {
    const { stateManager, failures } = this.parts;
    const { table } = stateManager.state;
    return table === undefined ? new Set() : failures.lostNodes(table, nowMs);
  }

  tick(nowMs: number): void {
    const { bus, stateManager, publisher, options } = this.parts;
    // A busy candidate would not begin before its work ends, but it is a better choice than one with a lasting fault.
    const unfit = this.replicaLags.unfitSuccessors();
    stateManager.unfitNodes = unfit.size > 0 ? unfit : this.parts.monitor.busyMembers;
    const { table } = stateManager.state;
    if (table === undefined) return;
    this.databases.tick();
    if (bus.status === 'connected') this.checkMembers(table, nowMs);
    this.rebalancing.tick(nowMs);
    this.switches.advance(nowMs);
    this.warning.check(table);
    if (nowMs >= this.nextBeaconMs) {
      this.nextBeaconMs = nowMs + options.tableBeaconMs;
      publisher.repeatTable();
    }
  }

  /** Called after a commit, which may allow further rebalancing steps. */
  resume(nowMs: number): void {
    this.rebalancing.takeSteps(nowMs);
  }

  onDecided(events: readonly ClusterEvent[], nowMs: number): void {
    const { table } = this.parts.stateManager.state;
    if (table !== undefined) this.follow(table, nowMs);
    for (const event of events) {
      this.countIn(event);
      if (event.type === 'RebalanceRequested') this.parts.sickNodes.pardon();
      if (table !== undefined && (event.type === 'NodeUp' || event.type === 'NodeRestarted'))
        this.retries.onReturn(table, event.type === 'NodeUp' ? event.nodeId : event.node.nodeId, nowMs);
    }
    this.rebalancing.onDecided(events, nowMs);
  }

  private countIn(event: ClusterEvent): void {
    const { count } = this;
    if (event.type === 'MoveStarted') count.movesStarted++;
    else if (event.type === 'PartitionMoved') count.movesFinished++;
    else if (event.type === 'MoveAborted') count.movesAborted++;
    else if (event.type === 'PrimaryChanged' && event.reason === 'failover') count.failovers++;
    else if (event.type === 'PrimaryChanged' && event.reason === 'handback') count.handBacks++;
  }

  private checkMembers(table: ClusterTable, nowMs: number): void {
    const { stateManager, registry, options, failures } = this.parts;
    if (this.parts.sickNodes.tick(table, this.replicaLags.unfitNodes(), nowMs)) this.rebalancing.replan();
    failures.checkHealth(table, nowMs);
    if (failures.mayPromote(table, nowMs)) this.promote(nowMs);
    else if (failures.mayDoWithoutLost(table, nowMs)) this.promote(nowMs, true);
    for (const { nodeId, role, status } of table.nodes) {
      if (status !== 'down' && status !== 'left') continue;
      // A coordinator counts towards the quorum until an operator forgets it.
      if (role === 'coordinator' || registry.absentMs(nodeId, nowMs) < options.forgetAfterMs) continue;
      stateManager.apply({ type: 'Forget', nodeId });
    }
  }

  /** Starts the promotions that were not possible when the primary failed, and retries those that failed. */
  private promote(nowMs: number, withoutLost = false): void {
    const { stateManager } = this.parts;
    stateManager.apply({ type: 'FailOver', withoutLost });
    for (const retry of this.retries.due(nowMs)) stateManager.apply({ type: 'RetryPromotion', withoutLost, ...retry });
  }

  private follow(table: ClusterTable, nowMs: number): void {
    this.parts.registry.follow(table, nowMs);
    this.replicaLags.follow(table);
    this.rebalancing.moves.follow(table, nowMs);
  }

  private newSwitches(): FactorSwitches {
    const { stateManager, registry, log, options } = this.parts;
    const { heartbeatMs } = options;
    return new FactorSwitches({ stateManager, heartbeatOf: (node) => registry.current(node), heartbeatMs, log });
  }

  private newRebalancing(nowMs: number): Rebalancing {
    const { options, stateManager, registry, log } = this.parts;
    const absentMs = registry.absentMs.bind(registry);
    return new Rebalancing({ options, stateManager, replicaLags: this.replicaLags, absentMs, log }, nowMs);
  }
}

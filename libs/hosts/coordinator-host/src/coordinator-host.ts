import {
  encodeHeartbeat,
  type ChangeReply,
  type ChangeRequest,
  type ClusterState,
  type ClusterTable,
  type EventBus,
  type Heartbeat,
  type Member,
  type SickNode,
} from '#libs/control/cluster';
import type { MonitorCounters } from '#libs/control/membership';
import type { Bus, BusSubscription, TimerHandle, Telemetry } from '#libs/foundation/ports';
import {
  coordinatorOptions,
  monitorOptions,
  type CoordinatorIdentity,
  type CoordinatorOptions,
} from './context/options.js';
import type { GroupMembers } from './group/group-members.js';
import { ownHeartbeat } from './group/own-heartbeat.js';
import type { ControlInbox } from './inbox/control-inbox.js';
import { subscribeCoordinator } from './inbox/coordinator-subjects.js';
import { carryOut } from './leader/carry-out.js';
import { ControlTraces, traceIdOf } from './leader/control-traces.js';
import {
  addConfiguredStores,
  alterDefaultStore,
  extendDefaultHistory,
  warnOfPartitionCount,
} from './leader/configured-stores.js';
import type { RaftMember, RaftMemberPorts } from './raft/raft-member.js';
import { FENCED_TEXT, LOSS_TEXT } from './recovery/loss-watch.js';
import { wireCoordinator, type CoordinatorParts } from './wiring.js';

/** The ports and options of a coordinator. Omitted options take their defaults. */
export interface CoordinatorDependencies extends RaftMemberPorts {
  readonly telemetry?: Telemetry;
  readonly options: CoordinatorIdentity & Partial<CoordinatorOptions>;
}

/** The options that can change at run time. */
export type CoordinatorTuning = Pick<
  CoordinatorOptions,
  'suspectAfterMs' | 'downAfterMs' | 'failureDetector' | 'demoteSlowNodes'
>;

/** Periodic work runs this many times per heartbeat interval. */
const TICKS_PER_HEARTBEAT = 5;

/**
 * A coordinator is a member of the Raft group that maintains the cluster table. The leader admits members, detects
 * failures, forms the cluster and moves partitions. Every change is decided, then committed, then published.
 *
 * Coordinators are not on the request path. While there is no leader, gateways and storage nodes keep working with
 * their last table.
 *
 * This class holds the lifecycle: start, stop, leadership changes and periodic work. `wiring.ts` constructs the
 * components.
 */
export class CoordinatorHost {
  /** Publishes and subscribes to cluster events. */
  readonly events: EventBus;
  /** The options in effect, with defaults filled in. */
  readonly options: CoordinatorOptions;
  /** A random number that distinguishes this process from others with the same node id. */
  readonly incarnation: number;
  /** The handlers of inbound control messages. */
  readonly inbox: ControlInbox;
  /** The membership of the Raft group. */
  readonly coordinators: GroupMembers;
  /** Called once if this coordinator cannot continue. The process should then exit. */
  onFailed: (error: Error) => void = () => undefined;

  private readonly parts: CoordinatorParts;
  private readonly subscriptions: BusSubscription[] = [];
  private readonly tickMs: number;
  private ticker: TimerHandle | undefined;
  private stopListening: (() => void) | undefined;
  private onFirstLead: (() => void) | undefined;
  private failure: Error | undefined;
  private lastTickMs = 0;
  private nextHeartbeatMs = 0;
  private nextAnswerMs = 0;
  /** Undefined if tracing is off. */
  private readonly traces: ControlTraces | undefined;

  constructor(deps: CoordinatorDependencies) {
    this.options = coordinatorOptions(deps.options);
    this.parts = wireCoordinator(deps, this.options, {
      onMember: (member) => this.onMember(member),
      onProgress: () => this.onProgress(),
      onLeading: () => this.onLeading(),
      onFollowing: () => {
        this.traces?.onFollowing();
        this.logRaft('this coordinator does not lead any more');
      },
      onDecided: (events) => {
        this.traces?.onDecided(events);
        this.parts.duties.onDecided(events, this.nowMs());
      },
      onAgreed: () => this.onAgreed(),
      onHeartbeat: (heartbeat) => this.onHeartbeat(heartbeat, this.nowMs()),
      onChangeRequest: (request, onDone) => this.change(request, onDone),
      onFailed: (error) => this.fail(error),
      takeTraceIdOfEvent: (index) => this.traces?.takeTraceIdOfEvent(index),
      traceIdOfFailure: (nodeId) => this.traces?.traceIdOfFailure(nodeId),
      annotate: (table) => this.traces?.annotate(table) ?? table,
    });
    const { telemetry, clock } = deps;
    this.traces =
      telemetry?.enabled === true
        ? new ControlTraces(telemetry, clock, this.parts.stateManager, this.options.nodeId)
        : undefined;
    this.events = this.parts.eventBus;
    this.incarnation = this.parts.incarnation;
    this.inbox = this.parts.inbox;
    this.coordinators = this.parts.coordinators;
    this.tickMs = Math.max(1, Math.floor(this.options.heartbeatMs / TICKS_PER_HEARTBEAT));
  }

  /**
   * Loads the coordinator's files and starts it. An error means that this coordinator must not run. The only member of
   * a group calls back once it is the leader. Any other coordinator calls back without waiting for a group or a leader.
   */
  start(onReady: (error?: Error) => void): void {
    const { ports, group, stateManager, founding, positions } = this.parts;
    const onLoaded = (error?: Error): void => {
      if (error !== undefined) {
        ports.logger.log('ERROR', 'COORDINATOR', error.message, { error });
        return onReady(error);
      }
      this.begin();
      if (group.member?.isAlone !== true || stateManager.isLeading || this.listensBeforeRaise) onReady();
      else this.onFirstLead = onReady;
    };
    // The log reports are read first, so that this coordinator cannot admit a node without them.
    positions.load(() =>
      group.load((error) => {
        if (error === undefined && group.isBlank && founding.isImmediate) group.found(onLoaded);
        else onLoaded(error);
      }),
    );
  }

  /** Changes the failure detection settings at run time. The caller must have validated them together. */
  tune(tuning: CoordinatorTuning): void {
    Object.assign(this.options, tuning);
    this.parts.monitor.tune(monitorOptions(this.options));
  }

  /** Stops without leaving the cluster. Waits for a disk write in progress. */
  stop(onStopped: () => void): void {
    const { probes, waiting, group, positions } = this.parts;
    this.ticker?.cancel();
    this.stopListening?.();
    probes.stop();
    this.parts.refusals.stop();
    this.parts.recovery.stop();
    waiting.clear();
    for (const subscription of this.subscriptions.splice(0)) subscription.unsubscribe();
    group.stop(() => positions.close(this.nowMs(), onStopped));
  }

  /**
   * Subscribes the inbox directly on the bus port. The Nest service does not call this, because its controller binds
   * the same subjects.
   */
  bindToBus(): void {
    const { ports, subjects } = this.parts;
    this.subscriptions.push(...subscribeCoordinator(ports.bus, subjects, this.inbox));
  }

  /** Returns the latest committed table known here, or undefined before the cluster is formed. */
  clusterTable(): ClusterTable | undefined {
    return this.parts.publisher.table;
  }

  /** Calls the listener with each new committed table. Returns a function that removes the listener. */
  onTable(listener: (table: ClusterTable) => void): () => void {
    return this.parts.publisher.onTable(listener);
  }

  /**
   * Applies all changes or none, at most once per request id. Unless this coordinator leads, the request waits for a leader.
   * `onDone` is called once the outcome is durable, and never if it is unknown. The caller then retries with the same id.
   */
  change(request: ChangeRequest, onDone: (reply: ChangeReply) => void): void {
    const { group, stateManager, duties, waiting, log } = this.parts;
    const { groupId } = group;
    // The sender accepts the first reply, so a coordinator of another cluster must not reply.
    if (groupId !== '' && request.clusterId !== groupId) {
      const details = { clusterId: request.clusterId };
      log.log('WARN', 'COORDINATOR', 'a request for changes of another cluster was left unanswered', { details });
    } else if (stateManager.isLeading) {
      const run = (done: typeof onDone): void => carryOut(request, this.parts, duties.lostNodes(this.nowMs()), done);
      if (this.traces === undefined) run(onDone);
      else this.traces.traceChange(request, onDone, run);
    } else {
      waiting.add(request, onDone);
    }
  }

  /** Returns every member of the table, with its last heartbeat and failure detector state. */
  members(): readonly Member[] {
    const nowMs = this.nowMs();
    return (this.clusterTable()?.nodes ?? []).map((node) => this.parts.registry.view(node, nowMs));
  }

  /** Returns one member, or undefined if the table has no such node. */
  member(nodeId: string): Member | undefined {
    const node = this.clusterTable()?.nodes.find((candidate) => candidate.nodeId === nodeId);
    return node && this.parts.registry.view(node, this.nowMs());
  }

  /** This coordinator's Raft member, for metrics and tests. Undefined until it has founded or joined a group. */
  get raft(): RaftMember | undefined {
    return this.parts.group.member;
  }

  /** The committed state, as far as this coordinator has applied it. */
  get agreed(): ClusterState {
    return this.parts.stateManager.replicated.cluster;
  }

  /**
   * The number of committed event batches that did not follow from the preceding state. Any value but 0 indicates a bug
   * in a leader.
   */
  get strayBatches(): number {
    return this.parts.stateManager.replicated.strayBatches;
  }

  /** True while this coordinator is the leader and can decide changes. */
  get isLeading(): boolean {
    return this.parts.stateManager.isLeading;
  }

  /** True while this coordinator knows of a leader, which may be itself. */
  get knowsLeader(): boolean {
    return this.parts.group.knowsLeader;
  }

  /** The storage nodes that are slow or demoted. Only the leader lists them. */
  get sickNodes(): readonly SickNode[] {
    return this.parts.stateManager.isLeading ? this.parts.sickNodes.report() : [];
  }

  /** Totals since the process started. */
  get counters() {
    const { inbox, admission, publisher, duties } = this.parts;
    return {
      heartbeats: inbox.count.heartbeats,
      demotions: this.parts.sickNodes.demotions,
      refusedHeartbeats: admission.refused,
      malformedMessages: inbox.count.malformed,
      tablesPublished: publisher.tablesPublished,
      ...duties.count,
    };
  }

  /** The failure detector's totals since the process started. */
  get monitorCounters(): MonitorCounters {
    return this.parts.monitor.counters;
  }

  /** The reason why this coordinator is not ready, or undefined if it is ready. */
  get trouble(): string | undefined {
    const { group, refusals, founding, leaderWatch } = this.parts;
    if (this.failure !== undefined) return `the coordinator has failed: ${this.failure.message}`;
    if (this.parts.loss.awaitsRecovery) return LOSS_TEXT;
    if (this.listensBeforeRaise) return 'the coordinator checks that no node of the older release still runs';
    if (group.member?.isWaitingForSpace === true) return 'the disk is full, and the coordinator waits for space';
    if (group.isBlank) {
      const obstacle = refusals.last ?? founding.obstacle(this.nowMs());
      return `the coordinator has no group yet: ${obstacle ?? 'nobody has founded one'}`;
    }
    return leaderWatch.trouble;
  }

  /** The reason why the group cannot rely on this coordinator in place of another one, or undefined if it can. */
  get whyBehind(): string | undefined {
    return this.trouble ?? this.parts.catchUp.whyBehind(this.clusterTable());
  }

  private begin(): void {
    const { ports, probes } = this.parts;
    this.lastTickMs = this.nowMs();
    this.listenForRefusals();
    probes.start();
    this.stopListening = ports.bus.onStatus((status) => this.onBusStatus(status));
    this.ticker = ports.timers.every(this.tickMs, () => this.tick());
    this.tick();
  }

  private listenForRefusals(): void {
    const { group, stateManager, refusals } = this.parts;
    const onRejected = (groupId: string, reason: string): void => {
      if (groupId === group.groupId && !stateManager.isLeading)
        this.fail(new Error(`this coordinator ends: ${reason}`));
    };
    refusals.listen(group.raftId, onRejected, () => this.leaveEmptyGroup());
  }

  private leaveEmptyGroup(): void {
    const { group, stateManager, loss } = this.parts;
    if (!loss.isEmpty || group.member === undefined) return;
    this.logRaft('this coordinator leaves its empty group for a recovery');
    group.discard((error) => (error === undefined ? this.listenForRefusals() : this.fail(error)));
    stateManager.halt();
  }

  private onMember(member: RaftMember): void {
    const { group, stateManager } = this.parts;
    const { voters } = member.status.configuration;
    this.logRaft('this coordinator has a group', { groupId: group.groupId, raftId: group.raftId, voters });
    stateManager.attach(member);
  }

  private onProgress(): void {
    if (this.raft !== undefined) this.traces?.elections.onProgress(this.raft);
    if (this.options.isStandalone) this.parts.stateManager.raiseOldTable();
    // The service subscribes to heartbeats only after the start.
    if (this.listensBeforeRaise) this.reportStart();
  }

  private get listensBeforeRaise(): boolean {
    return !this.options.isStandalone && this.parts.stateManager.mustRaise;
  }

  private reportStart(): void {
    this.onFirstLead?.();
    this.onFirstLead = undefined;
  }

  private onLeading(): void {
    const { group, stateManager, duties, waiting, log } = this.parts;
    const nowMs = this.nowMs();
    this.traces?.elections.onLeading();
    this.logRaft('this coordinator leads', { term: group.member?.status.term }, traceIdOf(this.traces?.elections.won));
    this.coordinators.reconcile();
    duties.begin(nowMs);
    this.sendHeartbeat(nowMs);
    const { table } = stateManager.state;
    if (table !== undefined) {
      this.raiseStandaloneLevel();
      this.recordElection();
      alterDefaultStore(this.options.defaultStoreChanges, stateManager, log);
      extendDefaultHistory(this.options, stateManager, log);
      addConfiguredStores(this.options, stateManager, log);
      warnOfPartitionCount(table, this.options.partitionCount, log);
    }
    duties.databases.onLeading(this.options.databases);
    waiting.release((request, onDone) => this.change(request, onDone));
    this.reportStart();
  }

  /**
   * All members of a standalone process run this release. The level is raised before they are admitted, so that a folder
   * of an earlier release is at the new level when the process reports ready.
   */
  private raiseStandaloneLevel(): void {
    const { isStandalone, featureLevel: level } = this.options;
    if (isStandalone) this.parts.stateManager.apply({ type: 'RaiseFeatureLevel', level });
  }

  /**
   * Adds the election to the cluster events. This is a separate log entry, so that it does not delay the election
   * itself.
   */
  private recordElection(): void {
    const { group, stateManager } = this.parts;
    const term = group.member?.status.term;
    if (term === undefined) return;
    stateManager.apply({ type: 'TakeLead', nodeId: this.options.nodeId, term });
  }

  /** Followers also track the members of each committed table, so that a new leader already knows them. */
  private onAgreed(): void {
    const { stateManager, duties, registry } = this.parts;
    const nowMs = this.nowMs();
    this.traces?.onAgreed();
    if (stateManager.isLeading) return duties.resume(nowMs);
    const { table } = stateManager.state;
    if (table !== undefined) registry.follow(table, nowMs);
  }

  /** Heartbeats that were missed while this coordinator was disconnected must not count against their senders. */
  private onBusStatus(status: Bus['status']): void {
    if (status !== 'connected') return;
    const { monitor, stateManager, publisher } = this.parts;
    monitor.resetSilence(this.nowMs());
    if (stateManager.isLeading) publisher.publishTable();
  }

  private onHeartbeat(heartbeat: Heartbeat, nowMs: number): void {
    const { levels, leaderWatch, group, stateManager, admission, registry, loss } = this.parts;
    if (heartbeat.nodeId === this.options.nodeId) this.parts.monitor.onEcho(nowMs);
    if (loss.isFencedBy(heartbeat)) return this.fail(new Error(FENCED_TEXT));
    const obstacle = this.parts.oldCluster.onHeartbeat(heartbeat);
    if (obstacle !== undefined) return this.fail(new Error(obstacle));
    if (heartbeat.raft?.isLeader === true) group.acceptsInvitations = true;
    loss.onHeartbeat(heartbeat, nowMs);
    if (loss.awaitsRecovery && loss.isEmpty && heartbeat.role !== 'coordinator') return this.reportLoss(heartbeat);
    this.parts.positions.onHeartbeat(heartbeat, nowMs);
    levels.onHeartbeat(heartbeat, nowMs);
    this.traces?.onHeartbeat(heartbeat, nowMs);
    leaderWatch.onHeartbeat(heartbeat, nowMs);
    this.parts.catchUp.onHeartbeat(heartbeat);
    if (group.isBlank) this.observeFounders(heartbeat, nowMs);
    else if (group.groupId !== '' && isBlank(heartbeat) && nowMs >= this.nextAnswerMs) this.answerBlank(nowMs);
    // A standalone server is ready at once, and its gateway would report no leader until the next heartbeat.
    const isNewGateway = heartbeat.role === 'gateway' && heartbeat.tableVersion === 0;
    if (isNewGateway && this.options.isStandalone) this.sendHeartbeat(nowMs);
    if (stateManager.isLeading) return admission.observe(heartbeat, nowMs);
    const { table } = stateManager.state;
    const known = table?.nodes.find(({ nodeId }) => nodeId === heartbeat.nodeId);
    if (table === undefined || known?.incarnation !== heartbeat.incarnation) return;
    registry.onHeartbeat(heartbeat, nowMs);
    this.parts.sickNodes.follow(table, heartbeat, nowMs);
  }

  /** A member that waits to be admitted repeats the reason in its log and its readiness check. */
  private reportLoss({ nodeId, incarnation }: Heartbeat): void {
    const { refusals, log } = this.parts;
    log.log('ERROR', 'COORDINATOR', LOSS_TEXT);
    refusals.report('', { nodeId, incarnation, raftId: undefined, reason: LOSS_TEXT, mustExit: false });
  }

  /** Notifies a coordinator without a group that this cluster already has one. Replies at most once per tick. */
  private answerBlank(nowMs: number): void {
    this.nextAnswerMs = nowMs + this.tickMs;
    this.sendHeartbeat(nowMs);
  }

  /** While this coordinator has no group, other members' heartbeats determine whether it may found one. */
  private observeFounders(heartbeat: Heartbeat, nowMs: number): void {
    const { founding, group, log } = this.parts;
    const hadRival = founding.hasRival;
    if (founding.observe(heartbeat, nowMs, group.raftId)) this.sendHeartbeat(nowMs);
    if (founding.hasRival === hadRival) return;
    const reason = `this coordinator founds no cluster: ${founding.obstacle(nowMs)}`;
    if (founding.isExcluded) this.fail(new Error(reason));
    else if (!founding.isExpected && this.options.coordinators[0] === this.options.nodeId)
      log.log('ERROR', 'RAFT', reason);
  }

  private tick(): void {
    const { ports, monitor, group, founding, leaderWatch, stateManager, duties, levels, loss, log } = this.parts;
    const nowMs = this.nowMs();
    // A late tick means that this process was paused. Heartbeats missed during the pause must not count against their
    // senders.
    if (nowMs - this.lastTickMs > this.options.heartbeatMs + this.tickMs) monitor.resetSilence(nowMs);
    this.lastTickMs = nowMs;
    loss.tick(nowMs);
    const mayFound = !loss.seesCluster && !this.parts.recovery.isRunning;
    const isSeekingGroup = group.isBlank && founding.onBus(ports.bus.status === 'connected', nowMs);
    if (isSeekingGroup || nowMs >= this.nextHeartbeatMs) this.sendHeartbeat(nowMs);
    if (group.isBlank && mayFound && founding.isDue(nowMs))
      group.found((error) => error === undefined || this.fail(error));
    if (group.isBlank && !loss.awaitsRecovery) founding.report(nowMs, log);
    leaderWatch.tick(ports.bus.status === 'connected', this.options.downAfterMs, nowMs);
    this.parts.positions.tick(nowMs);
    this.traces?.tick(nowMs);
    if (!stateManager.isLeading) return;
    this.coordinators.reconcile();
    if (mayFound) this.parts.admission.formWhenDue(nowMs);
    duties.tick(nowMs);
    levels.tick(nowMs);
  }

  private sendHeartbeat(nowMs: number): void {
    const { ports, subjects, publisher, stateManager, registry, admission } = this.parts;
    this.nextHeartbeatMs = nowMs + this.options.heartbeatMs;
    const { table } = publisher;
    const heldBack = table === undefined || !stateManager.isLeading ? [] : registry.heldBack(table, nowMs);
    const { isEmpty, awaitsRecovery } = this.parts.loss;
    const heartbeat = ownHeartbeat(this.parts, table, { heldBack, sickNodes: this.sickNodes, isEmpty, awaitsRecovery });
    if (stateManager.isLeading) admission.observe(heartbeat, nowMs);
    ports.bus.publish(subjects.heartbeat, encodeHeartbeat(heartbeat));
  }

  /** The state of a failed coordinator is stale, so it stops replying and sending heartbeats. */
  private fail(error: Error): void {
    if (this.failure !== undefined) return;
    this.failure = error;
    this.parts.stateManager.halt();
    this.parts.group.acceptsInvitations = false;
    this.ticker?.cancel();
    this.parts.waiting.clear();
    this.inbox.close();
    this.onFailed(error);
  }

  private nowMs(): number {
    return this.parts.ports.clock.monotonicMs();
  }

  private logRaft(message: string, details: Readonly<Record<string, unknown>> = {}, traceId?: string): void {
    this.parts.ports.logger.log('INFO', 'RAFT', message, { traceId, details });
  }
}

/** Returns true if the heartbeat comes from a coordinator that has no group. */
function isBlank({ role, clusterId }: Heartbeat): boolean {
  return role === 'coordinator' && clusterId === '';
}

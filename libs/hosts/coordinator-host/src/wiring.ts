/**
 * Constructs the components of a coordinator in dependency order. A component reads only from components that were
 * constructed before it. Calls in the other direction are events.
 */
import type { ChangeReply, ChangeRequest, ClusterTable, Heartbeat } from '#libs/control/cluster';
import { MemberMonitor } from '#libs/control/membership';
import { drawIncarnation, eventPublisher, Prober, ProbeResponder } from '#libs/hosts/cluster-member';
import { subjectsOf } from '#libs/protocol/wire';
import { LimitedLog } from './context/limited-log.js';
import { monitorOptions, type CoordinatorOptions } from './context/options.js';
import { CoordinatorGroup, type CoordinatorGroupListener } from './group/coordinator-group.js';
import { CatchUpWatch } from './group/catch-up-watch.js';
import { Founding } from './group/founding.js';
import { GroupMembers } from './group/group-members.js';
import { LeaderWatch } from './group/leader-watch.js';
import { RefusalNotes } from './group/refusal-notes.js';
import { ControlInbox } from './inbox/control-inbox.js';
import { LateAnswers } from './inbox/late-answers.js';
import { LeaderDuties } from './leader/leader-duties.js';
import { WaitingChanges } from './leader/waiting-changes.js';
import { Admission } from './members/admission.js';
import { FailureWatch } from './members/failure-watch.js';
import { FeatureLevels } from './members/feature-levels.js';
import { LogPositions } from './members/log-positions.js';
import { MemberRegistry } from './members/member-registry.js';
import { OldCluster } from './members/old-cluster.js';
import type { RaftMemberPorts } from './raft/raft-member.js';
import { raftTiming } from './raft/raft-timing.js';
import { LossWatch } from './recovery/loss-watch.js';
import { Recovery } from './recovery/recovery.js';
import { SickNodes } from './sickness/sick-nodes.js';
import { BusEventBus } from './state/bus-event-bus.js';
import { Publisher } from './state/publisher.js';
import { StateManager, type StateManagerListener } from './state/state-manager.js';

/** The events that the components report to the host. None fires during construction. */
export interface CoordinatorEvents extends StateManagerListener, CoordinatorGroupListener {
  onHeartbeat(heartbeat: Heartbeat): void;
  onChangeRequest(request: ChangeRequest, onDone: (reply: ChangeReply) => void): void;
}

/** What the components ask of the host's traces. None asks during construction. */
export interface TraceLookups {
  traceIdOfFailure(nodeId: string): string | undefined;
  annotate(table: ClusterTable): ClusterTable;
}

type Consensus = Readonly<ReturnType<typeof wireConsensus>>;
type Membership = Readonly<ReturnType<typeof wireMembership>>;
export type CoordinatorParts = Consensus & Membership & Readonly<ReturnType<typeof wireRequests>>;

export function wireCoordinator(
  ports: RaftMemberPorts,
  options: CoordinatorOptions,
  events: CoordinatorEvents & TraceLookups,
): CoordinatorParts {
  const consensus = wireConsensus(ports, options, events);
  const membership = wireMembership(consensus, events);
  return { ...consensus, ...membership, ...wireRequests(consensus, membership, events) };
}

/** The replicated state and the Raft group that maintains it. */
function wireConsensus(ports: RaftMemberPorts, options: CoordinatorOptions, events: CoordinatorEvents & TraceLookups) {
  const { bus, clock, logger, rng } = ports;
  const { cluster, clusterId, nodeId } = options;
  const incarnation = drawIncarnation(rng);
  const subjects = subjectsOf(cluster);
  const log = new LimitedLog(logger, clock);
  const eventBus = new BusEventBus(bus, logger, cluster);
  const publisher = new Publisher(ports, eventBus, subjects, events.annotate);
  const stateManager = new StateManager(ports, publisher, events);
  const groupOptions = { nodeId, cluster, clusterId, timing: raftTiming(options.raft) };
  const group = new CoordinatorGroup(ports, subjects, groupOptions, stateManager.replicated, {
    onMember: events.onMember,
    onProgress: () => {
      events.onProgress();
      stateManager.onProgress();
    },
    onFailed: events.onFailed,
  });
  const coordinators = new GroupMembers(nodeId, group, stateManager);
  return {
    ports,
    options,
    incarnation,
    subjects,
    log,
    eventBus,
    publisher,
    stateManager,
    group,
    founding: new Founding(options),
    coordinators,
    leaderWatch: new LeaderWatch(group, () => coordinators.enrolled, log),
    catchUp: new CatchUpWatch(group, incarnation),
    refusals: new RefusalNotes(bus, subjects, log),
    loss: new LossWatch(options, group, stateManager.replicated),
    oldCluster: new OldCluster(options, incarnation, group, stateManager),
  };
}

/** The components that track the members, and the leader's work that follows from them. */
function wireMembership(consensus: Consensus, { traceIdOfFailure }: TraceLookups) {
  const { options, incarnation, log, stateManager, group, coordinators, refusals } = consensus;
  const { bus, clock, disk, rng } = consensus.ports;
  const { cluster, nodeId } = options;
  const probes = new ProbeResponder(bus, clock, {
    cluster,
    nodeId,
    incarnation,
    lagOf: (storageNodeId) => duties.lagOf(storageNodeId),
  });
  const monitor = new MemberMonitor(monitorOptions(options), rng);
  const registry = new MemberRegistry(monitor, options);
  stateManager.keptStoreId = () => registry.keptStoreId;
  const sickNodes = new SickNodes({ options, log, publish: eventPublisher(bus, clock, consensus.subjects) });
  const failures = new FailureWatch({
    sickNodes,
    options,
    monitor,
    registry,
    prober: new Prober(bus, cluster),
    log,
    nowMs: () => clock.monotonicMs(),
    traceIdOfFailure,
    apply: stateManager.apply.bind(stateManager),
  });
  const positions = new LogPositions({
    bus,
    disk,
    log,
    subject: consensus.subjects.logReports,
    isStandalone: options.isStandalone,
    table: () => stateManager.state.table,
    clusterId: () => group.groupId,
  });
  const levels = new FeatureLevels({ options, stateManager, registry, coordinators, log });
  const admission = new Admission(options, rng, stateManager, group, coordinators, log, failures, positions, levels, {
    onMemberHeartbeat: (heartbeat, nowMs) => duties.onHeartbeat(heartbeat, nowMs),
    onRefused: (note) => refusals.report(group.groupId, note),
  });
  const duties: LeaderDuties = new LeaderDuties({
    ...consensus,
    bus,
    monitor,
    registry,
    admission,
    failures,
    sickNodes,
  });
  return { probes, monitor, registry, sickNodes, positions, admission, levels, duties };
}

/** The components that receive requests from other members. */
function wireRequests(consensus: Consensus, { duties, positions }: Membership, events: CoordinatorEvents) {
  const { log, publisher, stateManager, group } = consensus;
  const { clock, timers } = consensus.ports;
  const isLeaderless = (): boolean => group.isLeaderless;
  const recovery = new Recovery({ ...consensus, onFailed: events.onFailed });
  const inbox = new ControlInbox(stateManager, publisher, new LateAnswers(timers, isLeaderless), log, {
    onHeartbeat: events.onHeartbeat,
    onBusyReport: (report) => duties.onBusyReport(report, clock.monotonicMs()),
    takesChanges: () => stateManager.isLeading || group.isLeaderless,
    onLeave: (leave) => duties.left(leave, clock.monotonicMs()),
    onLogReports: (reports) => positions.receive(reports, clock.monotonicMs()),
    onMoveReport: (report, decide) => duties.onMoveReport(report, decide, clock.monotonicMs()),
    onPromotionsFailed: (reports) => duties.promotionsFailed(reports, clock.monotonicMs()),
    change: events.onChangeRequest,
    recover: (request, onDone) => recovery.onRequest(request, onDone),
  });
  return { waiting: new WaitingChanges(timers, isLeaderless), recovery, inbox };
}

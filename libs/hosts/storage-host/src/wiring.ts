/**
 * Constructs the components of a storage node in dependency order. A component receives the components below it
 * directly, and reports upwards through callbacks. Nothing here subscribes or starts a timer; `StorageHost` does.
 */
import type { CommandTable } from '#libs/commands';
import type { ClusterTable, RoutingTable } from '#libs/control/cluster';
import { EventBatch } from '#libs/data/events';
import {
  AnnouncedSubscribers,
  DeliveryWatch,
  type ClusterMember,
  type ClusterMemberHost,
  drawIncarnation,
  eventPublisher,
} from '#libs/hosts/cluster-member';
import { KEY_CELLS, type MissedKind, NODE_CELL, type Subjects, subjectsOf } from '#libs/protocol/wire';
import { RelocationRequests } from './relocation/relocation-requests.js';
import { NodeCuts } from './backup/node-cuts.js';
import { NodeConflicts } from './conflicts/node-conflicts.js';
import { DiskWaits } from './context/disk-waits.js';
import { NodeState } from './context/node-state.js';
import type { StorageOptions } from './context/options.js';
import type { StoragePorts } from './context/storage-ports.js';
import { NodeErasure } from './erasure/node-erasure.js';
import { DelayWatch } from './health/delay-watch.js';
import { NodeEvents } from './health/node-events.js';
import { VitalsWatch } from './health/vitals-watch.js';
import { FieldExpiryWalk } from './keyspace/field-expiry-walk.js';
import { MemorySlices } from './memory/memory-slices.js';
import { MoveEndpoint } from './migration/move-endpoint.js';
import { MoveSource } from './migration/move-source.js';
import { MoveTarget } from './migration/move-target.js';
import { ExpirySlices } from './node/expiry-slices.js';
import { NodeStores } from './node/node-stores.js';
import { type Durability, NO_LOG } from './persistence/durability.js';
import { NodePersistence } from './persistence/node-persistence.js';
import type { Seals } from './persistence/seals.js';
import { TurnClock } from './persistence/turn-clock.js';
import { NodeRepair } from './repair/node-repair.js';
import { ReplicaReads } from './replica-reads/replica-reads.js';
import { NodeReplication } from './replication/node-replication.js';
import { OperationIntake } from './requests/operation-intake.js';
import { SnapshotBudget } from './snapshot/snapshot-budget.js';
import { StorageStatistics } from './stats/statistics.js';
import { ChangeTimes } from './stores/change-times.js';
import { ShardClock } from './stores/shard-clock.js';
import { NodeChanges } from './subscribers/change-feed/node-changes.js';
import { historyOf, type NodeHistory } from './history/index.js';
import { Drain } from './topology/drain.js';
import { HeartbeatReport } from './topology/heartbeat-report.js';
import { LeasedTables } from './topology/leased-tables.js';
import { PartitionRoles } from './topology/partition-roles.js';
import { storageMember } from './topology/storage-member.js';
import { SwitchReadiness } from './topology/switch-readiness.js';
import { TableIntake } from './topology/table-intake.js';
import { MoveTraces } from './tracing/move-traces.js';
import { OperationTraces } from './tracing/operation-traces.js';
import { INTRODUCTION_WAIT, MessageRelay } from './transactions/message-relay.js';
import { TurnPipeline } from './turn-pipeline.js';
import { NodeIndexes } from './search/node-indexes.js';

/** The events that the components report to the host. None is reported during construction. */
export interface NodeListener {
  /** A cluster table is ready to take effect. */
  onTable(routing: RoutingTable): void;
  /** Recovery has read the table that the previous process saved, and is about to replay the WAL. */
  onSavedTable(table: ClusterTable): void;
  /** An operation needs a newer cluster table than the one in effect. */
  onTableNeeded(): void;
  /** A disk read that operations wait for has finished. */
  onKeyReady(names: string | readonly string[]): void;
  onEvents(events: EventBatch): void;
  onFailed(error: Error): void;
  readonly onIdLost: ClusterMemberHost['onIdLost'];
}

/** Configuration, clocks and the data in memory. */
interface CoreParts {
  readonly ports: StoragePorts;
  readonly options: StorageOptions;
  readonly subjects: Subjects;
  readonly state: NodeState;
  readonly statistics: StorageStatistics;
  readonly diskWaits: DiskWaits;
  /** The events of the current turn. */
  readonly events: EventBatch;
  readonly stores: NodeStores;
  readonly changeTimes: ChangeTimes;
  readonly shardClock: ShardClock;
  readonly hybridClock: TurnClock;
  /** Limits the rate of snapshot transfers to replicas. */
  readonly snapshotBudget: SnapshotBudget;
  shardTimeMs(): number;
}

/** Which partitions this node holds, and their transfer between nodes. */
interface PartitionParts {
  readonly moveTraces: MoveTraces;
  readonly moveSource: MoveSource;
  readonly moveTarget: MoveTarget;
  readonly roles: PartitionRoles;
}

/** The consumers of a turn's events. */
interface OutputParts {
  readonly persistence: NodePersistence | undefined;
  readonly durability: Durability;
  readonly changes: NodeChanges;
  readonly pipeline: TurnPipeline;
}

/** The sources of turns: requests, incoming partitions and background work. */
interface InputParts {
  readonly intake: OperationIntake;
  readonly cuts: NodeCuts;
  readonly relocationRequests: RelocationRequests;
  readonly indexes: NodeIndexes;
  readonly subscribers: AnnouncedSubscribers;
  readonly watches: Readonly<Record<MissedKind, DeliveryWatch>>;
  readonly traces: OperationTraces;
  readonly moveEndpoint: MoveEndpoint;
  readonly history: NodeHistory | undefined;
  readonly memorySlices: MemorySlices;
  readonly expirySlices: ExpirySlices;
}

/** Cluster membership. */
interface MembershipParts {
  readonly tables: TableIntake;
  readonly drain: Drain;
  readonly heartbeat: HeartbeatReport;
  readonly member: ClusterMember;
  readonly delays: DelayWatch;
  readonly vitals: VitalsWatch;
  readonly nodeEvents: NodeEvents;
  readonly readiness: SwitchReadiness;
  readonly erasure: NodeErasure;
}

/** The components that exist for the whole life of the process. */
export type StorageParts = CoreParts & PartitionParts & OutputParts & InputParts & MembershipParts;

/** The components that are sized by the partition count, and so exist only after the first cluster table. */
export interface ReplicationParts {
  readonly replication: NodeReplication;
  readonly conflicts: NodeConflicts;
  readonly repair: NodeRepair;
  readonly reads: ReplicaReads;
}

export function wireStorageNode(
  ports: StoragePorts,
  options: StorageOptions,
  commands: CommandTable,
  listener: NodeListener,
): StorageParts {
  const core = wireCore(ports, options, commands, listener);
  const partitions = { ...core, ...wirePartitions(core) };
  const outputs = { ...partitions, ...wireOutputs(partitions, listener) };
  const inputs = { ...outputs, ...wireInputs(outputs, commands, listener) };
  return { ...inputs, ...wireMembership(inputs, listener) };
}

/** Constructs replication and its users, and attaches them to the components that already run. */
export function wireReplication(parts: StorageParts, seals: Seals): ReplicationParts {
  const { ports, options, subjects, state, events, stores, hybridClock, roles, changes, pipeline, intake } = parts;
  const { nodeId } = options;
  const endTurn = (): void => pipeline.endTurn();
  const replication = new NodeReplication({
    ports,
    options,
    subjects,
    state,
    stores,
    seals,
    hybridClock,
    durability: parts.durability,
    shardTimeMs: parts.shardTimeMs,
    isUnverified: () => parts.persistence?.rollback.isAdmitted === false,
    isDistrusted: (group) => parts.persistence?.damage.isDistrusted(group) === true,
    budget: parts.snapshotBudget,
    replyFrames: intake.links.frames,
    traces: parts.traces,
    moveTraces: parts.moveTraces,
    guard: (action) => intake.guard(action),
    onRole: (partition) => roles.update(partition),
    onCommitted: (group) => changes.onCommitted(group),
    endTurn,
  });
  const shared = { ports, subjects, nodeId, stores, replication };
  const conflicts = new NodeConflicts({ ...shared, options, events, hybridClock, extensions: state.extensions });
  const repair = new NodeRepair({ ...shared, options: options.repair, hybridClock, endTurn });
  const reads = new ReplicaReads({ ...shared, state });

  stores.leases.primaryUntilMs = (partition) => replication.leadership.certainUntilMs(partition);
  stores.leases.onRevoked = (cells) => {
    intake.onRevoked(cells);
    // Seals, repair and conflict resolution wait for whole partitions.
    if (cells.some((cell) => cell >= KEY_CELLS)) replication.scheduleTurn();
  };
  replication.attachResolver(conflicts);
  roles.attachReplication(replication);
  parts.traces.attachReplication(replication.tracing.replicaSteps);
  changes.attachReplication(replication);
  pipeline.attachReplication(replication);
  intake.attachReplication(replication.gate, reads);
  parts.vitals.attachReplication(replication);
  parts.readiness.attachReplication(replication);
  parts.heartbeat.attachReplication(replication, conflicts);
  return { replication, conflicts, repair, reads };
}

function wireCore(
  ports: StoragePorts,
  options: StorageOptions,
  commands: CommandTable,
  listener: NodeListener,
): CoreParts {
  const state = new NodeState(options.nodeId, drawIncarnation(ports.rng), ports.extensions, ports.longWork);
  const shardClock = new ShardClock(ports.clock);
  const hybridClock = new TurnClock(shardClock);
  const snapshotBudget = new SnapshotBudget(options.moveBytesPerSecond, ports.clock);
  const statistics = new StorageStatistics(commands.maxId + 1);
  const events = new EventBatch();
  const stores = new NodeStores(events, statistics, options, ports, commands);
  shardClock.beforeJump = (allow) => stores.leases.whenRevoked(NODE_CELL, allow);
  const diskWaits = new DiskWaits(ports.clock, state.work);
  stores.openTier(ports, diskWaits, listener.onKeyReady);
  return {
    diskWaits,
    ports,
    options,
    subjects: subjectsOf(options.cluster),
    state,
    statistics,
    events,
    stores,
    changeTimes: new ChangeTimes(events, stores.byId, ports.clock),
    shardClock,
    hybridClock,
    snapshotBudget,
    shardTimeMs: () => shardClock.nowMs(),
  };
}

function wirePartitions(parts: CoreParts): PartitionParts {
  const { ports, options, subjects, state, events, stores, shardTimeMs } = parts;
  const moveTraces = new MoveTraces(ports.telemetry, options.nodeId);
  const moveSource = new MoveSource({ ports, options, subjects, state, stores, moveTraces });
  const moveTarget = new MoveTarget({ state, stores, events, shardTimeMs });
  const roles = new PartitionRoles({ ...parts, moveSource, moveTarget, dropEntries: options.dropEntries });
  return { moveTraces, moveSource, moveTarget, roles };
}

function wireOutputs(parts: CoreParts & PartitionParts, listener: NodeListener): OutputParts {
  const { ports, options, subjects, state, statistics, events, stores, hybridClock, moveSource } = parts;
  const persistence = wirePersistence(parts, listener);
  const durability = persistence?.log ?? NO_LOG;
  const changes = new NodeChanges({ ports, options, subjects, state, hybridClock, persistence, stores: stores.byId });
  const pipeline = new TurnPipeline({
    events,
    hybridClock,
    moveSource,
    changes,
    durability,
    stores,
    statistics,
    work: state.work,
    onEvents: listener.onEvents,
  });
  return { persistence, durability, changes, pipeline };
}

/** Returns undefined if the node has no disk or persistence is off. */
function wirePersistence(parts: CoreParts & PartitionParts, listener: NodeListener): NodePersistence | undefined {
  const { ports, options, stores, roles } = parts;
  const { disk } = ports;
  if (disk === undefined || options.persistence === undefined) return undefined;
  return new NodePersistence({
    ...parts,
    ports: { ...ports, disk: stores.tier?.paced(disk) ?? disk },
    nodeId: options.nodeId,
    settings: options.persistence,
    prepare: (table) => {
      listener.onSavedTable(table);
      return roles.prepareRecovery(table);
    },
  });
}

function wireInputs(
  parts: CoreParts & PartitionParts & OutputParts,
  commands: CommandTable,
  listener: NodeListener,
): InputParts {
  const { ports, options, subjects, state, stores, shardTimeMs, durability, pipeline } = parts;
  const endTurn = (): void => pipeline.endTurn();
  const traces = new OperationTraces({ ports, nodeId: options.nodeId, commands, stores, durability, state });
  const { data, clock } = ports;
  const routing = (): RoutingTable | undefined => state.routing;
  const subscribers = new AnnouncedSubscribers({ data, clock, work: state.work, routing });
  const sender = { nodeId: options.nodeId, data, clock, subjects, subscribers, routing };
  const watches = {
    messages: new DeliveryWatch('messages', sender),
    notifications: new DeliveryWatch('notifications', sender),
  };
  const relay = new MessageRelay({ ...sender, watch: watches.messages, work: state.work });
  const cuts = new NodeCuts(parts);
  const indexes = new NodeIndexes(parts);
  const latestMs = (): number => Math.ceil(Math.max(parts.hybridClock.wallMs, shardTimeMs()));
  const intake = new OperationIntake({
    cuts,
    latestMs,
    indexes,
    subscribers,
    relay,
    traces,
    ports,
    options,
    commands,
    durability,
    events: parts.events,
    nodeStores: stores,
    changeTimes: parts.changeTimes,
    statistics: parts.statistics,
    shardClock: parts.shardClock,
    subjects,
    routing,
    requestTable: listener.onTableNeeded,
    endTurn,
  });
  watches.messages.onIntroduced = () => intake.wake(INTRODUCTION_WAIT);
  stores.leases.onRevoked = (cells) => intake.onRevoked(cells);
  pipeline.attachWaiters(intake.hints);
  pipeline.attachRelay(relay);
  pipeline.attachTracking(intake.tracking);
  pipeline.attachWatches(intake.transactions.watches);
  pipeline.attachWatches(parts.changeTimes);
  const fields = new FieldExpiryWalk(intake.keyspace, stores);
  const guard = (action: () => void): void => intake.guard(action);
  const history = historyOf({ ...parts, commands, wake: listener.onKeyReady, guard });
  if (history !== undefined) pipeline.attachWatches(history);
  return {
    intake,
    cuts,
    relocationRequests: new RelocationRequests({
      bus: ports.data,
      clock: ports.clock,
      subjects,
      nodeId: options.nodeId,
      stores: stores.byId,
      cuts,
      routing,
      latestMs,
    }),
    indexes,
    watches,
    subscribers,
    traces,
    history,
    moveEndpoint: new MoveEndpoint(ports.data, parts.moveSource, parts.moveTarget, durability),
    memorySlices: new MemorySlices(stores.memory, ports.clock, ports.timers, shardTimeMs, endTurn),
    expirySlices: new ExpirySlices({ ports, options, stores, fields, durability, shardTimeMs, afterSlice: endTurn }),
  };
}

function wireMembership(parts: Omit<StorageParts, keyof MembershipParts>, listener: NodeListener): MembershipParts {
  const { ports, options, state, stores, persistence } = parts;
  const { incarnation } = state;
  const leased = new LeasedTables(state, stores.leases, options.isStandalone === true, listener.onTable);
  const tables = new TableIntake({
    persistence: persistence?.tables,
    disk: ports.disk,
    isListed: (routing) => state.isListedIn(routing),
    follow: (routing) => leased.take(routing),
    onFailed: listener.onFailed,
  });
  const drain = new Drain({
    clock: ports.clock,
    logger: ports.logger,
    options,
    incarnation,
    stores,
    tableHeardAtMs: (): number => member.tableHeardAtMs,
  });
  const readiness = new SwitchReadiness({ ...parts, log: persistence?.log, onReady: () => member.announce() });
  const heartbeat = new HeartbeatReport({
    ...parts,
    gateways: parts.intake.links,
    tracked: parts.intake.tracking.table,
    drain,
    tables,
    readiness,
  });
  const delays = new DelayWatch();
  const vitals = new VitalsWatch({ ...parts, gateways: parts.intake.links });
  const publish = eventPublisher(ports.control, ports.clock, parts.subjects);
  const nodeEvents = new NodeEvents({ nodeId: options.nodeId, stores, persistence, logger: ports.logger, publish });
  const host: ClusterMemberHost = {
    reportedState: () => heartbeat.state(),
    stats: () => heartbeat.stats(),
    moves: () => heartbeat.moves(),
    replication: () => heartbeat.replicationStatus(),
    delays: () => delays.takeReport(),
    vitals: () => vitals.report(),
    folder: () => heartbeat.folder(),
    onRolledBack: (rollback, reason) => persistence?.rollback.onRolledBack(rollback, reason, () => member.announce()),
    onTable: (routing) => tables.take(routing),
    onIdLost: listener.onIdLost,
  };
  const member = storageMember(
    { ...ports, extensions: state.extensions },
    options,
    host,
    incarnation,
    parts.hybridClock,
  );
  return { tables, drain, heartbeat, member, delays, vitals, nodeEvents, readiness, erasure: new NodeErasure(parts) };
}

import { type ClusterTable, isUsed, NO_NODE, type RoutingTable } from '#libs/control/cluster';
import { type ClusterMember, type ClusterMemberHost, drawIncarnation } from '#libs/hosts/cluster-member';
import type { CommandTable } from '#libs/commands';
import type { SyncPolicy } from '#libs/durability/event-log';
import { EventBatch } from '#libs/data/events';
import { errorText } from '#libs/foundation/kernel';
import { OWNERSHIP_BOUNDS } from '#libs/durability/ownership';
import { GroupPositions } from '#libs/durability/replication';
import type { Bus, BusSubscription, TimerHandle } from '#libs/foundation/ports';
import { subjectsOf, type Subjects } from '#libs/protocol/wire';
import { NodeChanges } from './subscribers/change-feed/node-changes.js';
import { keyspaceEventsFor } from './subscribers/notifications/keyspace-events.js';
import { Drain } from './topology/drain.js';
import { historyOf, type NodeHistory } from './subscribers/history/node-history.js';
import { memberStats } from './topology/member-stats.js';
import { ExpirySlices } from './node/expiry-slices.js';
import { MemorySlices } from './memory/memory-slices.js';
import { MoveEndpoint } from './migration/move-endpoint.js';
import { MoveSource } from './migration/move-source.js';
import { MoveTarget } from './migration/move-target.js';
import { NodeStores } from './node/node-stores.js';
import { OperationIntake } from './requests/operation-intake.js';
import type { StorageOptions } from './context/options.js';
import { PARTITION_STATES, PartitionOwnership } from './context/partition-ownership.js';
import { CopyBudget } from './snapshot/copy-budget.js';
import { type Durability, NO_LOG } from './persistence/durability.js';
import { NodePersistence } from './persistence/node-persistence.js';
import { TurnClock } from './persistence/turn-clock.js';
import { NodeReplication } from './replication/node-replication.js';
import type { ReplicaReport } from './replication/replica-standings.js';
import { ShardClock } from './stores/shard-clock.js';
import { storageMember } from './topology/storage-member.js';
import type { StoragePorts } from './context/storage-ports.js';
import { StorageStatistics } from './stats/statistics.js';
import type { StoreShards } from './stores/store-shards.js';
import { TableIntake } from './topology/table-intake.js';
import { TurnEnd } from './turn-end.js';
import { applyStores, applyTable, type NodeParts, settleRole } from './topology/table-change.js';

const TICK_MS = 50;

/**
 * A storage node: executes the operations of the partitions that the cluster table gives it, and answers with finished
 * RESP bytes. Synchronous: a frame's operations run to their end in the call that delivers it.
 */
export class StorageHost {
  readonly statistics: StorageStatistics;
  readonly incarnation: number;
  readonly nodeStores: NodeStores;
  readonly stores: ReadonlyMap<number, StoreShards>;
  ownership = new PartitionOwnership(1);
  /** Undefined where the node keeps nothing over restarts. */
  readonly persistence: NodePersistence | undefined;
  /** Called when another process, a later or an earlier one, has the node id: this one should end. */
  onIdLost: ClusterMemberHost['onIdLost'] = () => undefined;
  /** Called when the node can keep no promise any more, since its disk has failed it: this process should end. */
  onFailed: (error: Error) => void = () => undefined;
  /** Called with each new table before anything else follows it, and before a start reads the log with what the last process has kept of its table. */
  onNewTable: (table: ClusterTable) => void = () => undefined;
  /** Sees the events of every turn before they are dropped; the batch is reused, nothing of it may be kept. */
  onEvents: (events: EventBatch) => void = () => undefined;

  private readonly changes: NodeChanges;
  private readonly history: NodeHistory | undefined;
  private readonly subjects: Subjects;
  readonly member: ClusterMember;
  private readonly intake: OperationIntake;
  private readonly events = new EventBatch();
  private readonly moveSource: MoveSource;
  private moveTarget: MoveTarget;
  /** Made with the first table, for as many partitions as that has. */
  replication: NodeReplication | undefined;
  private readonly hybridClock: TurnClock;
  private readonly copyBudget: CopyBudget;
  private readonly subscriptions: BusSubscription[] = [];
  private readonly handles: TimerHandle[] = [];
  private readonly shardClock: ShardClock;
  private readonly shardTimeMs = (): number => this.shardClock.nowMs();
  private readonly drainage: Drain;
  private readonly memorySlices: MemorySlices;
  private readonly expirySlices: ExpirySlices;
  private readonly durability: Durability;
  /** The table that counts; a newer one that has not been saved yet waits. */
  private current: RoutingTable | undefined;
  /** Whether the table counts this very process as the node. */
  private isMember = false;
  private stopping = false;
  private readonly tables: TableIntake;
  private readonly turnEnd = new TurnEnd(() => this.endTurn());

  constructor(
    private readonly ports: StoragePorts,
    private readonly options: StorageOptions,
    table: CommandTable,
  ) {
    const { rng, data, clock, logger } = ports;
    this.incarnation = drawIncarnation(rng);
    this.shardClock = new ShardClock(clock);
    this.hybridClock = new TurnClock(this.shardClock);
    this.copyBudget = new CopyBudget(options.moveBytesPerSecond, clock);
    this.subjects = subjectsOf(options.cluster);
    this.statistics = new StorageStatistics(table.maxId + 1);
    this.nodeStores = new NodeStores(this.events, this.statistics, options, ports.logger);
    const wake = (name: string): void => this.wake(name);
    this.nodeStores.openTier(ports, wake);
    this.stores = this.nodeStores.byId;
    const { shardTimeMs } = this;
    const afterSlice = (): void => this.emitEvents();
    this.memorySlices = new MemorySlices(this.nodeStores.memory, clock, ports.timers, shardTimeMs, afterSlice);
    this.moveSource = new MoveSource(
      ports,
      this.subjects,
      options,
      () => [...this.stores.values()],
      this.incarnation,
      data.maxPayloadBytes,
      (partition) => this.seal(partition),
      () => this.nodeStores.past,
    );
    this.persistence = this.makePersistence();
    this.durability = this.persistence?.log ?? NO_LOG;
    this.tables = new TableIntake({
      persistence: this.persistence,
      disk: ports.disk,
      isCounted: (routing) => this.isCounted(routing),
      follow: (routing) => this.follow(routing),
      onFailed: (error) => this.onFailed(error),
    });
    const { hybridClock, subjects, persistence, nodeStores: stores, durability, incarnation } = this;
    this.drainage = new Drain({ clock, logger, options, incarnation, stores });
    this.expirySlices = new ExpirySlices({ ports, options, stores, durability, shardTimeMs, afterSlice });
    const guard = (action: () => void): void => this.intake.guard(action);
    const shared = { ports, options, subjects, hybridClock, persistence };
    this.history = historyOf({ ...shared, stores, shardTimeMs, wake, guard, ownership: () => this.ownership });
    this.changes = new NodeChanges({ ...shared, incarnation, replication: () => this.replication });
    this.moveTarget = this.makeMoveTarget();
    this.intake = this.makeIntake(table);
    this.member = this.makeMember();
  }

  /** Has a cluster table in which this process takes part, and a bus to work with. */
  get ready(): boolean {
    return !this.stopping && this.isMember && this.ports.data.status === 'connected';
  }

  /** Sent to other nodes because partitions move, since the start. */
  get movedBytes(): number {
    return this.moveSource.bytesSent;
  }

  /** Nodes that this one sends its records to. */
  replicas(): readonly ReplicaReport[] {
    return this.replication?.replicas() ?? [];
  }

  get routing(): RoutingTable | undefined {
    return this.current;
  }

  /** What the node is busy with before it can join its cluster; undefined once it is done. */
  get recovering(): string | undefined {
    return this.persistence?.progress;
  }

  /** What to tell people about stores and disk. */
  notices(): readonly string[] {
    const refusal = this.durability.refusal === undefined ? [] : [errorText(this.durability.refusal)];
    return [...refusal, ...(this.persistence?.notices() ?? []), ...this.nodeStores.notices()];
  }

  /** Selects the keyspace notifications to publish, in the letters of Redis's `notify-keyspace-events`. */
  notifyKeyspaceEvents(classes: string, bus: Bus): void {
    const { events, stores } = this;
    const subject = this.subjects.keyspaceEvents;
    this.nodeStores.keyspaceEvents = keyspaceEventsFor(classes, { events, stores, bus, subject });
  }

  setSyncPolicy(policy: SyncPolicy): void {
    this.persistence?.log.setPolicy(policy);
  }

  /** Brings back what the node has kept, before it starts; calls back then, or with what went wrong. */
  recover(onRecovered: (error: Error | undefined) => void): void {
    if (this.persistence === undefined) onRecovered(undefined);
    else this.persistence.open(onRecovered);
  }

  /** Joins the cluster. */
  start(): void {
    const { data, timers } = this.ports;
    const { nodeId, expirySweepMs } = this.options;
    this.subscriptions.push(
      data.subscribe(this.subjects.operations(nodeId), (message) => this.intake.onOperations(message)),
    );
    const moves = new MoveEndpoint(
      data,
      this.moveSource,
      () => this.moveTarget,
      (target, frame) => this.durability.acknowledge(target, frame),
    );
    this.subscriptions.push(
      data.subscribe(this.subjects.moves(nodeId), (message) => {
        this.intake.guard(() => moves.onMessage(message));
        this.emitEvents();
      }),
    );
    this.handles.push(this.changes.start());
    this.handles.push(timers.every(expirySweepMs, () => this.sweep()));
    this.handles.push(timers.every(TICK_MS, () => this.tick()));
    this.member.start();
  }

  /** Hands its partitions over and serves meanwhile; calls back once that is done, or of no use. `stop` follows. */
  drain(onDrained: () => void): void {
    this.drainage.begin(this.routing, onDrained);
    this.member.announce();
  }

  /** Leaves the cluster. Nothing is in flight between turns, so there is nothing to wait for. */
  stop(onStopped: () => void): void {
    this.stopping = true;
    this.member.stop();
    for (const handle of this.handles) handle.cancel();
    this.memorySlices.stop();
    this.expirySlices.stop();
    this.moveSource.stop();
    this.history?.stop();
    for (const subscription of this.subscriptions) subscription.unsubscribe();
    if (this.persistence === undefined) onStopped();
    else this.persistence.log.close(onStopped);
  }

  /** Executes, in order, the operations that wait for a key; see {@link keyName}. */
  wake(name: string): void {
    if (!this.stopping) this.intake.wake(name);
  }

  /** The point where the turn's events go to the log and the replicas. */
  private emitEvents(): void {
    this.turnEnd.run();
  }

  private endTurn(): void {
    const { events, replication, statistics } = this;
    if (events.length > 0) {
      this.hybridClock.advance(this.hybridClock.nowMs());
      this.onEvents(events);
    }
    this.moveSource.follow(events);
    replication?.ship(events);
    this.changes.onTurn(events);
    this.durability.record(events);
    this.nodeStores.keyspaceEvents?.endTurn(replication?.turns ?? this.durability);
    statistics.events += events.count;
    statistics.eventBytes += events.length;
    events.reset();
    replication?.endTurn();
    if (events.length > 0) this.turnEnd.run();
  }

  /** The partition is about to have another primary. */
  private seal(partition: number): void {
    this.ownership.states[partition] = PARTITION_STATES.sealed;
    for (const store of this.stores.values()) store.setRole(partition, false, true);
  }

  private resize(partitionCount: number): void {
    if (this.ownership.partitionCount === partitionCount) return;
    this.ownership = new PartitionOwnership(partitionCount);
    this.nodeStores.positions = new GroupPositions(partitionCount);
    this.events.origin = { epochs: this.ownership.epochs, groups: this.nodeStores.factors };
    this.moveTarget = this.makeMoveTarget();
  }

  private follow(routing: RoutingTable): void {
    if (this.stopping) return;
    this.current = routing;
    this.onNewTable(routing.table);
    this.resize(routing.partitionCount);
    this.events.marksFlushes = isUsed('flushMarks', routing.table.featureLevel);
    this.moveSource.clusterId = routing.table.clusterId;
    this.isMember = this.isCounted(routing);
    this.replication ??= this.makeReplication();
    applyTable(routing, this.self, this.nodeParts);
    if (this.isMember) this.replication?.follow(routing);
    for (let partition = 0; partition < routing.partitionCount; partition++) this.settleRole(partition);
    this.changes.onTable(routing);
    this.history?.follow(routing);
    this.intake.onTable(this.ownership, this.isMember, routing.tableVersion);
    this.emitEvents();
    this.drainage.look(routing);
  }

  /** Whether the table counts this process as the node. */
  private isCounted(routing: RoutingTable): boolean {
    const { nodeId } = this.options;
    return routing.nodes.some((node) => node.nodeId === nodeId && node.incarnation === this.incarnation);
  }

  private get self(): number {
    return this.isMember ? (this.current?.nodeIndexOf(this.options.nodeId) ?? NO_NODE) : NO_NODE;
  }

  private get nodeParts(): NodeParts {
    const { ownership, nodeStores: stores, moveSource: source, moveTarget: target, replication } = this;
    return { ownership, stores, source, target, replication };
  }

  private settleRole(partition: number): void {
    if (this.current !== undefined) settleRole(this.current, this.self, partition, this.nodeParts);
  }

  private tick(): void {
    const nowMs = this.ports.clock.monotonicMs();
    this.persistence?.tick(nowMs);
    this.history?.tick(nowMs);
    this.moveSource.tick(nowMs);
    this.drainage.look(this.routing);
    this.intake.tick(nowMs);
    this.replication?.tick();
  }

  private sweep(): void {
    this.expirySlices.run();
    this.nodeStores.sweep();
    this.memorySlices.run();
    this.emitEvents();
  }

  private makeIntake(commands: CommandTable): OperationIntake {
    const { ports, options, events, nodeStores, statistics, shardClock, durability } = this;
    return new OperationIntake({
      ...{ ports, options, commands, events, nodeStores, statistics, shardClock, durability },
      subject: this.subjects.operations(options.nodeId),
      requestTable: () => this.member.requestTable(),
      endTurn: () => this.emitEvents(),
    });
  }

  /** Undefined where there are more partitions than owners can agree on: each has one then. */
  private makeReplication(): NodeReplication | undefined {
    const { ports, options, subjects, incarnation, nodeStores, durability, hybridClock, shardTimeMs } = this;
    const { seals } = this.tables;
    if (seals === undefined || seals.stored.length > OWNERSHIP_BOUNDS.maxPartitions) return undefined;
    const replication = new NodeReplication({
      ...{ ports, options, subjects, incarnation, durability, seals, hybridClock, shardTimeMs, events: this.events },
      nodeId: options.nodeId,
      stores: nodeStores,
      budget: this.copyBudget,
      chunkBytes: options.moveChunkBytes,
      backlogBytes: options.backlogBytes,
      replyFrames: this.intake.links.frames,
      repair: options.repair,
      holds: (partition) => this.ownership.isOwner(partition),
      onRole: (partition) => this.settleRole(partition),
      onCommitted: (group) => this.changes.onCommitted(group),
      endTurn: () => this.emitEvents(),
    });
    this.intake.attachReplication(replication.gate, replication.reads);
    this.subscriptions.push(...replication.subscribe((action) => this.intake.guard(action)));
    return replication;
  }

  private makePersistence(): NodePersistence | undefined {
    const { ports, options, nodeStores, shardClock } = this;
    const { disk } = ports;
    const { persistence: settings } = options;
    if (disk === undefined || settings === undefined) return undefined;
    return new NodePersistence({
      ports: { ...ports, disk: nodeStores.tier?.paced(disk) ?? disk },
      nodeId: options.nodeId,
      incarnation: this.incarnation,
      settings,
      stores: nodeStores,
      hybridClock: this.hybridClock,
      shardClock,
      prepare: (table) => {
        this.onNewTable(table);
        this.resize(table.partitions.length);
        applyStores(table, nodeStores);
        nodeStores.memory.balance();
        return this.ownership;
      },
    });
  }

  private makeMoveTarget(): MoveTarget {
    const { stores, nodeStores, ownership, incarnation, events, shardTimeMs } = this;
    const { pressured, positions, past } = nodeStores;
    const isMember = (): boolean => this.isMember;
    return new MoveTarget(ownership, stores, isMember, pressured, shardTimeMs, incarnation, events, positions, past);
  }

  private makeMember(): ClusterMember {
    const { ports, options, statistics: counts, durability, incarnation } = this;
    const host: ClusterMemberHost = {
      reportedState: () => (this.stopping || this.drainage.isUnderWay ? 'draining' : 'ready'),
      stats: () => memberStats(this.nodeParts, counts, this.intake.links.size, ports.processUsage, durability),
      moves: () => [...this.moveSource.progress(), ...(this.replication?.progress() ?? [])],
      replication: () => this.replication?.standing() ?? { laggingCount: 0, lagging: [] },
      folder: () => this.persistence?.folder(this.member.routing?.table) ?? {},
      onTable: (routing) => this.tables.take(routing),
      onIdLost: (to) => this.onIdLost(to),
    };
    return storageMember(ports, options, host, incarnation, this.hybridClock);
  }
}

/**
 * Replication in one storage node. As a primary, the node sends the records of each turn to its replicas and tracks what
 * is committed. As a replica, it applies and acknowledges the records of other primaries.
 *
 * A group is the unit of replication: the stores of one partition that have the same replication factor. Conflict
 * resolution, repair, replica reads and the change feed are built on this class, which imports none of them.
 */
import {
  changedPartitions,
  hasRaisingStore,
  type ReplicationStatus,
  requestedFactor,
  type RoutingTable,
} from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { Position, StopReason, TailTransfer } from '#libs/durability/ownership';
import {
  Backlog,
  type CatchUpBudget,
  groupOf,
  GROUPS_PER_PARTITION,
  partitionOf,
  RecordRuns,
} from '#libs/durability/replication';
import { asLongWork, type BusSubscription } from '#libs/foundation/ports';
import { Prober } from '#libs/hosts/cluster-member';
import type { Subjects } from '#libs/protocol/wire';
import type { NodeState } from '../context/node-state.js';
import { EventApplier } from '../keyspace/event-applier.js';
import type { NodeStores } from '../node/node-stores.js';
import type { StorageOptions } from '../context/options.js';
import type { Durability } from '../persistence/durability.js';
import type { TurnClock } from '../persistence/turn-clock.js';
import type { ReplyFrames } from '../gateways/reply-frames.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { MoveTraces } from '../tracing/move-traces.js';
import type { OperationTraces } from '../tracing/operation-traces.js';
import { CommittedReplies } from './committed-replies.js';
import { dropFirstSnapshot, dropGroup, dropReplicas, dropUnusedGroups } from './dropped-replicas.js';
import { EpochReporter } from './epoch-reporter.js';
import { FullOwners } from './full-owners.js';
import { FutureHolders } from './future-holders.js';
import { GroupLeadership } from './group-leadership.js';
import { GroupRecords } from './group-records.js';
import { canMoveWait, isHandover, isShared, isToLead } from './group-roles.js';
import { GrowthRounds } from './growth-rounds.js';
import { IsolationWatch } from './isolation-watch.js';
import { Learners } from './learners.js';
import { NodeLinks, type NodeLinksParts } from './node-links.js';
import { OwnProgress } from './own-progress.js';
import { OwnerSyncs } from './owner-syncs.js';
import { PartialCopies } from './partial-copies.js';
import { type ReplicaReport, replicaReports, ReplicaLags } from './replica-lags.js';
import { ReplicatedLog } from './replicated-log.js';
import { ReplicationTracing } from './replication-tracing.js';
import { ReplyGate } from './reply-gate.js';
import type { Seals } from '../persistence/seals.js';
import { TailTransfers } from './tail-transfers.js';
import { TurnCommits } from './turn-commits.js';

/** A failed write of the seals is retried continuously, so the error is logged at most once in this interval. */
const SEAL_ERROR_LOG_INTERVAL_MS = 60_000;
/** A takeover usually affects many partitions at once, and is logged once. */
const MINORITY_LOG_INTERVAL_MS = 10_000;

export interface NodeReplicationParts {
  readonly ports: StoragePorts;
  readonly options: StorageOptions;
  readonly subjects: Subjects;
  readonly state: NodeState;
  readonly stores: NodeStores;
  readonly durability: Durability;
  readonly seals: Seals;
  /** Timestamps the node's event batches. */
  readonly hybridClock: TurnClock;
  /** Limits the rate of snapshot transfers. */
  readonly budget: CatchUpBudget;
  readonly replyFrames: ReplyFrames;
  readonly traces: OperationTraces;
  readonly moveTraces: MoveTraces;
  shardTimeMs(): number;
  /** Whether the data folder may still turn out to be an old copy. */
  isUnverified(): boolean;
  /** Whether a restart would take the group for lost, after damage to the log. */
  isDistrusted(group: number): boolean;
  /** Runs an action that decodes a message from another node. A malformed message is dropped and counted. */
  guard(action: () => void): void;
  /** Called when this node starts or stops serving a group of the partition. */
  onRole(partition: number): void;
  /** Called when the group's commit position may have advanced, and when this node starts to serve the group. */
  onCommitted(group: number): void;
  /** Ends a turn, so that pending events are logged and pending messages are sent. */
  endTurn(): void;
}

/** Decides what happens to the records that a replica has and its primary lacks, for example after a failover. */
export interface DivergenceResolver {
  /** Whether a snapshot may replace the data of a replica whose last record is `last`. If not, the link asks again. */
  mayReplace(group: number, peer: string, last: Position): boolean;
  /** Called after each turn's events are in the WAL. May append events. Returns true if it needs another turn at once. */
  endTurn(): boolean;
  /** Called with each tick of replication. */
  tick(routing: RoutingTable | undefined): void;
}

export class NodeReplication {
  readonly replies: CommittedReplies;
  readonly leadership: GroupLeadership;
  readonly links: NodeLinks;
  readonly gate: ReplyGate;
  readonly records: GroupRecords;
  readonly tracing: ReplicationTracing;
  readonly futureHolders: FutureHolders;
  /** Calls back when the events of a turn are committed. */
  readonly turns: TurnCommits;
  /** The latest cluster table that lists this process. Only {@link follow} changes it. */
  routing: RoutingTable | undefined;
  private readonly fullOwners: FullOwners;
  private readonly isolation: IsolationWatch;
  private readonly partialCopies: PartialCopies;
  private readonly learners: Learners;
  private readonly reporter: EpochReporter;
  private readonly transfers: TailTransfers;
  private readonly log: ReplicatedLog;
  private readonly runs: RecordRuns;
  private readonly own: OwnProgress;
  private readonly syncs: OwnerSyncs;
  private readonly growth: GrowthRounds;
  private readonly replicaLags: ReplicaLags;
  private resolver: DivergenceResolver | undefined;
  private isTurnDue = false;
  /** Whether replication was steady at the last tick, and no table has arrived since. */
  private wasSteady = false;
  /** Whether replication itself has asked for the next turn. */
  private isFlushing = false;
  /** Whether the current turn has nothing for replication, as after reads. All else that needs a turn schedules one. */
  private isResting = false;
  /** Whether a store that has or is to get a replication factor above one has a change feed. */
  private hasReplicatedFeed = false;
  private hasReplayFeed = false;
  /** Whether turns bypassed the backlog while this node was alone. */
  private hasMissedTurns = false;
  private sealErrorLoggedAtMs = -Infinity;
  private minorityLoggedAtMs = -Infinity;
  private readonly onDurable = (): void => this.scheduleTurn();
  private readonly onOwnDurable = (): void => this.takeAcknowledgements();

  constructor(private readonly parts: NodeReplicationParts) {
    const { ports, options, subjects, state, stores, durability, hybridClock } = parts;
    const { nodeId, incarnation } = state;
    const { positions } = stores;
    const nowMs = (): number => this.nowMs;
    this.partialCopies = new PartialCopies(nodeId, stores);
    this.transfers = new TailTransfers(positions);
    const backlog = new Backlog(positions.partitionCount, options.backlogBytes);
    const latestMs = (): number => hybridClock.nowMs() + options.maxClockSkewMs;
    this.log = new ReplicatedLog(durability, backlog, hybridClock, latestMs, () => stores.raisedEpoch);
    this.records = new GroupRecords(backlog, durability, ports.timers, () => this.scheduleTurn());
    this.records.begin(positions, hybridClock.wallMs || parts.shardTimeMs());
    this.runs = new RecordRuns(positions.partitionCount);
    const publish = (report: Uint8Array): void => void ports.control.publish(subjects.fullDisks, report);
    this.fullOwners = new FullOwners({ nodeId, stores, durability, publish });
    this.leadership = this.makeLeadership();
    const { node, tracker } = this.leadership;
    const version = (): number => this.routing?.tableVersion ?? 0;
    this.replies = new CommittedReplies(tracker, node.validUntilMs, version, parts.replyFrames);
    const send = (replica: string, frame: Uint8Array): void => this.links.links.get(replica)?.send(frame);
    this.tracing = new ReplicationTracing({ ports, leadership: this.leadership, send });
    this.replies.traces = this.tracing.heldReplies;
    this.turns = new TurnCommits({ tracker, runs: this.runs, durability, nowMs, extensionMs: () => this.extensionMs });
    const prober = new Prober(ports.control, options.cluster);
    this.isolation = new IsolationWatch({ state, leadership: this.leadership, prober, logger: ports.logger });
    this.syncs = new OwnerSyncs({
      nodeId,
      leadership: this.leadership,
      durability,
      featureLevel: () => this.routing?.table.featureLevel ?? 0,
      send,
      onSynced: () => {
        this.replies.release();
        this.takeAcknowledgements();
      },
    });
    this.gate = new ReplyGate(this.leadership, positions, this.replies, {
      clock: ports.clock,
      traces: parts.traces,
      fullOwners: this.fullOwners,
      isolation: this.isolation,
      syncs: this.syncs,
    });
    this.links = new NodeLinks({
      bus: ports.data,
      rng: ports.rng,
      subjects,
      nodeId,
      nowMs,
      link: this.linkParts(),
      intake: this.intakeParts(),
      syncs: this.syncs,
    });
    this.own = new OwnProgress(positions.groupCount, nodeId, this.leadership, this.log);
    this.futureHolders = new FutureHolders(this.leadership, this.links);
    this.growth = new GrowthRounds(nodeId, stores, this.links);
    this.replicaLags = new ReplicaLags(nodeId, stores, this.leadership, this.links);
    const identity = { control: ports.control, nodeId, incarnation };
    const factors = (): Iterable<number> => stores.factorsInUse();
    this.learners = new Learners({
      ...identity,
      subject: subjects.moveFinished,
      links: this.links,
      moveTraces: parts.moveTraces,
      factors,
    });
    const awaitsSyncs = (partition: number): boolean =>
      stores.groupsIn(partition).some((group) => !this.syncs.hasSyncedStart(group));
    this.reporter = new EpochReporter({ ...identity, subject: subjects.epochReports, stores, awaitsSyncs });
  }

  /** Without a resolver, a snapshot replaces a divergent replica and the records that only it has are lost. */
  attachResolver(resolver: DivergenceResolver): void {
    this.resolver = resolver;
  }

  /** Subscribes to the ownership protocol, to records from primaries and to acknowledgements from replicas. */
  subscribe(): readonly BusSubscription[] {
    const { ports, subjects, state } = this.parts;
    const ownership = ports.control.subscribe(subjects.ownership(state.nodeId), ({ payload, noResponders }) => {
      if (noResponders) return;
      this.parts.guard(() => this.leadership.node.receive(payload, this.nowMs));
      this.takeAcknowledgements();
    });
    const links = this.links.subscribe((action, isAnswer) =>
      asLongWork(state.work, 'records', () => {
        if (!isAnswer) return this.handleMessage(action);
        this.parts.guard(action);
        this.takeAcknowledgements();
      }),
    );
    const disks = ports.control.subscribe(subjects.fullDisks, ({ payload }) =>
      this.parts.guard(() => this.fullOwners.onReport(payload, this.nowMs)),
    );
    return [ownership, disks, ...links];
  }

  /**
   * Runs the handler of a message from another node. A change of role takes effect before the next message is handled.
   * Outgoing records and acknowledgements can wait for the end of the turn.
   */
  handleMessage(handler: () => void): void {
    this.parts.guard(handler);
    this.advance();
    this.scheduleTurn();
  }

  /** Commits what has been acknowledged, and answers lease renewals. In a steady state, that leaves nothing for a turn. */
  private takeAcknowledgements(): void {
    const { leadership } = this;
    const { generation } = leadership;
    this.advance();
    const hasChanged = this.parts.stores.events.length > 0 || leadership.generation !== generation;
    if (hasChanged || this.growth.isInRound || !this.isSteady) this.scheduleTurn();
  }

  /** Whether all replicas follow the live records, and no role is changing. */
  private get isSteady(): boolean {
    return this.links.isSteady && this.learners.isEmpty && this.leadership.node.isSteady;
  }

  /** Whether anything but lease renewals depends on {@link tick}. */
  get hasWork(): boolean {
    return !this.isSteady || this.reporter.hasPending || this.syncs.hasPending;
  }

  /** Applies a table that lists this process. Role changes are reported through {@link NodeReplicationParts.onRole}. */
  follow(routing: RoutingTable): void {
    const { state, stores } = this.parts;
    const { nodeId } = state;
    const before = this.routing;
    this.routing = routing;
    this.wasSteady = false;
    this.reporter.follow(routing);
    this.growth.follow(routing);
    this.fullOwners.follow(routing);
    this.hasReplicatedFeed = routing.table.stores.some(
      (store) => requestedFactor(store) > 1 && store.changes !== 'off',
    );
    this.links.follow(routing, before);
    this.futureHolders.follow(routing, this.nowMs);
    for (const group of this.partialCopies.follow(routing)) this.dropPartialCopy(routing, group);
    if (before !== undefined && hasRaisingStore(before.table)) this.retireUnusedGroups(routing);
    const changed = changedPartitions(before?.table, routing.table);
    for (const partition of changed) {
      if (!isShared(routing, partition)) continue;
      this.leadership.assign(routing, partition, before);
      this.trimLinks(partition);
      if (!state.ownership.released.has(partition))
        dropReplicas(routing, partition, before, { nodeId, stores }, this.log);
    }
    this.advance();
    dropUnusedGroups(routing, stores, this.log);
    for (const partition of changed) if (isToLead(routing, partition, state.nodeIndex)) this.lead(partition);
    this.futureHolders.connect();
    const promotions = changed.filter((partition) => before?.epochOf[partition] !== routing.epochOf[partition]).length;
    for (const { link } of this.links.links.values()) link.giveWay(promotions, this.nowMs);
  }

  /** Prepares for a planned table: opens the links that this node will need as a primary, and saves its seals. */
  prepare(routing: RoutingTable, done: () => void): void {
    const self = routing.nodeIndexOf(this.parts.state.nodeId);
    const replicas = new Set([...routing.partitionsOf(self)].flatMap((partition) => routing.ownersOf(partition)));
    for (const node of replicas) if (node !== self) this.links.open(routing.nodes[node].nodeId);
    this.leadership.prepare(routing, done);
  }

  /** Starts an epoch as the partition's only owner. See {@link GroupLeadership.leadAlone}. */
  leadAlone(partition: number, epoch: number): boolean {
    return this.leadership.leadAlone(partition, epoch);
  }

  isServing(partition: number): boolean {
    return this.leadership.isServing(partition);
  }

  /** Sets whether a replay feed reads from the backlog. Returns false until a turn has brought the backlog up to date. */
  keepBacklog(isRead: boolean): boolean {
    this.hasReplayFeed = isRead;
    if (!isRead || !this.hasMissedTurns) return true;
    this.scheduleTurn();
    return false;
  }

  /** Adds the turn's events to the backlog and sends them to the replicas. The hybrid clock must hold the turn's time. */
  ship(events: EventBatch): void {
    if (this.isAlone) {
      this.hasMissedTurns ||= events.length > 0;
      this.isResting = false;
      return;
    }
    const { runs } = this;
    runs.begin(events.writer.buffer);
    this.isResting = events.length === 0 && this.wasSteady && !this.isFlushing && this.replies.isEmpty;
    this.isFlushing = false;
    if (this.isResting) return;
    const { nowMs } = this;
    const { wallMs, logical } = this.parts.hybridClock;
    runs.addBatch(0, events.length, wallMs, logical);
    if (this.hasMissedTurns) this.records.begin(this.parts.stores.positions, wallMs, runs);
    this.hasMissedTurns = false;
    // The backlog comes first: a catch-up read that ended before this turn would have to be repeated.
    this.records.add(runs);
    this.tracing.replicaSteps.announce();
    this.links.endTurn(events, runs, nowMs);
    if (events.length > 0) this.own.note(runs);
  }

  /** Acknowledges and commits what it can. The WAL must have received all events so far. May append new events. */
  endTurn(): void {
    this.syncs.endTurn();
    if (this.isResting || this.isAlone) return;
    const { nowMs } = this;
    this.growth.endTurn(nowMs, this.parts.state.extensions);
    // Primaries could fill a small reserve before the next tick.
    if (this.parts.durability.refusal !== undefined) this.fullOwners.report(nowMs);
    this.own.endTurn(this.onOwnDurable);
    for (const intake of this.links.intakes.values()) intake.endTurn(nowMs, this.onDurable);
    const hasConflicts = this.resolver?.endTurn() === true;
    this.advance(nowMs);
    this.learners.report(nowMs);
    if (hasConflicts) return this.scheduleTurn();
    for (const { link } of this.links.links.values()) {
      if (link.wantsTurn) return this.scheduleTurn();
    }
  }

  /** Drives timeouts and retries. Call it about every 50 ms, followed by {@link flush}. */
  tick(nowMs: number): void {
    this.fullOwners.tick(nowMs);
    this.leadership.tick();
    this.isolation.tick(nowMs);
    this.links.tick(nowMs, this.extensionMs);
    this.own.tick(this.onOwnDurable);
    this.syncs.tick();
    for (const intake of this.links.intakes.values()) intake.tick(this.onDurable);
    this.resolver?.tick(this.routing);
    this.reporter.tick(nowMs);
    this.futureHolders.tick(nowMs);
    this.wasSteady = this.isSteady;
  }

  /** Processes all pending state changes and ends the turn. */
  flush(): void {
    this.advance();
    this.isFlushing = true;
    this.parts.endTurn();
  }

  /** Schedules one {@link flush} for when the current callback has returned. Repeated calls are coalesced. */
  scheduleTurn(): void {
    if (this.isTurnDue) return;
    this.isTurnDue = true;
    this.parts.ports.timers.endOfTurn(() => {
      this.isTurnDue = false;
      this.flush();
    });
  }

  /** Returns the progress of the transfers to learners. */
  progress(): ReturnType<Learners['progress']> {
    return this.learners.progress();
  }

  /** Returns the status of each node that this node replicates to. */
  replicas(): readonly ReplicaReport[] {
    return replicaReports(this.links, this.nowMs);
  }

  /** Reports the partitions assigned to this primary that are not served or have a lagging replica. */
  replicationStatus(): ReplicationStatus {
    return this.replicaLags.of(this.routing);
  }

  /**
   * Whether turns can skip replication. A node without links still cannot skip it if it began an epoch as one of several
   * owners, because it must count its own records, or if a change feed reads from the backlog.
   */
  private get isAlone(): boolean {
    return this.links.isEmpty && !this.leadership.isShared && !this.hasReplicatedFeed && !this.hasReplayFeed;
  }

  private get nowMs(): number {
    return this.parts.ports.clock.monotonicMs();
  }

  private get extensionMs(): number {
    return this.parts.state.extensions.extensionMs(this.nowMs);
  }

  /** Applies pending leadership changes, releases committed replies and completes log transfers to candidates. */
  private advance(nowMs = this.nowMs): void {
    const { leadership, replies, transfers } = this;
    const { heldReplies } = this.tracing;
    heldReplies.releasedAtMs = nowMs;
    for (let round = 0; round < 2 && leadership.isDue; round++) {
      const advanced = leadership.advance();
      if (advanced.length > 0) replies.release();
      for (const group of advanced) this.parts.onCommitted(group);
    }
    if (!transfers.isEmpty) this.advanceTransfers();
    replies.settle(nowMs, this.parts.state.extensions.extensionMs(nowMs));
    heldReplies.acknowledger = '';
    this.turns.settle();
  }

  private advanceTransfers(): void {
    const { leadership, transfers } = this;
    for (const { partition: group, epoch, attempt } of transfers.takeMet()) {
      this.log.whenDurable(() => {
        leadership.node.onTail(group, epoch, attempt, true, this.nowMs);
        this.scheduleTurn();
      });
    }
    const ended = transfers.takeEnded((group) => leadership.node.sealedEpoch(group));
    for (const { partition: group, to } of ended) this.links.links.get(to)?.link.remove(group);
  }

  /** If this node serves the partition, starts the transfer to its learner and reports the epoch to the coordinators. */
  private lead(partition: number): void {
    const { routing } = this;
    if (routing === undefined || isHandover(routing, partition) || !this.isServing(partition)) return;
    if (this.learners.follow(routing, partition)) this.scheduleTurn();
    const { epoch, outgoing } = routing.table.partitions[partition];
    if (outgoing.length === 0) return;
    this.reporter.served(partition, epoch, this.nowMs);
    for (const group of this.parts.stores.groupsIn(partition))
      if (!this.syncs.hasSyncedStart(group)) this.syncs.request(group);
    this.scheduleTurn();
  }

  private dropPartialCopy(routing: RoutingTable, group: number): void {
    const { stores } = this.parts;
    const partition = partitionOf(group);
    if (isShared(routing, partition)) return dropGroup(group, stores, this.log);
    // The other owners were forgotten, and this node has begun an epoch with what it has.
    for (const store of stores.ofGroup(group)) if (store.leftOut.has(partition)) store.discard(partition);
  }

  /** A switch leaves a group without stores if its last one has left, or if its first one did not arrive. */
  private retireUnusedGroups(routing: RoutingTable): void {
    const used = this.parts.stores.factorsInUse();
    for (let factor = 1; factor <= GROUPS_PER_PARTITION; factor++) {
      if (used.has(factor)) continue;
      routing.epochOf.forEach((epoch, partition) => this.leadership.retire(groupOf(partition, factor), epoch));
    }
  }

  /** Stops replicating the partition's groups to nodes that are neither owners, learners nor future holders. */
  private trimLinks(partition: number): void {
    for (const group of this.parts.stores.groupsIn(partition)) {
      if (!this.leadership.node.isServing(group)) continue;
      const others = this.leadership.othersOf(group);
      for (const { peer, link } of this.links.links.values()) {
        if (!link.has(group) || others.has(peer) || this.futureHolders.has(group, peer)) continue;
        if (this.learners.of(partition) !== peer) link.remove(group);
      }
    }
  }

  private logSealError(error: Error): void {
    const { ports, state } = this.parts;
    const { nodeId } = state;
    if (this.nowMs - this.sealErrorLoggedAtMs < SEAL_ERROR_LOG_INTERVAL_MS) return;
    this.sealErrorLoggedAtMs = this.nowMs;
    ports.logger.log('ERROR', 'REPLICATION', 'seals cannot be saved: other owners wait for them', { nodeId, error });
  }

  private logMinority(group: number): void {
    const { ports, state } = this.parts;
    if (this.nowMs - this.minorityLoggedAtMs < MINORITY_LOG_INTERVAL_MS) return;
    this.minorityLoggedAtMs = this.nowMs;
    const message =
      'this node takes over partitions without a majority of intact owners: ' +
      'acknowledged writes, including QUORUM writes, may be missing until the other owners return';
    const details = { firstPartition: partitionOf(group) };
    ports.logger.log('WARN', 'REPLICATION', message, { nodeId: state.nodeId, details });
  }

  private onStart(group: number, epoch: number, members: ReadonlySet<string>): void {
    this.transfers.end(group);
    this.isolation.onStart(group, this.nowMs);
    this.log.lead();
    this.links.leave(group);
    for (const member of members) this.links.to(member).link.add(group, epoch, 'epoch-start');
  }

  private onServe(group: number): void {
    const partition = partitionOf(group);
    this.parts.onRole(partition);
    this.parts.onCommitted(group);
    this.trimLinks(partition);
    this.lead(partition);
    this.futureHolders.connect([group]);
  }

  private onStop(group: number, epoch: number, reason: StopReason): void {
    const partition = partitionOf(group);
    const learner = this.learners.of(partition);
    if (learner !== undefined) this.leadership.node.release(group, epoch, [learner]);
    this.learners.end(partition);
    this.transfers.forget(group);
    this.links.leave(group);
    this.replies.abandon(group, this.parts.stores.positions.sequences[group]);
    // Under a later epoch, a new snapshot may already be arriving.
    if (reason === 'no-tail' && this.routing !== undefined && this.leadership.node.sealedEpoch(group) === epoch) {
      dropFirstSnapshot(this.routing, group, this.parts.stores, this.log);
    }
    this.reporter.stopped(partition, epoch, reason);
    this.parts.onRole(partition);
  }

  private sendTail(transfer: TailTransfer): void {
    if (this.transfers.startTransfer(transfer)) this.links.sendTail(transfer.partition, transfer.epoch, transfer.to);
  }

  private onAcknowledged(group: number, peer: string, sequence: number): void {
    this.leadership.acknowledged(group, peer, sequence);
    this.transfers.onAcknowledged(group, peer, sequence);
    this.tracing.onAcknowledged(group, peer, sequence);
  }

  private canWait(partition: number, peer: string): boolean {
    const { routing } = this;
    return routing !== undefined && this.learners.of(partition) === peer && canMoveWait(routing, partition);
  }

  /** A future holder has acknowledged nothing that counts, and a group without stores has nothing to resolve. */
  private mayReplace(group: number, peer: string, last: Position): boolean {
    if (this.futureHolders.has(group, peer) || this.parts.stores.ofGroup(group).length === 0) return true;
    return this.resolver?.mayReplace(group, peer, last) ?? true;
  }

  private makeLeadership(): GroupLeadership {
    const { parts } = this;
    const { ports, subjects, state, stores, seals } = parts;
    return new GroupLeadership({
      nodeId: state.nodeId,
      stores,
      seals,
      isStalled: (group) => this.fullOwners.isStalled(group),
      lostAfterMs: parts.options.lostAfterMs,
      abstains: (group) => parts.isUnverified() || state.isFrozen || this.partialCopies.has(group),
      holds: (partition) => state.ownership.isOwner(partition),
      nowMs: () => this.nowMs,
      extensionFor: (owners, nowMs) => state.extensions.extensionFor(owners, nowMs),
      isUp: (nodeId) => state.routing?.reachable[state.routing.nodeIndexOf(nodeId)] === 1,
      send: (to, frame) => ports.control.publish(subjects.ownership(to), frame),
      onSealsRefused: (error) => this.logSealError(error),
      onSealsSaved: () => {
        for (const { intake } of this.links.intakes.values()) intake.onSealsSaved(this.nowMs);
        this.scheduleTurn();
      },
      onStart: (group, epoch, members) => this.onStart(group, epoch, members),
      onMinority: (group) => this.logMinority(group),
      onServe: (group) => this.onServe(group),
      onFinish: (group) => parts.onRole(partitionOf(group)),
      isAwaited: (group) => this.replies.isAwaited(group),
      onStop: (group, epoch, reason) => this.onStop(group, epoch, reason),
      startTransfer: (transfer) => this.sendTail(transfer),
      fetch: (request) => this.transfers.want(request),
    });
  }

  /** The dependencies of each link from a primary. */
  private intakeParts(): NodeLinksParts['intake'] {
    const { ports, state, stores, durability } = this.parts;
    const { node } = this.leadership;
    return {
      requests: {
        ports,
        nodeId: state.nodeId,
        durability,
        sequenceOf: (group) => stores.positions.sequences[group],
        whenDurable: (done) => this.log.whenDurable(done),
      },
      positions: stores.positions,
      stores,
      log: this.log,
      partialCopies: this.partialCopies,
      ownership: node,
      nowMs: () => this.nowMs,
      applier: new EventApplier(stores.pressured),
      holds: (partition) => state.ownership.isOwner(partition) && !state.isFrozen,
      leads: (group) => node.hasBegun(group),
      maySend: (group, peer) => this.transfers.maySend(group, peer, node.sealedEpoch(group)),
      onCopied: (group, isTaken) => this.transfers.onCopied(group, isTaken, node, this.nowMs),
    };
  }

  /** The dependencies of each link to a replica. */
  private linkParts(): NodeLinksParts['link'] {
    const { leadership } = this;
    const { options, stores, budget } = this.parts;
    return {
      logger: this.parts.ports.logger,
      stores,
      budget,
      chunkBytes: options.moveChunkBytes,
      scheduleTurn: () => this.scheduleTurn(),
      positions: stores.positions,
      ownership: leadership.node,
      readTail: (read, visit, done) => {
        if (stores.hasMissedSwitch(read.group, read.after.epoch)) done('gone');
        else this.records.readFor(read, visit, done);
      },
      onAcknowledged: (group, peer, sequence) => this.onAcknowledged(group, peer, sequence),
      onForgotten: (group, peer) => leadership.tracker.forget(group, leadership.numbers.of(peer)),
      mayReplace: (group, peer, last) => this.mayReplace(group, peer, last),
      isDistrusted: (group) => this.parts.isDistrusted(group),
      canWait: (group, peer) => this.canWait(partitionOf(group), peer),
      nowMs: () => this.nowMs,
    };
  }
}

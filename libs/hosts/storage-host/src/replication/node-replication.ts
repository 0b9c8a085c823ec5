/**
 * Replication in a storage node: which groups it leads and who of their owners has what; the records of each turn on their way to the
 * replicas; replies that wait for them; and the records that this node takes as a replica. The host tells it of tables, messages
 * and the ends of turns, and asks it which partitions may be served.
 */
import type { ReplicationStanding, RoutingTable } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { StopReason, TailLoan } from '#libs/durability/ownership';
import { Backlog, type CatchUpBudget, partitionOf, RecordRuns } from '#libs/durability/replication';
import type { BusSubscription } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import { NodeConflicts } from '../conflicts/node-conflicts.js';
import { EventApplier } from '../keyspace/event-applier.js';
import { NodeRepair } from '../repair/node-repair.js';
import type { RepairOptions } from '../context/repair-options.js';
import type { NodeStores } from '../node/node-stores.js';
import { ReplicaReads } from '../replica-reads/replica-reads.js';
import type { StorageOptions } from '../context/options.js';
import type { Durability } from '../persistence/durability.js';
import type { TurnClock } from '../persistence/turn-clock.js';
import type { ReplyFrames } from '../gateways/reply-frames.js';
import type { StoragePorts } from '../context/storage-ports.js';
import { CommittedReplies } from './committed-replies.js';
import { dropCopies } from './dropped-copies.js';
import { EpochReporter } from './epoch-reporter.js';
import { GroupLeadership } from './group-leadership.js';
import { GroupRecords } from './group-records.js';
import { isHandover, isShared } from './group-roles.js';
import { GrowthRounds } from './growth-rounds.js';
import { Learners } from './learners.js';
import { NodeLinks } from './node-links.js';
import { OwnProgress } from './own-progress.js';
import { ledPartitions, type ReplicaReport, replicaReports, ReplicaStandings } from './replica-standings.js';
import { ReplicatedLog } from './replicated-log.js';
import { ReplyGate } from './reply-gate.js';
import type { Seals } from '../persistence/seals.js';
import { TailLoans } from './tail-loans.js';
import { TurnCommits } from './turn-commits.js';

/** People are told so often of a disk that does not take seals, which are tried again all the time. */
const REFUSAL_TOLD_MS = 60_000;

export interface NodeReplicationParts {
  readonly ports: StoragePorts;
  readonly options: StorageOptions;
  readonly subjects: Subjects;
  readonly nodeId: string;
  /** Of this process, as the cluster knows it. */
  readonly incarnation: number;
  readonly stores: NodeStores;
  /** Of the turn under way. */
  readonly events: EventBatch;
  readonly durability: Durability;
  readonly seals: Seals;
  /** Times of the node's batches. */
  readonly hybridClock: TurnClock;
  shardTimeMs(): number;
  readonly budget: CatchUpBudget;
  readonly chunkBytes: number;
  readonly backlogBytes: number;
  readonly replyFrames: ReplyFrames;
  readonly repair: RepairOptions;
  /** Whether this node is, or is to be, an owner of the partition. */
  holds(partition: number): boolean;
  /** What this node may do with the partition has changed. */
  onRole(partition: number): void;
  /** More may be committed of a group, or this node begins to lead it. */
  onCommitted(group: number): void;
  /** Events have come up, or something is to be sent, outside of a turn. */
  endTurn(): void;
}

export class NodeReplication {
  readonly replies: CommittedReplies;
  readonly leadership: GroupLeadership;
  readonly links: NodeLinks;
  readonly gate: ReplyGate;
  readonly conflicts: NodeConflicts;
  readonly repair: NodeRepair;
  readonly reads: ReplicaReads;
  readonly records: GroupRecords;
  /** For those who tell others what a turn of this node has done. */
  readonly turns: TurnCommits;
  private readonly learners: Learners;
  private readonly reporter: EpochReporter;
  private readonly loans: TailLoans;
  private readonly log: ReplicatedLog;
  private readonly runs: RecordRuns;
  private readonly own: OwnProgress;
  private readonly growth: GrowthRounds;
  private readonly standings: ReplicaStandings;
  private routing: RoutingTable | undefined;
  private isTurnDue = false;
  /** Somebody may follow the changes of a store that has copies, or is to have some. */
  private isFollowed = false;
  /** The backlog does not know of them. */
  private hasMissedTurns = false;
  private toldRefusedAtMs = -Infinity;
  private readonly onDurable = (): void => this.scheduleTurn();

  constructor(private readonly parts: NodeReplicationParts) {
    const { ports, options, subjects, nodeId, incarnation, stores, durability, hybridClock } = parts;
    const { positions } = stores;
    const nowMs = (): number => this.nowMs;
    this.loans = new TailLoans(positions);
    const backlog = new Backlog(positions.partitionCount, parts.backlogBytes);
    this.log = new ReplicatedLog(durability, backlog, hybridClock, () => hybridClock.nowMs() + options.maxClockSkewMs);
    this.records = new GroupRecords(backlog, durability, () => this.scheduleTurn());
    this.records.begin(positions, hybridClock.wallMs || parts.shardTimeMs());
    this.runs = new RecordRuns(positions.partitionCount);
    this.leadership = this.makeLeadership();
    const { node, tracker } = this.leadership;
    const version = (): number => this.routing?.tableVersion ?? 0;
    this.replies = new CommittedReplies(positions.groupCount, tracker, node.validUntilMs, version, parts.replyFrames);
    this.turns = new TurnCommits({ tracker, runs: this.runs, durability, nowMs });
    this.gate = new ReplyGate(this.leadership, positions, this.replies, ports.clock);
    this.links = new NodeLinks({
      ...{ bus: ports.data, rng: ports.rng, subjects, nodeId, nowMs },
      link: this.linkParts(),
      intake: {
        ...{ positions, stores, log: this.log, ownership: node },
        applier: new EventApplier(stores.pressured),
        holds: (partition) => parts.holds(partition),
        leads: (group) => node.hasBegun(group),
        mayBring: (group, peer) => this.loans.mayBring(group, peer, node.sealedEpoch(group)),
        onCopied: (group, isTaken) => this.loans.onCopied(group, isTaken, node, this.nowMs),
      },
    });
    this.conflicts = new NodeConflicts({
      ...parts,
      links: this.links,
      leads: (group) => node.hasBegun(group),
      records: this.records,
      scheduleTurn: () => this.scheduleTurn(),
    });
    this.own = new OwnProgress(positions.groupCount, nodeId, this.leadership, this.log);
    this.growth = new GrowthRounds(nodeId, stores, this.links);
    this.standings = new ReplicaStandings(nodeId, stores, this.leadership, this.links);
    this.repair = new NodeRepair({
      ...parts,
      options: parts.repair,
      leadership: this.leadership,
      links: this.links,
      routing: () => this.routing,
    });
    this.reads = new ReplicaReads({ ...parts, leadership: this.leadership, routing: () => this.routing });
    const identity = { control: ports.control, nodeId, incarnation };
    const factors = (): Iterable<number> => stores.factorsInUse();
    this.learners = new Learners({ ...identity, subject: subjects.moveFinished, links: this.links, factors });
    this.reporter = new EpochReporter({ ...identity, subject: subjects.epochReports, stores });
  }

  /** `guard` runs what reads what others have sent. */
  subscribe(guard: (action: () => void) => void): readonly BusSubscription[] {
    const { ports, subjects, nodeId } = this.parts;
    const run = (action: () => void): void => {
      guard(action);
      // What this node may do is settled before the next message; what it says can wait for the turn's end.
      this.advance();
      this.scheduleTurn();
    };
    const ownership = ports.control.subscribe(subjects.ownership(nodeId), ({ payload, noResponders }) => {
      if (!noResponders) run(() => this.leadership.node.receive(payload, this.nowMs));
    });
    const own = [ownership, this.conflicts.subscribe(run), this.reads.subscribe(guard)];
    return [...own, ...this.links.subscribe(run), ...this.repair.subscribe(guard)];
  }

  /** A table that counts this process; roles follow by {@link NodeReplicationParts.onRole}. */
  follow(routing: RoutingTable): void {
    const before = this.routing;
    this.routing = routing;
    this.reporter.follow(routing);
    this.growth.follow(routing);
    this.isFollowed = routing.table.stores.some(({ replicas, changes }) => replicas > 1 && changes !== 'off');
    this.links.follow(routing, before);
    for (let partition = 0; partition < routing.partitionCount; partition++) {
      if (!isShared(routing, partition)) continue;
      this.leadership.assign(routing, partition, before);
      this.trimLinks(partition);
      dropCopies(routing, partition, before, this.parts, this.log);
    }
    this.advance();
    for (const partition of ledPartitions(routing, this.parts.nodeId)) this.lead(partition);
  }

  /** This node is the partition's sole owner: see {@link GroupLeadership.leadAlone}. */
  leadAlone(partition: number, epoch: number): boolean {
    return this.leadership.leadAlone(partition, epoch);
  }

  isServing(partition: number): boolean {
    return this.leadership.isServing(partition);
  }

  /** Sends what has happened in this turn to the replicas; the time is the turn's. */
  ship(events: EventBatch): void {
    if (this.isAlone) {
      this.hasMissedTurns ||= events.length > 0;
      return;
    }
    const { runs, nowMs } = this;
    const { wallMs, logical } = this.parts.hybridClock;
    runs.begin(events.writer.buffer);
    runs.addBatch(0, events.length, wallMs, logical);
    if (this.hasMissedTurns) this.records.begin(this.parts.stores.positions, wallMs, runs);
    this.hasMissedTurns = false;
    // First, since a tail that ends before this turn would be read again.
    this.records.add(runs);
    for (const each of this.links.links.values()) {
      each.link.endTurn(runs, nowMs);
      each.answerReads();
    }
    if (events.length > 0) this.own.note(runs);
  }

  /** The log has been given everything up to here. */
  endTurn(): void {
    if (this.isAlone) return;
    this.growth.endTurn(this.nowMs);
    this.own.endTurn(this.onDurable);
    for (const intake of this.links.intakes.values()) intake.endTurn(this.nowMs, this.onDurable);
    const hasConflicts = this.conflicts.endTurn();
    this.advance();
    this.learners.report(this.nowMs);
    if (hasConflicts) return this.scheduleTurn();
    for (const { link } of this.links.links.values()) {
      if (link.wantsTurn) return this.scheduleTurn();
    }
  }

  /** To be called every 50 ms or so. */
  tick(): void {
    const { nowMs } = this;
    this.leadership.tick();
    this.links.tick(nowMs);
    this.own.tick(this.onDurable);
    for (const intake of this.links.intakes.values()) intake.tick(this.onDurable);
    this.conflicts.tick(this.routing);
    this.reporter.tick(nowMs);
    this.repair.tick(nowMs);
    this.reads.tick(nowMs);
    this.advance();
    this.parts.endTurn();
  }

  progress(): ReturnType<Learners['progress']> {
    return this.learners.progress();
  }

  replicas(): readonly ReplicaReport[] {
    return replicaReports(this.links, this.nowMs);
  }

  /** What is amiss with the partitions that this node is to lead. */
  standing(): ReplicationStanding {
    return { ...this.standings.of(this.routing), clockErrorMs: this.conflicts.clockErrorMs };
  }

  /**
   * Turns cost nothing then. Who begins an epoch as the last one of several owners counts its own records all the same, and followers of
   * stores that are to have copies read them here.
   */
  private get isAlone(): boolean {
    return this.links.isEmpty && !this.leadership.isShared && !this.isFollowed;
  }

  private get nowMs(): number {
    return this.parts.ports.clock.monotonicMs();
  }

  /** Carries out what has come up, until there is nothing more. */
  private advance(): void {
    const { leadership, replies, loans } = this;
    for (let round = 0; round < 2; round++) {
      for (const group of leadership.advance()) {
        replies.release(group);
        this.parts.onCommitted(group);
      }
    }
    for (const { partition: group, epoch, attempt } of loans.takeMet()) {
      this.log.whenDurable(() => {
        leadership.node.onTail(group, epoch, attempt, true, this.nowMs);
        this.scheduleTurn();
      });
    }
    const ended = loans.takeEnded((group) => leadership.node.sealedEpoch(group));
    for (const { partition: group, to } of ended) this.links.links.get(to)?.link.remove(group);
    replies.settle(this.nowMs);
    this.turns.settle();
  }

  private scheduleTurn(): void {
    if (this.isTurnDue) return;
    this.isTurnDue = true;
    this.parts.ports.timers.endOfTurn(() => {
      this.isTurnDue = false;
      this.advance();
      this.parts.endTurn();
    });
  }

  /** This node may lead the partition by the table: if it does, learners begin, and the coordinators hear of it. */
  private lead(partition: number): void {
    const { routing } = this;
    if (routing === undefined || isHandover(routing, partition) || !this.isServing(partition)) return;
    if (this.learners.follow(routing, partition)) this.scheduleTurn();
    const { epoch, outgoing } = routing.table.partitions[partition];
    if (outgoing.length > 0) this.reporter.served(partition, epoch, this.nowMs);
  }

  /** Links of groups that this node leads end where the other node is none of their owners any more. */
  private trimLinks(partition: number): void {
    for (const group of this.parts.stores.groupsIn(partition)) {
      if (!this.leadership.node.isServing(group)) continue;
      const others = this.leadership.othersOf(group);
      for (const { peer, link } of this.links.links.values()) {
        if (link.has(group) && !others.has(peer) && this.learners.of(partition) !== peer) link.remove(group);
      }
    }
  }

  private tellRefused(error: Error): void {
    const { ports, nodeId } = this.parts;
    if (this.nowMs - this.toldRefusedAtMs < REFUSAL_TOLD_MS) return;
    this.toldRefusedAtMs = this.nowMs;
    ports.logger.log('ERROR', 'REPLICATION', 'seals cannot be saved: other owners wait for them', { nodeId, error });
  }

  private onStart(group: number, epoch: number, members: ReadonlySet<string>): void {
    this.loans.end(group);
    this.log.lead();
    this.links.leave(group);
    for (const member of members) this.links.to(member).link.add(group, epoch, 'epoch-start');
  }

  private onServe(group: number): void {
    const partition = partitionOf(group);
    this.parts.onRole(partition);
    this.parts.onCommitted(group);
    this.lead(partition);
  }

  private onStop(group: number, epoch: number, reason: StopReason): void {
    const partition = partitionOf(group);
    const learner = this.learners.of(partition);
    if (learner !== undefined) this.leadership.node.release(group, epoch, [learner]);
    this.learners.end(partition);
    this.loans.forget(group);
    this.links.leave(group);
    this.replies.abandon(group, this.parts.stores.positions.sequences[group]);
    this.reporter.stopped(partition, epoch, reason);
    this.parts.onRole(partition);
  }

  private lend(loan: TailLoan): void {
    if (this.loans.lend(loan)) this.links.bring(loan.partition, loan.epoch, loan.to);
  }

  private onAcknowledged(group: number, peer: string, sequence: number): void {
    this.leadership.acknowledged(group, peer, sequence);
    this.loans.onAcknowledged(group, peer, sequence);
  }

  private makeLeadership(): GroupLeadership {
    const { parts } = this;
    const { ports, subjects, nodeId, stores, seals } = parts;
    return new GroupLeadership({
      ...{ nodeId, stores, seals, holds: (partition) => parts.holds(partition) },
      nowMs: () => this.nowMs,
      send: (to, frame) => ports.control.publish(subjects.ownership(to), frame),
      onSealsRefused: (error) => this.tellRefused(error),
      onSealsSaved: () => {
        for (const { intake } of this.links.intakes.values()) intake.onSealsSaved(this.nowMs);
        this.scheduleTurn();
      },
      onStart: (group, epoch, members) => this.onStart(group, epoch, members),
      onServe: (group) => this.onServe(group),
      onFinish: (group) => parts.onRole(partitionOf(group)),
      isAwaited: (group) => this.replies.isAwaited(group),
      onStop: (group, epoch, reason) => this.onStop(group, epoch, reason),
      lend: (loan) => this.lend(loan),
      fetch: (request) => this.loans.want(request),
    });
  }

  private linkParts(): ConstructorParameters<typeof NodeLinks>[0]['link'] {
    const { leadership } = this;
    const { stores, budget, chunkBytes } = this.parts;
    return {
      ...{ stores, budget, chunkBytes, positions: stores.positions },
      ownership: leadership.node,
      readTail: (read, visit, done) => this.records.readFor(read, visit, done),
      onAcknowledged: (group, peer, sequence) => this.onAcknowledged(group, peer, sequence),
      onForgotten: (group, peer) => leadership.tracker.forget(group, leadership.numbers.of(peer)),
      mayReplace: (group, peer, last) => this.conflicts.mayReplace(group, peer, last),
      nowMs: () => this.nowMs,
    };
  }
}

/** Receives the frames of operations from gateways, and builds the parts that execute them. */
import type { CommandTable } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import { BOUNDS } from '#libs/foundation/kernel';
import { type BusMessage, NO_LONG_WORK } from '#libs/foundation/ports';
import type { AnnouncedSubscribers } from '#libs/hosts/cluster-member';
import { ReplyWriter } from '#libs/protocol/resp';
import { FRAME_TYPES, readFrameType, type Subjects } from '#libs/protocol/wire';
import { NodeRelocations } from '../relocation/node-relocations.js';
import type { NodeCuts } from '../backup/node-cuts.js';
import { AttemptRunner } from '../blocking/attempt-runner.js';
import { HeldOperations } from '../blocking/held-operations.js';
import { WaiterHints } from '../blocking/waiter-hints.js';
import type { StorageOptions } from '../context/options.js';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { StoragePorts } from '../context/storage-ports.js';
import { Call, createScanner } from '../gateways/call.js';
import { GatewayLinks } from '../gateways/gateway-links.js';
import { MissedNotices } from '../gateways/missed-notices.js';
import { StorageKeyspace } from '../keyspace/keyspace.js';
import type { NodeStores } from '../node/node-stores.js';
import type { Durability } from '../persistence/durability.js';
import type { ReplicaReads } from '../replica-reads/replica-reads.js';
import type { ReplyGate } from '../replication/reply-gate.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { ChangeTimes } from '../stores/change-times.js';
import { leaseName } from '../stores/key-name.js';
import type { ShardClock } from '../stores/shard-clock.js';
import type { OperationTraces } from '../tracing/operation-traces.js';
import { KeyTracking } from '../tracking/key-tracking.js';
import { REPLICATION_WAIT } from '../transactions/interruption.js';
import type { MessageRelay } from '../transactions/message-relay.js';
import { NodeTransactions } from '../transactions/node-transactions.js';
import { CostReports } from './cost-reports.js';
import { FrameCalls } from './frame-calls.js';
import { reassembleFrame } from './frame-reassembly.js';
import { FrameSequencer } from './frame-sequencer.js';
import { LeasedReads } from './leased-reads.js';
import { MalformedFrames } from './malformed-frames.js';
import { memberStats } from './member-stats.js';
import { OperationAdmission } from './operation-admission.js';
import { OperationExecutor, type OperationExecutorParts } from './operation-executor.js';
import { OperationRunner } from './operation-runner.js';
import { ReplicaReadHandler } from './replica-read-handler.js';
import { TableView } from './table-view.js';
import { TicketedCalls } from './ticketed-calls.js';
import { WaitDeadlines } from './wait-deadlines.js';
import { maxWaitingBytes, WaitingOperations } from './waiting-operations.js';
import type { NodeIndexes } from '../search/node-indexes.js';

export interface OperationIntakeParts {
  readonly ports: StoragePorts;
  readonly options: StorageOptions;
  readonly commands: CommandTable;
  readonly events: EventBatch;
  readonly nodeStores: NodeStores;
  readonly changeTimes: ChangeTimes;
  readonly statistics: StorageStatistics;
  readonly shardClock: ShardClock;
  readonly durability: Durability;
  readonly traces: OperationTraces;
  readonly cuts: NodeCuts;
  /** No change on this node is later than this time. */
  readonly latestMs: () => number;
  readonly indexes: NodeIndexes;
  readonly subjects: Subjects;
  readonly subscribers: AnnouncedSubscribers;
  readonly relay: MessageRelay;
  routing(): RoutingTable | undefined;
  /** Asks the coordinator for a newer cluster table. */
  requestTable(): void;
  /** Called when the turn's events are complete. */
  endTurn(): void;
}

/**
 * The entry point of a storage node's request path. A gateway's message passes through these stages, synchronously:
 *
 * 1. {@link reassembleFrame} joins the parts of a large frame.
 * 2. {@link FrameSequencer} drops duplicates and parks frames that need a newer cluster table.
 * 3. {@link OperationRunner} passes each of the frame's {@link FrameCalls} to {@link ReplicaReadHandler}, or through
 *    {@link OperationAdmission} to {@link OperationExecutor}, and sends the replies.
 * 4. An operation that cannot finish yet stays in {@link WaitingOperations}, within its {@link WaitDeadlines}.
 */
export class OperationIntake {
  readonly links: GatewayLinks;
  readonly hints: WaiterHints;
  readonly tracking: KeyTracking;
  readonly relocations: NodeRelocations;
  readonly transactions: NodeTransactions;
  readonly missed = new MissedNotices();
  private readonly table = new TableView();
  private readonly malformed: MalformedFrames;
  private readonly executor: OperationExecutor;
  private readonly waiting: WaitingOperations;
  private readonly deadlines: WaitDeadlines;
  private readonly admission: OperationAdmission;
  private readonly replicaReads: ReplicaReadHandler;
  private readonly leasedReads: LeasedReads;
  private readonly runner: OperationRunner;
  private readonly sequencer: FrameSequencer;
  private isWaking = false;

  constructor(private readonly parts: OperationIntakeParts) {
    const { ports, options, commands, events, nodeStores, statistics, shardClock, durability } = parts;
    const { clock } = ports;
    const { memory } = nodeStores;
    const { table } = this;
    const reply = new ReplyWriter(BOUNDS.flushFrameBytes);
    const { remover, pressured } = nodeStores;
    const { ownership } = table;
    const keyspace = new StorageKeyspace({
      events,
      reply,
      ownership,
      rng: ports.rng,
      statistics,
      remover,
      pressured,
      history: () => nodeStores.entryHistory,
    });
    const shardTimeMs = (): number => shardClock.nowMs();
    const { subjects } = parts;
    this.hints = new WaiterHints({
      nodeId: options.nodeId,
      isStandalone: options.isStandalone === true,
      bus: ports.data,
      clock,
      subjects,
      stores: nodeStores,
      keyspace,
      shardTimeMs,
    });
    const { nodeId } = options;
    const tracking = new KeyTracking({ nodeId, ports, subjects, events, stores: nodeStores.byId, view: table });
    this.tracking = tracking;
    const attempts = new AttemptRunner({ hints: this.hints, keyspace, reply, events });
    const sources = { commands, options, stores: nodeStores.byId };
    const held = new HeldOperations({ ...parts, hints: this.hints, taken: new Call(sources) });
    const waiting = new WaitingOperations(new Call(sources), () =>
      maxWaitingBytes(options.maxValueBytes, memory.limitBytes),
    );
    const transactions = new NodeTransactions({
      ...parts,
      options: options.transactions,
      isStandalone: options.isStandalone === true,
      scanner: createScanner(options),
      stores: nodeStores,
      table,
      keyspace,
      reply,
      waiting,
    });
    this.transactions = transactions;
    const { workspace } = transactions;
    const relocations = (this.relocations = new NodeRelocations({
      stores: parts.nodeStores,
      workspace,
      watches: transactions.watches,
      clock: parts.ports.clock,
      latestMs: parts.latestMs,
    }));
    const costs = new CostReports(parts.commands, parts.ports.clock);
    const executor = createExecutor(
      parts,
      { reply, keyspace, attempts, tracking, transactions, relocations, costs },
      () => this.links,
    );
    this.links = new GatewayLinks(
      ports.data,
      ports.rng,
      ports.data.maxPayloadBytes,
      subjects.operations(options.nodeId),
    );
    this.malformed = new MalformedFrames(statistics, ports.logger);
    this.executor = executor;
    this.waiting = waiting;
    this.deadlines = new WaitDeadlines({ clock, options, table, waiting, memoryWaits: memory.awaited });
    this.admission = new OperationAdmission({
      table,
      leases: nodeStores.leases,
      durability,
      executor,
      reply,
      statistics,
    });
    this.replicaReads = new ReplicaReadHandler({ table, executor, reply, statistics });
    this.leasedReads = new LeasedReads({ ...parts, executor, table, reply, rng: ports.rng });
    const endTurn = (): void => {
      parts.endTurn();
      this.wakeUnlocked();
    };
    this.runner = new OperationRunner({
      clock,
      shardClock,
      table,
      nodeStores,
      events,
      durability,
      statistics,
      reply,
      replyFrames: this.links.frames,
      calls: new FrameCalls(sources, ports.sharedCalls),
      admission: this.admission,
      executor,
      ticketed: new TicketedCalls({ executor, replies: transactions.replies, reply, events }),
      leasedReads: this.leasedReads,
      replicaReads: this.replicaReads,
      waiting,
      held,
      deadlines: this.deadlines,
      tracking,
      traces: parts.traces,
      costs,
      work: ports.longWork ?? NO_LONG_WORK,
      endTurn,
    });
    this.sequencer = new FrameSequencer({
      clock,
      parkMs: options.parkMs,
      table,
      runner: this.runner,
      statistics,
      malformed: this.malformed,
      missed: this.missed,
      requestTable: () => parts.requestTable(),
    });
    memory.awaited.onCapacity = (name) => this.wake(name);
  }

  /** The keyspace of the node's operations. Background tasks may use it between operations. */
  get keyspace(): StorageKeyspace {
    return this.executor.keyspace;
  }

  /** Connects the request path to replication. A node that does not replicate never calls this. */
  attachReplication(gate: ReplyGate, reads: ReplicaReads): void {
    this.runner.attachReplication(gate);
    this.admission.attachReplication(gate);
    this.replicaReads.attachReplication(reads);
  }

  /** Handles a message on the node's operations subject. */
  onOperations(message: BusMessage): void {
    if (message.replyTo === undefined || message.noResponders) return;
    const { ports, statistics } = this.parts;
    statistics.framesIn++;
    this.links.frames.rewind();
    const link = this.links.of(message.replyTo, ports.clock.monotonicMs());
    this.malformed.guard(() => {
      if (readFrameType(message.payload) === FRAME_TYPES.LEASE) return this.leasedReads.onReport(link, message.payload);
      const frame = reassembleFrame(link, message.payload, statistics);
      if (frame !== undefined) this.sequencer.receive(link, frame);
    });
  }

  /**
   * Switches to a newer cluster table. Rejects the operations that wait in partitions which this node no longer serves,
   * then runs the parked frames. `isMember` says whether the table lists this process as the node.
   */
  onTable(ownership: PartitionOwnership, isMember: boolean, tableVersion: number): void {
    const { table } = this;
    table.ownership = ownership;
    table.isMember = isMember;
    table.version = tableVersion;
    this.executor.keyspace.scope.ownership = ownership;
    this.runner.resume(this.waiting.takeWhere((partition) => !ownership.isServing(partition)));
    // Only the drafts of ended epochs are discarded here. Timeouts are left to the next tick.
    this.transactions.tick(this.parts.ports.clock.monotonicMs(), Infinity);
    this.wakeUnlocked();
    for (const link of this.links.all()) this.sequencer.unpark(link);
  }

  /** Handles a message on the node's subject for cancellations of blocked clients. */
  onCancellations(frame: Uint8Array): void {
    this.malformed.guard(() => this.hints.onCancellations(frame));
    this.parts.endTurn();
    this.wakeUnlocked();
  }

  /** Runs, in order, the operations that wait for a key. `name` is a result of `keyName()`. */
  wake(names: string | readonly string[]): void {
    const { runner, waiting } = this;
    runner.resume(typeof names === 'string' ? waiting.take(names) : names.flatMap((name) => waiting.take(name)));
  }

  /** Runs the operations that wait for the revocation of these cells. */
  onRevoked(cells: readonly number[]): void {
    if (!this.waiting.isEmpty) this.wake(cells.map(leaseName));
  }

  /**
   * Enforces the deadlines of waiting operations, parked frames and unacknowledged reply parts. `extensionMs` is added to
   * the deadlines that depend on other members.
   */
  tick(nowMs: number, extensionMs: number): void {
    const { waiting, deadlines, runner } = this;
    this.parts.traces.tick(nowMs);
    this.parts.nodeStores.leases.tick(nowMs);
    this.tracking.tick(nowMs - extensionMs);
    this.transactions.tick(nowMs, extensionMs);
    if (this.hints.tick()) this.parts.endTurn();
    this.wakeUnlocked();
    if (!waiting.isEmpty) {
      this.wake(REPLICATION_WAIT);
      deadlines.extendMemoryWaits(nowMs);
      runner.resume(deadlines.takeLateForTransfer(nowMs - extensionMs));
      runner.resume(waiting.expire(nowMs - extensionMs));
    }
    for (const link of this.links.all()) {
      this.sequencer.unparkOverdue(link, nowMs);
      link.sender.tick(nowMs, BOUNDS.partAckMs, extensionMs);
      link.budget.tick(nowMs, link.sender.isBusy, extensionMs);
    }
  }

  /**
   * Runs the operations whose keys have been unlocked, and those that were held for blocked clients. They may unlock more
   * keys, which the outermost call handles.
   */
  private wakeUnlocked(): void {
    if (this.isWaking) return;
    this.isWaking = true;
    try {
      do {
        for (let names = this.transactions.takeUnlocked(); names.length > 0; names = this.transactions.takeUnlocked()) {
          this.wake(names);
        }
      } while (this.runner.runHeld());
    } finally {
      this.isWaking = false;
    }
  }

  /** See {@link MalformedFrames.guard}. */
  guard(action: () => void): void {
    this.malformed.guard(action);
  }
}

function createExecutor(
  parts: OperationIntakeParts,
  shared: Pick<
    OperationExecutorParts,
    'reply' | 'keyspace' | 'attempts' | 'tracking' | 'transactions' | 'relocations' | 'costs'
  >,
  links: () => GatewayLinks,
): OperationExecutor {
  const { ports, options, commands, nodeStores, statistics, durability, shardClock } = parts;
  const { clock, logger, processUsage } = ports;
  const { keyspace, tracking } = shared;
  return new OperationExecutor({
    ...shared,
    commands,
    options,
    nodeStores,
    statistics,
    events: parts.events,
    changeTimes: parts.changeTimes,
    traces: parts.traces,
    cuts: parts.cuts,
    latestMs: parts.latestMs,
    indexes: parts.indexes,
    clock,
    digests: ports.digests,
    logger,
    durability,
    shardClock,
    isSendingHugeReply: () => links().isSendingHugeReply,
    nodeStats: (describedStoreId) =>
      memberStats({
        describedStoreId,
        stores: nodeStores,
        ownership: keyspace.scope.ownership,
        durability,
        processUsage,
        connections: links().size,
        tracked: tracking.table,
        wallMs: clock.wallMs(),
      }),
  });
}

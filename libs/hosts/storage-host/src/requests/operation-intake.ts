/**
 * What gateways send a storage node, and what it answers: drops what comes twice or late, keeps what is ahead of the node's
 * table, executes operations in their order, and hands finished replies on. Synchronous: a frame's operations run to their
 * end in the call that brings it.
 */
import type { CommandTable } from '#libs/commands';
import { type EventBatch, markAwaited } from '#libs/data/events';
import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import type { BusMessage } from '#libs/foundation/ports';
import { ReplyWriter } from '#libs/protocol/resp';
import {
  beginRepliesFrame,
  beginReply,
  decodePartAck,
  encodePartAck,
  encodeProgress,
  endReply,
  finishRepliesFrame,
  FRAME_TYPES,
  OPERATION_FLAGS,
  OperationsReader,
  readFrameType,
  REPLY_STATUS,
} from '#libs/protocol/wire';
import { StorageKeyspace } from '../keyspace/keyspace.js';
import type { GatewayLink } from '../gateways/gateway-link.js';
import { GatewayLinks } from '../gateways/gateway-links.js';
import { LookAhead } from './look-ahead.js';
import type { NodeStores } from '../node/node-stores.js';
import { OperationExecutor } from './operation-executor.js';
import type { StorageOptions } from '../context/options.js';
import { PartitionOwnership, type RouteVerdict } from '../context/partition-ownership.js';
import type { Durability } from '../persistence/durability.js';
import type { ReplicaReads } from '../replica-reads/replica-reads.js';
import type { ReplyGate } from '../replication/reply-gate.js';
import type { ShardClock } from '../stores/shard-clock.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { StoreShards } from '../stores/store-shards.js';
import { maxWaitingBytes, type WaitingOperation, WaitingOperations, type WaitingTerm } from './waiting-operations.js';

/** Gateways are told that a write goes on waiting for memory when so much of its time is left. */
const PROLONGED_MS = 500;
/**
 * Whoever waits for another node to lead is answered when so much of its time is left, so that it hears that nothing was executed. What a
 * frame has waited for its table comes on top.
 */
const LAST_ANSWER_MS = 200;
/** Behind NO_REPLICAS, where a read could show what a crash of this node takes back, and no other owner has it. */
const ONLY_COPY_LACKS_CHANGES = '0 of 1 copies have every change on disk; what this would show may be lost';

export interface OperationIntakeParts {
  readonly ports: StoragePorts;
  readonly options: StorageOptions;
  readonly commands: CommandTable;
  readonly events: EventBatch;
  readonly nodeStores: NodeStores;
  readonly statistics: StorageStatistics;
  readonly shardClock: ShardClock;
  readonly durability: Durability;
  /** The subject that gateways send operations to. */
  readonly subject: string;
  requestTable(): void;
  /** The turn's events are complete. */
  endTurn(): void;
}

export class OperationIntake {
  readonly links: GatewayLinks;
  private ownership = new PartitionOwnership(1);
  private isMember = false;
  private tableVersion = 0;
  /** Too much waits to be durable, so that nothing of the frame under way, or the operation that goes on, is executed. */
  private isFull = false;
  private readonly reader = new OperationsReader();
  private readonly reply = new ReplyWriter(BOUNDS.flushFrameBytes);
  private readonly lookAhead: LookAhead;
  private executor: OperationExecutor;
  private readonly waiting: WaitingOperations;
  /** The operation that goes on after it has waited, while it is executed. */
  private resumed: WaitingOperation | undefined;
  private gate: ReplyGate | undefined;
  private reads: ReplicaReads | undefined;

  constructor(private readonly parts: OperationIntakeParts) {
    const { ports, options, nodeStores, commands, subject } = parts;
    this.links = new GatewayLinks(ports.data, ports.rng, ports.data.maxPayloadBytes, subject);
    this.lookAhead = new LookAhead(nodeStores.byId, options.lookAheadOperations, options.lookAheadStoreBytes);
    this.executor = this.makeExecutor();
    this.waiting = new WaitingOperations(commands, this.executor.scanner, () =>
      maxWaitingBytes(options.maxValueBytes, nodeStores.memory.limitBytes),
    );
    nodeStores.memory.awaited.onRoom = (name) => this.wake(name);
  }

  /** Connects the request path to replication. A node that does not replicate never calls this. */
  attachReplication(gate: ReplyGate, reads: ReplicaReads): void {
    this.gate = gate;
    this.reads = reads;
  }

  /**
   * A newer table. `isMember`: it counts this very process as the node. What waited for it goes on, and what waits in partitions
   * that are gone is sent back.
   */
  onTable(ownership: PartitionOwnership, isMember: boolean, tableVersion: number): void {
    if (ownership !== this.ownership) {
      this.ownership = ownership;
      this.executor = this.makeExecutor();
    }
    this.isMember = isMember;
    this.tableVersion = tableVersion;
    this.goOn(this.waiting.takeWhere((partition) => !ownership.isServing(partition)));
    for (const link of this.links.all()) if (link.parked.length > 0) this.unpark(link);
  }

  onOperations(message: BusMessage): void {
    if (message.replyTo === undefined || message.noResponders) return;
    this.parts.statistics.framesIn++;
    const link = this.links.of(message.replyTo, this.parts.ports.clock.monotonicMs());
    this.guard(() => {
      const { payload } = message;
      const type = readFrameType(payload);
      if (type === FRAME_TYPES.OPERATIONS) this.receive(link, payload);
      else if (type === FRAME_TYPES.PART) this.receivePart(link, payload);
      else if (type === FRAME_TYPES.PART_ACK) this.acknowledgePart(link, payload);
      else this.parts.statistics.malformedFrames++;
    });
  }

  private receivePart(link: GatewayLink, part: Uint8Array): void {
    const whole = link.assembler.accept(part);
    link.transmit(encodePartAck(part));
    if (whole === undefined) return;
    if (readFrameType(whole) !== FRAME_TYPES.OPERATIONS) throw new DecodeError('parts of another frame type');
    this.receive(link, whole);
  }

  private acknowledgePart(link: GatewayLink, ack: Uint8Array): void {
    const { incarnation, messageId, index } = decodePartAck(ack);
    link.sender.onAck(incarnation, messageId, index);
  }

  private receive(link: GatewayLink, frame: Uint8Array): void {
    const { reader } = this;
    reader.open(frame);
    if (!link.accept(reader.incarnation, reader.sequence)) {
      this.parts.statistics.duplicateFrames++;
      return;
    }
    if (link.parked.length > 0 || reader.tableVersion > this.tableVersion) {
      if (this.park(link, frame)) return;
      this.unpark(link);
      reader.open(frame);
    }
    this.execute(link);
  }

  /** Keeps a frame until the table that its operations need has arrived here too. */
  private park(link: GatewayLink, frame: Uint8Array): boolean {
    if (!link.park(frame, this.parts.ports.clock.monotonicMs())) return false;
    this.parts.requestTable();
    return true;
  }

  /** The table has arrived, or they have waited too long or are too many: then they are sent back. */
  private unpark(link: GatewayLink): void {
    for (const frame of link.takeParked()) {
      this.guard(() => {
        this.reader.open(frame);
        this.execute(link);
      });
    }
  }

  /** Executes the opened frame's operations in order and answers them. */
  private execute(link: GatewayLink): void {
    const { reader, reply, lookAhead } = this;
    const { nodeStores, ports, shardClock } = this.parts;
    const nowMs = shardClock.nowMs();
    const beginMs = ports.clock.monotonicMs();
    const incarnation = reader.incarnation;
    this.isFull = this.isFullFor(reader.buffer.length);
    beginRepliesFrame(reply);
    let count = 0;
    try {
      lookAhead.begin(reader);
      while (reader.advance()) {
        lookAhead.step();
        if (this.runOrReject(link, reader, nowMs)) count++;
        if (reply.length + reply.lent.length < BOUNDS.flushFrameBytes) continue;
        this.sendReplies(link, incarnation, count);
        beginRepliesFrame(reply);
        count = 0;
      }
    } finally {
      if (count > 0) this.sendReplies(link, incarnation, count);
      nodeStores.endFrame(ports.clock.monotonicMs() - beginMs, nowMs);
      this.parts.endTurn();
    }
  }

  /**
   * True where it was answered; false where it waits. What needs a newer table is sent back, never executed by this one: that may
   * lack its store, or have other rules for it.
   */
  private runOrReject(link: GatewayLink, reader: OperationsReader, nowMs: number): boolean {
    const mayRun = this.isMember && reader.tableVersion <= this.tableVersion;
    if ((reader.flags & OPERATION_FLAGS.replica) !== 0) return this.answerAsReplica(reader, nowMs, mayRun);
    const verdict = mayRun ? link.judge(reader, this.ownership) : 'stale';
    if (verdict !== 'serve') {
      this.reject(link, reader, verdict);
      return true;
    }
    if (this.isFull) {
      this.executor.refuse(reader, 'NODE_BUSY');
      return true;
    }
    const { waiting } = this;
    const isBlocked = !waiting.isEmpty && waiting.isBlocked(reader);
    const store = this.parts.nodeStores.byId.get(reader.storeId);
    if (this.parts.durability.lacksChanges && this.mayShowLost(reader, store)) {
      this.executor.refuse(reader, 'NO_REPLICAS', ONLY_COPY_LACKS_CHANGES);
      return true;
    }
    const at = this.reply.length;
    const { events } = this.parts;
    const eventsBefore = events.length;
    const outcome = isBlocked ? 'wait-key' : this.executor.run(reader, store, nowMs);
    if (outcome === 'done') return !this.isHeldBack(link, reader, store, at, eventsBefore);
    const term = this.termOf(reader);
    const awaitsCopy = outcome === 'wait-copy';
    const isLate = awaitsCopy && term.deadlineMs < this.lastAnswerMs(this.parts.ports.clock.monotonicMs());
    if (!isLate && waiting.add(reader, link, term) !== undefined) return false;
    this.executor.refuse(reader, awaitsCopy ? 'COPIES_RETURNING' : 'NODE_BUSY');
    return true;
  }

  /** At QUORUM and ALL nothing is read that a crash could take back. Writes are refused for a reason of their own. */
  private mayShowLost(reader: OperationsReader, store: StoreShards | undefined): boolean {
    const command = this.parts.commands.byId(reader.commandId);
    if (store === undefined || command?.flags.includes('readonly') !== true) return false;
    return command.ignoresEntries !== true && this.gate?.reliesOnLog(reader, store) === true;
  }

  /** What is refused here the gateway asks the primary, so no later operation has to be sent back. */
  private answerAsReplica(reader: OperationsReader, nowMs: number, mayRun: boolean): true {
    const { reply, executor } = this;
    const { statistics } = this.parts;
    const store = this.parts.nodeStores.byId.get(reader.storeId);
    const at = reply.length;
    if (mayRun && store !== undefined && this.mayReadAsReplica(reader, store)) {
      executor.keyspace.scope.hasMetExpired = false;
      if (executor.run(reader, store, nowMs) === 'done' && !executor.keyspace.scope.hasMetExpired) {
        statistics.replicaReads++;
        return true;
      }
      reply.length = at;
    }
    statistics.replicaReadsRefused++;
    endReply(reply, beginReply(reply), reader.operationId, REPLY_STATUS.stale);
    return true;
  }

  private mayReadAsReplica({ commandId, partition, routeCount }: OperationsReader, store: StoreShards): boolean {
    const { commands } = this.parts;
    if (routeCount > 0 || commands.byId(commandId)?.flags.includes('readonly') !== true) return false;
    return this.ownership.places[partition] < store.factor && this.reads?.mayAnswer(store, partition) === true;
  }

  /** Whether the reply that begins at `at` waits for replicas; then it is no part of this frame any more. */
  private isHeldBack(
    link: GatewayLink,
    reader: OperationsReader,
    store: StoreShards | undefined,
    at: number,
    eventsBefore: number,
  ): boolean {
    const gate = this.gate;
    const awaited = this.executor.takeAwaited();
    if (gate === undefined || store === undefined) return false;
    if (awaited !== undefined) return gate.holdsForReplicas(reader, store, link, this.reply, at, awaited);
    const { events } = this.parts;
    const hasChanged = events.length !== eventsBefore;
    const isHeld = gate.holds(reader, store, link, this.reply, at, hasChanged);
    if (isHeld) markAwaited(events, eventsBefore);
    return isHeld;
  }

  /** When the operation's gateway gives it up; one that has waited before does not get longer by that. */
  private termOf(reader: OperationsReader): WaitingTerm {
    if (this.resumed !== undefined) return this.resumed;
    const { ports, options } = this.parts;
    const nowMs = ports.clock.monotonicMs();
    const deadlineMs = nowMs + reader.deadlineMs;
    const values = reader.recordLength >= BOUNDS.largeBytes ? BOUNDS.maxWaitingValues : 1;
    const longestMs = (values * options.maxValueBytes * 1_000) / BOUNDS.transferBytesPerSecond;
    return { deadlineMs, latestMs: Math.max(deadlineMs, nowMs + longestMs) };
  }

  /** Making room for a long value can take seconds: its gateway waits for it as it does for the value's parts. */
  private prolongWrites(nowMs: number): void {
    const links = new Set<GatewayLink>();
    for (const name of this.parts.nodeStores.memory.awaited.names) {
      for (const link of this.waiting.prolong(name, nowMs + PROLONGED_MS)) links.add(link);
    }
    for (const link of links) link.sender.send(encodeProgress());
  }

  private lastAnswerMs(nowMs: number): number {
    return nowMs + LAST_ANSWER_MS + this.parts.options.parkMs;
  }

  /** Answers what still waits for another node to lead. */
  private refuseLate(nowMs: number): void {
    const { lastPlace, places } = this.ownership;
    if (lastPlace === 0) return;
    this.goOn(this.waiting.takeWhere((partition) => places[partition] > 0, this.lastAnswerMs(nowMs)));
  }

  /** Executes, in order, the operations that wait for a key; see {@link keyName}. */
  wake(name: string): void {
    this.goOn(this.waiting.take(name));
  }

  /** Executes operations that have waited, each answered in a frame of its own; what still has to wait queues again. */
  private goOn(operations: readonly WaitingOperation[]): void {
    if (operations.length === 0) return;
    const nowMs = this.parts.shardClock.nowMs();
    const beginMs = this.parts.ports.clock.monotonicMs();
    for (const operation of operations) {
      const { link, incarnation } = operation;
      if (incarnation !== link.incarnation) continue;
      beginRepliesFrame(this.reply);
      this.resumed = operation;
      const reader = this.waiting.open(operation);
      this.isFull = this.isFullFor(reader.recordLength);
      if (this.runOrReject(link, reader, nowMs)) this.sendReplies(link, incarnation, 1);
    }
    this.resumed = undefined;
    this.parts.nodeStores.endFrame(this.parts.ports.clock.monotonicMs() - beginMs, nowMs);
    this.parts.endTurn();
  }

  private isFullFor(bytes: number): boolean {
    const { durability } = this.parts;
    return durability.isFull || (bytes >= BOUNDS.largeBytes && !durability.hasRoomFor(bytes));
  }

  private reject(link: GatewayLink, reader: OperationsReader, verdict: RouteVerdict): void {
    this.parts.statistics.rejected++;
    link.raiseFences(reader, this.ownership.partitionCount);
    const at = beginReply(this.reply);
    endReply(this.reply, at, reader.operationId, verdict === 'moving' ? REPLY_STATUS.moving : REPLY_STATUS.stale);
  }

  private sendReplies(link: GatewayLink, incarnation: number, count: number): void {
    finishRepliesFrame(this.reply, incarnation, this.tableVersion, count);
    this.parts.statistics.framesOut++;
    this.parts.durability.reply(link.sender, this.links.frames.copy(this.reply));
  }

  tick(nowMs: number): void {
    if (!this.waiting.isEmpty) {
      this.prolongWrites(nowMs);
      this.refuseLate(nowMs);
      this.goOn(this.waiting.expire(nowMs));
    }
    for (const link of this.links.all()) {
      if (link.parked.length > 0 && nowMs - link.parkedSinceMs >= this.parts.options.parkMs) this.unpark(link);
      link.sender.tick(nowMs, BOUNDS.partAckMs);
    }
  }

  /** Runs an action that reads what others have sent: what is malformed is dropped and counted. */
  guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.parts.statistics.malformedFrames++;
      this.parts.ports.logger.log('WARN', 'STORAGE_ENGINE', `malformed frame dropped: ${error.message}`);
    }
  }

  private makeExecutor(): OperationExecutor {
    const { ports, options, commands, events, nodeStores, statistics, durability, shardClock } = this.parts;
    const { remover, pressured } = nodeStores;
    const { reply, ownership } = this;
    const keyspace = new StorageKeyspace({ events, reply, ownership, rng: ports.rng, statistics, remover, pressured });
    return new OperationExecutor(
      commands,
      keyspace,
      reply,
      options,
      nodeStores,
      statistics,
      ports.telemetry,
      ports.logger,
      durability,
      shardClock,
    );
  }
}

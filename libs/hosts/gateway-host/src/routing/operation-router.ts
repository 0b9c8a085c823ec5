import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import {
  BOUNDS,
  ByteWriter,
  concatBytes,
  ERRORS,
  errorText,
  type ErrorCode,
  hasHeadroom,
  latin1Bytes,
  registerInput,
} from '#libs/foundation/kernel';
import type { BusMessage, Clock } from '#libs/foundation/ports';
import {
  appendOperation,
  appendRerouted,
  authorOfRecord,
  countedReplyBytes,
  decodeCost,
  decodeMissed,
  FRAME_TYPES,
  type Introduction,
  noFields,
  OPERATION_FLAGS,
  type PartitionRoute,
  readFrameType,
  RepliesReader,
  REPLY_STATUS,
  type ScannedCalls,
  setTracker,
  type Tracker,
} from '#libs/protocol/wire';
import { CallRuns } from '../in-flight/call-runs.js';
import { InFlightOperations, NO_CALL, OPERATION_STATES, READ_PLACES } from '../in-flight/in-flight-operations.js';
import { InFlightRecords } from '../in-flight/in-flight-records.js';
import { LargeOperations } from '../in-flight/large-operations.js';
import type { InFlightFrame, NodeLink } from '../in-flight/node-link.js';
import { NodeLinks } from '../in-flight/node-links.js';
import type { GatewayBase } from '../context/gateway-base.js';
import { costOwnerOf } from '../context/node-costs.js';
import type { GatewayOptions } from '../context/options.js';
import { hasSameRoute, PartitionRoutes } from '../in-flight/partition-routes.js';
import { ReplyTickets } from '../in-flight/reply-tickets.js';
import { TracedHops } from '../in-flight/traced-hops.js';
import { ReplicaReads } from '../replica-reads/replica-reads.js';
import type { Silence } from '../retries/retry-policy.js';
import { ClientAuthors } from '../sessions/client-authors.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import { Completions } from './completions.js';
import { DeferredOperations } from './deferred-operations.js';
import { FailoverWait } from './failover-wait.js';
import {
  errorLine,
  type HeldTicket,
  NO_TICKETS,
  replyError,
  type ReplySink,
  type RunSink,
} from '../sessions/reply-sink.js';
import { meansNotExecuted } from './gather.js';
import { LostMessages } from './lost-messages.js';
import { OperationRepeats } from './operation-repeats.js';
import type { RejectedPlan, EndedCommand, RouterEvents } from './router-events.js';

const MINUS = 0x2d;
const NO_REPLICAS = latin1Bytes(`-${errorText('NO_REPLICAS')}`);
const REPLICA_TIMEOUT = latin1Bytes(`-${errorText('REPLICA_TIMEOUT')}`);
/** How often the operations of a partition without a reachable primary are checked. A new table ends the wait at once. */
const NO_PRIMARY_CHECK_MS = 50;

/**
 * Sends operations to the primaries of their partitions and handles the replies. It follows these rules:
 *
 * - The operations of one partition keep their order.
 * - After a partition's route changes, its operations wait until all earlier ones have been answered or have timed out.
 * - An operation is sent again only if it was definitely not executed, is a read, or has its reply kept by its shard.
 *
 * The steps that every operation takes are closures, so that V8 compiles the router's parts and arrays as constants.
 */
export class OperationRouter {
  readonly operations: InFlightOperations;
  readonly runs: CallRuns;
  readonly large: LargeOperations;
  readonly reads: ReplicaReads;
  readonly deferred: DeferredOperations;
  readonly lost: LostMessages;
  readonly repeats: OperationRepeats;
  readonly hops: TracedHops;
  readonly failover: FailoverWait;
  readonly authors: ClientAuthors;
  /** The next operation to send. {@link prepare} begins it. */
  readonly fields = noFields<ClientFlow>();
  routing: RoutingTable | undefined;
  routes = new PartitionRoutes(1);
  readonly completions: Completions;
  readonly links: NodeLinks;
  private readonly replies = new RepliesReader();
  readonly records: InFlightRecords;
  private readonly scratch = new ByteWriter();
  /** The further routes of the operation that is being encoded. */
  private readonly moreRoutes: { -readonly [Field in keyof PartitionRoute]: number }[] = [];
  /** Large records are counted apart, because one of them may exceed the limit alone. */
  private readonly heldBytes = { small: 0, large: 0 };
  /** The extension of all deadlines at the last sweep, because a member is busy. */
  extensionMs = 0;
  /** When an operation last succeeded that would have timed out without that extension. */
  overdueReplyAtMs = -Infinity;
  /** When a node was last lost while it was busy with a command that this gateway had sent it. */
  busyLossAtMs = -Infinity;
  /** The ordinal of the operation whose sink is being given a reply. */
  answeredOrdinal = 0;
  readonly clock: Clock;
  /** Some options change at run time, so they are read on each use. */
  readonly options: GatewayOptions;

  constructor(
    private readonly base: GatewayBase,
    private readonly events: RouterEvents,
  ) {
    const { data: bus, clock, rng, subjects, options, statistics } = base;
    this.clock = clock;
    this.options = options;
    this.operations = new InFlightOperations(options.maxInFlightOperations, new ReplyTickets(rng));
    this.failover = new FailoverWait(bus, options.mode === 'standalone', () => events.maxPauseMs());
    this.authors = new ClientAuthors(rng);
    this.completions = new Completions(statistics, events.slow);
    this.records = new InFlightRecords(this.operations);
    this.links = new NodeLinks(base);
    this.runs = new CallRuns(this, statistics);
    this.hops = new TracedHops(this.operations, subjects, clock);
    this.large = new LargeOperations(this);
    this.deferred = new DeferredOperations(this, clock, events);
    this.reads = new ReplicaReads(this, options.zone, clock, rng);
    this.repeats = new OperationRepeats(this, events);
    this.lost = new LostMessages(this);
  }

  /** True while too much is in flight. The gateway then stops reading from clients. */
  get isSaturated(): boolean {
    // One command can take an operation for each node and each held partition, and one write for each partition.
    const further = this.repeats.isActive ? this.routes.partitionCount : this.links.count - 1 + this.routes.heldCount;
    const spare = Math.min(Math.max(0, further), this.operations.capacity >> 2);
    return !this.hasCapacity(1 + spare) || this.links.inFlightBytes > this.options.linkCreditBytes * this.links.count;
  }

  hasCapacity(operations: number): boolean {
    return this.operations.count + operations <= this.operations.capacity;
  }

  /** Begins the operation in `fields`, without a trace, a tracker or an author. {@link setCommand} must follow. */
  prepare(commandId: number, flags: number, storeId: number, database: number, flow: ClientFlow | undefined): void {
    const { fields } = this;
    fields.commandId = commandId;
    fields.flags = flags;
    fields.storeId = storeId;
    fields.database = database;
    fields.trace = undefined;
    this.deferred.join(flow);
  }

  setCommand(buffer: Uint8Array, offset = 0, length = buffer.length): void {
    const { fields } = this;
    if (fields.buffer !== buffer) fields.buffer = buffer;
    fields.offset = offset;
    fields.length = length;
  }

  setCaller(trace: Uint8Array | undefined, tracker?: Tracker, author?: Introduction): void {
    this.fields.trace = trace;
    setTracker(this.fields, tracker);
    this.setAuthor(author);
  }

  setAuthor(author: Introduction | undefined): void {
    if (author === undefined) return;
    this.fields.flags |= OPERATION_FLAGS.authored;
    this.fields.authorId = author.id;
  }

  /** Whether the operation in `fields` would be held for this partition. */
  mustWait(partition: number, failsFast = false): boolean {
    if (this.routes.isHeld(partition)) return true;
    if (failsFast || this.linkFor(partition) !== undefined) return false;
    return this.failover.expects(this.fields.storeId, partition, this.clock.monotonicMs());
  }

  /**
   * Sends the operation in `fields` to its partition's primary, or holds it until the partition's route is settled. A deferred
   * operation brings its ticket.
   */
  readonly send = (
    sink: ReplySink,
    position: number,
    partition: number,
    startedMs: number,
    tickets = NO_TICKETS,
  ): void => {
    const { operations, fields } = this;
    const ordinal = operations.nextOrdinal();
    const entry = operations.allocate(sink, position, fields.commandId, partition, startedMs, ordinal, fields.flow);
    if (tickets.length > 0) this.repeats.restore(entry, tickets);
    else this.repeats.issue(entry, sink);
    const link = this.routes.isHeld(partition) ? undefined : this.linkFor(partition);
    if (link === undefined) {
      const record = this.encodeRecord(partition);
      if (!this.mustWait(partition, sink.failsFast)) return this.fail(entry, 'CLUSTER_DOWN');
      if (!this.routes.isHeld(partition)) this.routes.hold(partition, 0);
      return this.hold(entry, record);
    }
    const { epochOf } = this.routing as RoutingTable;
    const id = operations.ids[entry];
    const generation = this.routes.generation[partition];
    const { requestTimeoutMs } = this.options;
    const at = appendOperation(link.writer, fields, id, partition, epochOf[partition], generation, requestTimeoutMs);
    fields.flags &= ~OPERATION_FLAGS.ticketed;
    this.routes.outstanding[partition]++;
    this.placed(entry, link, at);
  };

  /**
   * Like {@link send}, for several partitions. One node must serve all of them, and none may be held. A sub-request, which has one
   * key in each partition, gets `new` tickets.
   */
  readonly sendMulti = (
    sink: ReplySink,
    position: number,
    partitions: ArrayLike<number>,
    startedMs: number,
    count = partitions.length,
    tickets: readonly HeldTicket[] | 'new' = NO_TICKETS,
  ): void => {
    if (count === 1)
      return this.send(sink, position, partitions[0], startedMs, tickets === 'new' ? NO_TICKETS : tickets);
    const { operations, fields } = this;
    const first = partitions[0];
    const ordinal = operations.nextOrdinal();
    const entry = operations.allocate(sink, position, fields.commandId, first, startedMs, ordinal, fields.flow);
    operations.multi[entry] = 1;
    if (tickets === 'new') this.repeats.issueForSubRequest(entry, partitions, count);
    else if (tickets.length > 0) this.repeats.restore(entry, tickets);
    else this.repeats.noteWithoutTicket(entry, partitions, count);
    const link = this.linkFor(first);
    if (link === undefined) {
      fields.flags &= ~OPERATION_FLAGS.ticketed;
      return this.fail(entry, 'CLUSTER_DOWN');
    }
    const { epochOf } = this.routing as RoutingTable;
    const { routes, moreRoutes } = this;
    for (let i = 1; i < count; i++) {
      const route = (moreRoutes[i - 1] ??= { partition: 0, epoch: 0, generation: 0 });
      route.partition = partitions[i];
      route.epoch = epochOf[route.partition];
      route.generation = routes.generation[route.partition];
    }
    const { requestTimeoutMs } = this.options;
    const generation = this.routes.generation[first];
    const id = operations.ids[entry];
    const at = appendOperation(
      link.writer,
      fields,
      id,
      first,
      epochOf[first],
      generation,
      requestTimeoutMs,
      moreRoutes,
      count - 1,
    );
    fields.flags &= ~OPERATION_FLAGS.ticketed;
    for (let i = 0; i < count; i++) this.routes.outstanding[partitions[i]]++;
    this.placed(entry, link, at);
  };

  /** Holds one partition's sub-request of a rejected operation, at the original's position in the order. */
  holdSubRequest(plan: RejectedPlan, sink: ReplySink, position: number, partition: number, ticket?: HeldTicket): void {
    const { operations } = this;
    if (!this.hasCapacity(1)) {
      const code = ticket?.isRepeated === true ? 'TIMEOUT' : 'BUSY';
      ticket?.release();
      this.answeredOrdinal = operations.nextOrdinal();
      return this.answerError(sink, position, code);
    }
    const entry = operations.allocate(
      sink,
      position,
      plan.commandId,
      partition,
      plan.startedMs,
      plan.ordinal,
      plan.flow,
    );
    if (ticket !== undefined) this.repeats.restore(entry, [ticket]);
    this.routes.hold(partition, this.clock.monotonicMs() + this.options.retryMs);
    this.hold(entry, this.encodeRecord(partition));
  }

  /** Records a command whose sink has {@link ReplySink.steps}. Call this once, before its reply is passed on. */
  endSteps(command: EndedCommand, isAnswered: boolean): void {
    const nowMs = this.clock.monotonicMs();
    const { steps } = command;
    // Nodes do not report cheap steps, whose times can add up.
    const isMeasured = 2 * this.base.statistics.costs.ownMs(steps, steps.startedMs) >= nowMs - steps.startedMs;
    if (isAnswered)
      this.base.statistics.observeCall(
        command.commandId,
        isMeasured ? steps : undefined,
        steps.startedMs,
        nowMs,
        steps.traffic,
      );
    this.completions.begin(nowMs);
    if (this.completions.isSlow(steps.startedMs)) this.completions.endSlowly(command);
  }

  /** Sends every frame that this turn has filled. */
  flush(): void {
    for (let left = this.links.dirtyCount; left > 0; left--) {
      const link = this.links.takeDirty();
      if (link === undefined) return;
      link.sendReceipt();
      if (link.pending > 0) this.flushLink(link);
    }
  }

  onMessage(message: BusMessage): void {
    const { link, token } = this.links.ofSubject(message.subject);
    if (link === undefined) return;
    if (message.noResponders) return this.onNoResponders(link, link.replySubjects.sequenceOf(Number(token)));
    const type = readFrameType(message.payload);
    if (type === FRAME_TYPES.TIMINGS) return this.hops.onTimings(link, message.payload);
    if (type === FRAME_TYPES.REVOCATIONS) return this.events.onRevocations(link, message.payload);
    if (type === FRAME_TYPES.COST) return this.onCost(link, message.payload);
    if (type === FRAME_TYPES.MISSED) {
      return this.lost.onMissed(link, decodeMissed(message.payload), this.clock.monotonicMs());
    }
    const frame = link.receive(message.payload, this.clock.monotonicMs());
    if (frame !== undefined) this.onReplies(link, frame);
  }

  private onCost(link: NodeLink, frame: Uint8Array): void {
    const { operations } = this;
    const { incarnation, operationId, call, ms } = decodeCost(frame);
    const entry = operations.entryOf(operationId);
    if (incarnation !== link.incarnation || entry < 0) return;
    const owner = costOwnerOf(operations.sinks[entry] as ReplySink, operations.ordinals[entry] + call);
    this.base.statistics.costs.add(link.nodeId, owner, ms, this.clock.monotonicMs(), call);
  }

  /** Applies a new table. A partition whose route has changed waits for the replies of its old primary. */
  onTable(routing: RoutingTable): void {
    const before = this.routing;
    if (this.routes.partitionCount !== routing.partitionCount)
      this.routes = new PartitionRoutes(routing.partitionCount, () => this.events.onHeld());
    this.routing = routing;
    this.links.onTable(routing, before);
    this.authors.onTable(routing);
    this.failover.onTable(routing);
    this.repeats.onTable(routing);
    this.reads.onTable(routing);
    if (before !== undefined) this.giveUpLost(before, routing);
    for (let partition = 0; partition < routing.partitionCount; partition++) {
      if (before === undefined || hasSameRoute(before, routing, partition)) continue;
      const link = this.links.at(routing.servingOf[partition]);
      if (link !== undefined) link.neededTable = routing.tableVersion;
      if (this.routes.isHeld(partition) || this.routes.outstanding[partition] > 0) this.routes.hold(partition, 0);
    }
    this.retry();
  }

  /** Repeats or ends the operations that were sent to lost nodes. */
  private giveUpLost(before: RoutingTable, routing: RoutingTable): void {
    const nowMs = this.clock.monotonicMs();
    for (const frame of this.links.lostFrames(before, routing)) {
      frame.isLost = true;
      this.forEachIn(frame, (entry) => {
        this.hops.onNoReply(entry, 'node-lost');
        if (this.reads.retryAtPrimary(entry) || this.repeat(entry, 'lost-node', nowMs)) return;
        if (this.repeats.isSuspect(entry)) this.busyLossAtMs = nowMs;
        // It may have run before earlier operations that wait for a retry.
        this.repeats.notePassed(entry);
        this.abandon(entry, nowMs);
      });
    }
  }

  /** Sends the operations of held partitions that are ready. Returns whether any partition is still held. */
  retry(): boolean {
    if (this.routes.heldCount === 0) return false;
    const nowMs = this.clock.monotonicMs();
    for (const partition of this.routes.heldPartitions()) this.releaseIfReady(partition, nowMs);
    return this.routes.heldCount > 0;
  }

  /**
   * Fails overdue operations, unless they wait for a failover or can be repeated. While a large message is in
   * transit, the timeout counts from the arrival of its latest part.
   */
  sweep(nowMs: number, extensionMs = 0): void {
    const { operations } = this;
    this.extensionMs = extensionMs;
    for (const link of this.links.all()) link.tick(nowMs, extensionMs);
    this.reads.sweep(nowMs);
    this.lost.sweep(nowMs);
    let isFlushed = false;
    for (;;) {
      const entry = operations.oldest();
      if (entry < 0 || operations.countsFromMs[entry] + this.options.requestTimeoutMs + extensionMs > nowMs) return;
      if (this.large.extendDeadline(entry, nowMs)) continue;
      // Ending an operation can release held ones into a new frame, whose records are readable only once it is sent.
      const frame = operations.frames[entry];
      if (!isFlushed || (frame !== undefined && frame.bytes === undefined)) {
        isFlushed = true;
        this.flush();
        continue;
      }
      for (const each of this.runs.dissolve(entry)) {
        this.hops.onNoReply(each, 'overdue');
        const isHeld = operations.state[each] === OPERATION_STATES.held;
        if (isHeld ? this.prolong(each, nowMs) : this.repeat(each, 'no-reply', nowMs)) continue;
        this.base.statistics.timeouts++;
        if (isHeld) this.failHeld(each);
        else this.abandon(each, nowMs);
      }
    }
  }

  /** Handles a lost bus connection. Operations that were not sent wait for it, or fail at once as not executed. */
  onDisconnect(): void {
    const nowMs = this.clock.monotonicMs();
    this.failover.onDisconnect(nowMs);
    for (const partition of this.routes.heldPartitions()) this.keepWaiting(partition, nowMs);
    for (const link of this.links.all()) for (const frame of link.abandonBacklog()) this.onUnsent(frame, nowMs);
  }

  private onUnsent(frame: InFlightFrame, nowMs: number): void {
    frame.isLost = true;
    this.forEachIn(frame, (entry) => {
      this.hops.onNoReply(entry, 'unsent');
      if (this.base.data.status !== 'connected' && this.mayWait(entry, nowMs)) this.reject(entry, nowMs);
      else this.failSent(entry, 'CLUSTER_DOWN');
    });
  }

  /** Fails the held operations of a partition without a link that may not wait. Returns whether any are left. */
  private keepWaiting(partition: number, nowMs: number): boolean {
    let isAnyLeft = false;
    for (const id of this.routes.takeQueue(partition)) {
      const entry = this.operations.entryOf(id);
      if (entry < 0) continue;
      if (this.mayWait(entry, nowMs)) {
        this.routes.enqueue(partition, id);
        isAnyLeft = true;
      } else this.fail(entry, 'CLUSTER_DOWN');
    }
    return isAnyLeft;
  }

  private mayWait(entry: number, nowMs: number): boolean {
    const { operations, failover } = this;
    if (!failover.isOn || operations.sinks[entry]?.failsFast === true) return false;
    if (nowMs >= operations.startedMs[entry] + failover.maxPauseMs()) return false;
    return failover.expects(this.records.headerOf(entry).storeId, operations.partitions[entry], nowMs);
  }

  /** Restarts the timeout of an operation that may wait for a failover. Returns whether it may. */
  private prolong(entry: number, nowMs: number): boolean {
    if (!this.mayWait(entry, nowMs)) return false;
    this.failover.restarts++;
    if (nowMs > this.operations.countsFromMs[entry]) this.operations.postpone(entry, nowMs);
    return true;
  }

  /** Holds a sent operation whose outcome is unknown, so that it is sent again. Returns false if that is not safe. */
  repeat(entry: number, cause: Silence['cause'], nowMs: number): boolean {
    const record = this.repeats.recordToRepeat(entry, cause, this.mayWait(entry, nowMs), nowMs);
    if (record === undefined) return false;
    (this.operations.frames[entry] as InFlightFrame).isLost = true;
    this.prolong(entry, nowMs);
    this.reject(entry, nowMs, record);
    return true;
  }

  /**
   * Returns true if the client does not get the current error reply. "Not executed" says nothing about the earlier attempts of a
   * repeated write.
   */
  private replacesError(entry: number, nowMs: number): boolean {
    const { buffer, replyOffset, replyLength } = this.replies;
    const error = buffer.subarray(replyOffset, replyOffset + replyLength);
    if (NO_REPLICAS.every((byte, i) => error[i] === byte)) return this.replacesNoReplicas(entry, error, nowMs);
    if (!this.repeats.mayHaveWritten(entry) || !meansNotExecuted(error)) return false;
    this.abandon(entry, nowMs);
    return true;
  }

  /**
   * The node has executed the operation, but has not reached its level. It is repeated if possible. Otherwise a write gets
   * TIMEOUT with the node's details, because clients take NOREPLICAS to mean "not executed" and send the write again.
   */
  private replacesNoReplicas(entry: number, error: Uint8Array, nowMs: number): boolean {
    const { storeId, flags } = this.records.headerOf(entry);
    const mayRepeat =
      this.failover.isOn && this.failover.expectsQuorum(storeId, this.operations.partitions[entry], flags);
    if (mayRepeat && this.repeat(entry, 'no-reply', nowMs)) return true;
    if (this.repeats.isRead(entry)) return false;
    const line = concatBytes([REPLICA_TIMEOUT, error.subarray(NO_REPLICAS.length)]);
    this.complete(entry, line, 0, line.length, nowMs);
    return true;
  }

  /** Fails a sent operation that may have been executed. */
  private abandon(entry: number, nowMs: number): void {
    if (this.failover.isOn) this.repeats.noteAbandoned(entry, nowMs);
    this.failSent(entry, 'TIMEOUT');
  }

  /** Visits each unanswered operation of a frame, and each call of its runs. The visitor must end or renew them. */
  forEachIn(frame: InFlightFrame, visit: (entry: number) => void): void {
    // Visiting may settle the frame, whose buffer is then reused.
    for (const entry of this.records.entriesIn(frame).flatMap((each) => this.runs.dissolve(each))) visit(entry);
  }

  linkFor(partition: number): NodeLink | undefined {
    if (this.routing === undefined || this.base.data.status !== 'connected') return undefined;
    const node = this.routing.servingOf[partition];
    return node === NO_NODE ? undefined : this.links.at(node);
  }

  placed(entry: number, link: NodeLink, recordOffset: number): void {
    const { operations } = this;
    operations.state[entry] = OPERATION_STATES.sent;
    operations.frames[entry] = link.current;
    operations.recordOffsets[entry] = recordOffset;
    if (this.hops.isActive) this.hops.onSent(entry, link, link.writer.buffer, recordOffset);
    if (this.authors.isActive) link.introductions.add(authorOfRecord(link.writer, recordOffset), this.authors);
    link.current.remaining++;
    link.pending++;
    if (this.links.markDirty(link)) this.events.onDirty();
    if (link.writer.length + link.introductions.bytes >= BOUNDS.flushFrameBytes) this.flushLink(link);
  }

  flushLink(link: NodeLink): void {
    const refused = this.links.flush(link);
    this.base.statistics.framesOut++;
    if (refused !== undefined) this.onUnsent(refused, this.clock.monotonicMs());
  }

  private readonly onReplies = (link: NodeLink, frame: Uint8Array): void => {
    const { replies, operations } = this;
    this.base.statistics.framesIn++;
    replies.open(frame);
    if (replies.incarnation !== link.incarnation) return;
    link.confirmedTable = replies.tableVersion;
    if (replies.tableVersion > (this.routing?.tableVersion ?? 0)) this.events.onNewerTable();
    const nowMs = this.clock.monotonicMs();
    if (!link.acceptReplies(replies.number)) this.lost.onLostReplies(link, nowMs);
    let startedMs = nowMs;
    let succeededFromMs = nowMs;
    let countedBytes = 0;
    const { completions } = this;
    completions.begin(nowMs);
    registerInput(frame, replies.view);
    while (replies.advance()) {
      const { status, replyOffset, replyLength } = replies;
      const entry = operations.entryOf(replies.operationId);
      const sentIn = entry < 0 ? undefined : operations.frames[entry];
      const isAwaited = sentIn?.bytes !== undefined && sentIn.link === link;
      if (!isAwaited || status !== REPLY_STATUS.executedRun) countedBytes += countedReplyBytes(replyLength);
      if (!isAwaited) continue;
      startedMs = operations.startedMs[entry];
      if (sentIn.sequence > link.answered) link.answered = sentIn.sequence;
      const isExecuted = status === REPLY_STATUS.executed || status === REPLY_STATUS.executedRun;
      this.hops.onReply(entry, status);
      if (!isExecuted && !this.onUnusualStatus(entry, status, nowMs)) continue;
      if (frame[replyOffset] !== MINUS) succeededFromMs = operations.countsFromMs[entry];
      else if (status === REPLY_STATUS.executed && this.replacesError(entry, nowMs)) continue;
      const overtakes = this.routes.heldCount > 0 && this.repeats.overtakesRead(entry);
      if (overtakes && this.repeat(entry, 'no-reply', nowMs)) continue;
      const first = operations.firstCalls[entry];
      if (status === REPLY_STATUS.executedRun) countedBytes += this.completeRun(entry, sentIn, nowMs);
      else if (first === NO_CALL || sentIn.calls?.runEndOf(first) === first + 1)
        this.complete(entry, frame, replyOffset, replyLength, nowMs);
      // One error stands for all calls of a run if the log has failed.
      else for (const each of this.runs.dissolve(entry)) this.complete(each, frame, replyOffset, replyLength, nowMs);
    }
    link.onReplies(startedMs, nowMs);
    if (this.extensionMs > 0 && nowMs - succeededFromMs > this.options.requestTimeoutMs) {
      this.overdueReplyAtMs = nowMs;
      this.base.statistics.overdueFrames++;
    }
    const isReceiptDue = countedBytes > 0 && link.acknowledge(countedBytes);
    if (isReceiptDue && this.links.markDirty(link)) this.events.onDirty();
  };

  /** Ends an operation with its node's reply. */
  private readonly complete = (
    entry: number,
    buffer: Uint8Array,
    offset: number,
    length: number,
    nowMs: number,
  ): void => {
    const { operations, completions } = this;
    const sink = operations.sinks[entry] as ReplySink;
    completions.onAnswered(operations, entry);
    completions.endOperation(this, entry, buffer, offset, length);
    const position = operations.positions[entry];
    if (this.routes.heldCount > 0 && operations.readPlaces[entry] !== READ_PLACES.replica)
      this.repeats.notePassed(entry);
    if (this.failover.isOn) this.repeats.noteAnswered(entry, operations.partitions[entry], operations.ordinals[entry]);
    // The sink may fence its flow, as a script does that must run again. Held operations are released only after that.
    const partition = operations.partitions[entry];
    const keepsHeld = this.routes.heldCount > 0 && this.routes.isHeld(partition);
    if (keepsHeld) this.routes.outstanding[partition]++;
    this.settle(entry, nowMs);
    this.answeredOrdinal = operations.ordinals[entry];
    operations.release(entry);
    sink.onReply(position, buffer, offset, length);
    if (keepsHeld) this.settlePartition(partition, nowMs);
  };

  /** Ends a run with the replies in the current record. Returns the bytes that count for the receipt. */
  private completeRun(entry: number, frame: InFlightFrame, nowMs: number): number {
    const { operations, completions, routes } = this;
    const { buffer, replyOffset, replyLength } = this.replies;
    const calls = frame.calls as ScannedCalls;
    const sink = operations.sinks[entry] as RunSink;
    const first = operations.firstCalls[entry];
    const end = calls.runEndOf(first);
    let countedBytes = 0;
    let hasErrors = false;
    for (let i = first, at = replyOffset; i < end; at += calls.replyLengthOf(i++)) {
      countedBytes += countedReplyBytes(calls.replyLengthOf(i));
      if (buffer[at] === MINUS) hasErrors = true;
    }
    frame.link.meanReplyBytes = (replyLength / (end - first)) | 0;
    const isUsual = !hasErrors && routes.heldCount === 0 && sink.head === operations.positions[entry];
    if (!isUsual || !completions.takesRun(this, entry, end - first)) {
      this.completeEach(this.runs.dissolve(entry), calls, nowMs);
      return countedBytes;
    }
    completions.onRunAnswered(calls, first, operations, entry);
    for (let i = first; i < end; i++) routes.outstanding[calls.partitionOf(i)]--;
    if (this.failover.isOn)
      for (let i = first; i < end; i++)
        this.repeats.noteAnswered(entry, calls.partitionOf(i), operations.ordinals[entry] + i - first);
    this.links.settle(frame);
    operations.count -= end - first - 1;
    operations.release(entry);
    sink.onNextReplies(end - first, buffer, replyOffset, replyLength);
    return countedBytes;
  }

  private completeEach(entries: readonly number[], calls: ScannedCalls, nowMs: number): void {
    let offset = this.replies.replyOffset;
    for (const entry of entries) {
      const length = calls.replyLengthOf(this.operations.firstCalls[entry]);
      this.complete(entry, this.replies.buffer, offset, length, nowMs);
      offset += length;
    }
  }

  /** Handles a status other than `executed`. Returns true if the record still holds a reply for the client. */
  private onUnusualStatus(entry: number, status: number, nowMs: number): boolean {
    const flow = this.operations.flows[entry];
    if (status === REPLY_STATUS.tooLarge) {
      flow?.client.onReplyTooLarge();
      return true;
    }
    const needsGrant = status === REPLY_STATUS.needsGrant;
    // Settling can release held operations, which must find the flow fenced.
    if (status === REPLY_STATUS.spans) {
      this.completions.onAnswered(this.operations, entry);
      this.deferred.addSpanning(entry, this.records.copyOf(entry));
    } else if ((status === REPLY_STATUS.deferred || needsGrant) && flow !== undefined)
      this.deferred.add(entry, flow, this.records.copyOf(entry), needsGrant);
    else {
      this.reject(entry, nowMs);
      return false;
    }
    this.settle(entry, nowMs);
    this.operations.release(entry);
    return false;
  }

  /** The node's subject had no subscriber. This proves only of this one frame that it was not executed. */
  private onNoResponders(link: NodeLink, sequence: number): void {
    const frame = link.frames.get(sequence);
    if (frame === undefined) return;
    frame.hadNoResponders = true;
    const nowMs = this.clock.monotonicMs();
    this.forEachIn(frame, (entry) => {
      this.hops.onNoReply(entry, 'no-responders');
      this.reject(entry, nowMs);
    });
    link.abandon(frame);
  }

  /** Holds an operation that was definitely not executed, so that it is sent again in its original order. */
  reject(entry: number, nowMs: number, copy?: Uint8Array): void {
    this.operations.sinks[entry]?.onRejected?.();
    this.operations.frames[entry]?.link.introductions.forget();
    if (this.reads.retryAtPrimary(entry)) return;
    const record = copy ?? this.records.copyOf(entry);
    this.records.forEachPartition(entry, (each) => this.routes.hold(each, nowMs + this.options.retryMs));
    this.settle(entry, nowMs);
    if (this.operations.multi[entry] === 1) return this.replan(entry, record);
    this.operations.renew(entry);
    this.hold(entry, record);
  }

  private replan(entry: number, record: Uint8Array): void {
    const { operations } = this;
    const plan: RejectedPlan = {
      record,
      commandId: operations.commandIds[entry],
      sink: operations.sinks[entry] as ReplySink,
      position: operations.positions[entry],
      startedMs: operations.startedMs[entry],
      ordinal: operations.ordinals[entry],
      flow: operations.flows[entry],
      tickets: operations.tickets.detach(entry),
    };
    // A read of a lost node may still be answered.
    operations.retire(entry);
    this.events.onMultiRejected(plan);
  }

  hold(entry: number, record: Uint8Array): void {
    const { operations } = this;
    operations.state[entry] = OPERATION_STATES.held;
    if (this.failover.gaps.errorOf(operations.partitions[entry]) !== undefined) return this.fail(entry, 'CLUSTER_DOWN');
    const heldBytes = this.heldBytes[sizeOf(record)];
    if (heldBytes > 0 && heldBytes + record.length > this.options.maxHeldBytes) return this.fail(entry, 'BUSY');
    operations.records[entry] = record;
    this.heldBytes[sizeOf(record)] += record.length;
    this.routes.enqueue(operations.partitions[entry], operations.ids[entry]);
  }

  private uncountHeld(record: Uint8Array | undefined): void {
    if (record !== undefined) this.heldBytes[sizeOf(record)] -= record.length;
  }

  private releaseIfReady(partition: number, nowMs: number): void {
    if (!this.routes.isReady(partition, nowMs)) return;
    if (this.failover.isOn && this.linkFor(partition) === undefined && this.keepWaiting(partition, nowMs))
      return this.routes.hold(partition, nowMs + NO_PRIMARY_CHECK_MS);
    const { operations } = this;
    const waiting = this.routes.takeQueue(partition).map((id) => operations.entryOf(id));
    const entries = waiting
      .filter((entry) => entry >= 0)
      .toSorted((a, b) => operations.ordinals[a] - operations.ordinals[b]);
    this.routes.open(partition);
    for (const entry of entries) this.resend(entry, partition, nowMs);
  }

  resend(entry: number, partition: number, nowMs: number): void {
    const { operations } = this;
    const link = this.linkFor(partition);
    if (link === undefined) return this.fail(entry, 'CLUSTER_DOWN');
    const record = this.repeats.recordToResend(entry, nowMs);
    if (record === undefined) return this.fail(entry, 'TRY_AGAIN');
    this.prolong(entry, nowMs);
    this.uncountHeld(operations.records[entry]);
    operations.records[entry] = undefined;
    this.base.statistics.retries++;
    const flow = operations.flows[entry];
    if (flow?.isFenced === true) {
      // A new primary has no fence for the flow, and would execute this operation before the deferred ones.
      this.deferred.add(entry, flow, record);
      return operations.release(entry);
    }
    // Only the records of large single-key commands have headroom. All others keep using the ordinary link.
    if (hasHeadroom(record)) return this.large.place(entry, record, nowMs);
    const { epochOf } = this.routing as RoutingTable;
    const deadlineMs = this.timeLeftMs(operations.countsFromMs[entry], nowMs);
    const generation = this.routes.generation[partition];
    const at = appendRerouted(link.writer, record, operations.ids[entry], epochOf[partition], generation, deadlineMs);
    this.routes.outstanding[partition]++;
    this.placed(entry, link, at);
  }

  /** Returns the time that a node has for an operation whose timeout counts from `fromMs`. */
  timeLeftMs(fromMs: number, nowMs: number): number {
    const { requestTimeoutMs } = this.options;
    const leftMs = fromMs + requestTimeoutMs - nowMs;
    return Math.max(1, leftMs, Math.min(requestTimeoutMs, leftMs + this.extensionMs));
  }

  private encodeRecord(partition: number): Uint8Array {
    this.scratch.reset();
    const { requestTimeoutMs } = this.options;
    appendOperation(this.scratch, this.fields, 0, partition, 0, 0, requestTimeoutMs);
    this.fields.flags &= ~OPERATION_FLAGS.ticketed;
    return this.scratch.toBytes();
  }

  /** Removes a finished operation from the counts of its frame and its partitions. */
  private settle(entry: number, nowMs: number): void {
    const frame = this.operations.frames[entry] as InFlightFrame;
    this.hops.end(entry, 'no reply');
    if (this.operations.multi[entry] === 0) this.settlePartition(this.operations.partitions[entry], nowMs);
    else this.settleAll(entry, nowMs);
    this.links.settle(frame);
  }

  private settleAll(entry: number, nowMs: number): void {
    if (this.routes.heldCount === 0) this.records.uncount(entry, this.routes.outstanding);
    else this.records.forEachPartition(entry, (partition) => this.settlePartition(partition, nowMs));
  }

  settlePartition(partition: number, nowMs: number): void {
    const left = --this.routes.outstanding[partition];
    if (left === 0 && this.routes.isHeld(partition)) this.releaseIfReady(partition, nowMs);
  }

  failSent(entry: number, code: ErrorCode): void {
    (this.operations.frames[entry] as InFlightFrame).isLost = true;
    this.settle(entry, this.clock.monotonicMs());
    this.fail(entry, code);
  }

  private failHeld(entry: number): void {
    const isServed = this.linkFor(this.operations.partitions[entry]) !== undefined;
    this.fail(entry, isServed ? 'TRY_AGAIN' : 'CLUSTER_DOWN');
  }

  /** Replies with an error. A sent operation must be settled first. */
  fail(entry: number, cause: ErrorCode): void {
    const { operations } = this;
    const gap = cause === 'CLUSTER_DOWN' ? this.failover.gaps.errorOf(operations.partitions[entry]) : undefined;
    const code = this.repeats.mayHaveWritten(entry) ? 'TIMEOUT' : (gap ?? cause);
    this.answeredOrdinal = operations.ordinals[entry];
    const sink = operations.sinks[entry] as ReplySink;
    const position = operations.positions[entry];
    const isRead = code === 'TIMEOUT' && this.events.isRead(operations.commandIds[entry]);
    const line = errorLine(errorText(code));
    this.completions.begin(this.clock.monotonicMs());
    this.completions.endOperation(this, entry, line, 0, line.length);
    this.uncountHeld(operations.records[entry]);
    if (code === 'TIMEOUT') operations.retire(entry);
    else operations.release(entry);
    this.answerError(sink, position, isRead ? 'READ_TIMEOUT' : code);
  }

  private answerError(sink: ReplySink, position: number, code: ErrorCode): void {
    if (ERRORS[code].prefix === 'CLUSTERDOWN') this.base.statistics.clusterDown++;
    replyError({ sink, position }, errorText(code));
  }
}

function sizeOf(record: Uint8Array): 'small' | 'large' {
  return record.length < BOUNDS.largeBytes ? 'small' : 'large';
}

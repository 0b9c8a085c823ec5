/** Gives operations their tickets, and describes them to the retry policy. See docs/internals/exactly-once.md. */
import { hcTx } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { BOUNDS } from '#libs/foundation/kernel';
import { CONSISTENCY, consistencyOf, OPERATION_FLAGS, type OperationFields, type Ticket } from '#libs/protocol/wire';
import { NO_CALL, READ_PLACES } from '../in-flight/in-flight-operations.js';
import type { InFlightRecords } from '../in-flight/in-flight-records.js';
import type { OperationRoutes } from '../in-flight/large-operations.js';
import type { InFlightFrame } from '../in-flight/node-link.js';
import type { PartitionRoutes } from '../in-flight/partition-routes.js';
import { type Decision, type Operation, RetryPolicy, type Silence } from '../retries/retry-policy.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { HeldTicket, ReplySink } from '../sessions/reply-sink.js';
import type { FailoverWait } from './failover-wait.js';
import type { RouterEvents } from './router-events.js';

export interface RepeatingRouter extends Pick<OperationRoutes, 'operations' | 'fields'> {
  readonly records: InFlightRecords;
  readonly routes: PartitionRoutes;
  readonly failover: FailoverWait;
  hasCapacity(operations: number): boolean;
}

export class OperationRepeats {
  /** Whether the plain commands of any store get tickets. */
  isActive = false;
  private policy = new RetryPolicy(1);
  /** By store id, 1 for those stores. Without a second replica there is no failover to pass through. */
  private readonly ticketedStores = new Uint8Array(0x1_0000);
  /** By store id, 1 if the store's consistency level is above ONE. */
  private readonly waitingStores = new Uint8Array(0x1_0000);
  /** The tickets of the latest sub-request. The objects are reused. */
  private readonly subRequestTickets: Ticket[] = [];
  private lastOwner = 0;

  constructor(
    private readonly router: RepeatingRouter,
    private readonly events: RouterEvents,
  ) {}

  onTable({ table: { partitions, stores }, partitionCount }: RoutingTable): void {
    if (this.policy.partitionCount !== partitionCount) this.policy = new RetryPolicy(partitionCount);
    this.isActive = partitions.some(({ owners }) => owners.length > 1);
    for (const { id, replicas, consistency } of stores) {
      this.ticketedStores[id] = replicas > 1 ? 1 : 0;
      this.waitingStores[id] = consistency === 'one' ? 0 : 1;
    }
  }

  covers(storeId: number): boolean {
    return this.isActive && this.ticketedStores[storeId] === 1 && this.router.failover.isOn;
  }

  /** Takes a ticket for a transaction request, which carries it itself. Without a flow, it has a lane to itself. */
  takeTicket(flow: ClientFlow | undefined, partition: number, nowMs: number): HeldTicket | undefined {
    const { failover, operations } = this.router;
    if (!failover.isOn) return undefined;
    if (flow !== undefined) noteWrite(flow);
    if (flow !== undefined && flow.inFlight > 0) flow.schedule.reads.onWriteBehind();
    return operations.tickets.lanes.take(this.ownerOf(flow), partition, operations.nextOrdinal(), nowMs);
  }

  /** Adds a ticket to the new operation in the router's fields if it needs one, or records it as a read without one. */
  issue(entry: number, sink: ReplySink): void {
    const { fields, operations } = this.router;
    const { flow } = fields;
    if (flow === undefined || !this.covers(fields.storeId) || sink.ticket !== undefined) return;
    const partition = operations.partitions[entry];
    const isRead = this.isRead(entry);
    if (sink.failsFast === true && (isRead || !this.isPipelinedAttempt(sink, flow))) return;
    if (!isRead) noteWrite(flow);
    // A later read with a kept reply could return an older state than an earlier read that runs again.
    const isWanted = !isRead || (flow.schedule.reads.takeTicket() && !flow.schedule.reads.has(partition));
    const ticket =
      isWanted && mayHaveTicket(fields) ? operations.tickets.issue(entry, this.ownerOf(flow), partition) : undefined;
    if (ticket === undefined) return isRead ? flow.schedule.reads.add(partition) : undefined;
    if (!isRead && ticket.opensLane === false) flow.schedule.reads.onWriteBehind();
    fields.ticket = ticket;
    fields.flags |= OPERATION_FLAGS.ticketed;
  }

  /**
   * The ticket of such an attempt tells the next primary whether the connection's earlier operations may run again. A pop must
   * not wait for their replies instead, because it could then take an element that was pushed after its client had left.
   */
  private isPipelinedAttempt(sink: ReplySink, flow: ClientFlow): boolean {
    return sink.isAttempt === true && flow.inFlight > 1;
  }

  /** Whether the write in the router's fields may be sent in sub-requests: an operation per node, with a ticket for each key. */
  allowsSubRequests(sink: ReplySink): boolean {
    const { fields } = this.router;
    return fields.flow !== undefined && sink.failsFast !== true && mayHaveTicket(fields);
  }

  /** Like {@link issue}, for a sub-request. */
  issueForSubRequest(entry: number, partitions: ArrayLike<number>, count: number): void {
    const { fields, operations } = this.router;
    const flow = fields.flow as ClientFlow;
    const owner = this.ownerOf(flow);
    noteWrite(flow);
    for (let i = 0; i < count; i++) {
      const ticket = operations.tickets.issue(entry, owner, partitions[i]);
      if (ticket === undefined) return operations.tickets.release(entry);
      if (ticket.opensLane === false) flow.schedule.reads.onWriteBehind();
      const copy = (this.subRequestTickets[i] ??= { lane: 0, slot: 0, number: 0, mode: 'first', opensLane: false });
      copy.lane = ticket.lane;
      copy.slot = ticket.slot;
      copy.number = ticket.number;
      copy.opensLane = ticket.opensLane === true;
    }
    operations.reserve(entry, count - 1);
    fields.tickets = this.subRequestTickets;
    fields.flags |= OPERATION_FLAGS.ticketed;
  }

  /** Gives the operation in the router's fields the tickets of its earlier attempt. */
  restore(entry: number, tickets: readonly HeldTicket[]): void {
    const { fields, operations } = this.router;
    operations.tickets.attach(entry, tickets);
    operations.reserve(entry, tickets.length - 1);
    fields.ticket = tickets[0];
    fields.tickets = tickets;
    fields.flags |= OPERATION_FLAGS.ticketed;
  }

  /** Like {@link issue}, for an operation that can have no ticket, because it has several partitions or goes to a replica. */
  noteWithoutTicket(entry: number, partitions: ArrayLike<number>, count: number): void {
    const { flow, storeId } = this.router.fields;
    if (flow === undefined || !this.covers(storeId) || !this.isRead(entry)) return;
    if (count > 1) this.policy.trackByPartition(flow.order);
    for (let i = 0; i < count; i++) flow.schedule.reads.add(partitions[i]);
  }

  /**
   * Whether the read in the router's fields gets an operation for each partition. Call this once per read. Each can then have a
   * ticket, and does not wait for the replicas of the others while later reads of its partition are answered.
   */
  splitsRead(partitionCount: number): boolean {
    const { fields } = this.router;
    const reads = fields.flow?.schedule.reads;
    if (reads === undefined || partitionCount === 1 || !this.events.isRead(fields.commandId)) return false;
    if (!reads.wantsTickets && !(this.waitsForReplicas(fields.flags, fields.storeId) && reads.takeSplit()))
      return false;
    if (!this.covers(fields.storeId) || !mayHaveTicket(fields) || !this.router.hasCapacity(partitionCount))
      return false;
    if (reads.wantsTickets) reads.split(partitionCount);
    return true;
  }

  /** Whether the level in these flags is above ONE. Commands such as MSET are then atomic. */
  waitsForReplicas(flags: number, storeId: number): boolean {
    const level = consistencyOf(flags);
    return level === CONSISTENCY.store ? this.waitingStores[storeId] === 1 : level !== CONSISTENCY.one;
  }

  /** Whether a plain write may have taken effect at an earlier attempt, so that no error may say otherwise. */
  mayHaveWritten(entry: number): boolean {
    return this.router.operations.tickets.isRepeated(entry) && !this.isRead(entry);
  }

  /** Whether the operation is a read without a ticket, for which the later writes of its connection wait. */
  holdsWrites(entry: number): boolean {
    const { flows, partitions, firstCalls } = this.router.operations;
    const isRecorded = firstCalls[entry] === NO_CALL && flows[entry]?.schedule.reads.has(partitions[entry]) === true;
    return isRecorded && this.isRead(entry) && this.ticketOf(entry) === undefined;
  }

  /** Whether the node of a sent operation was busy with the same command. */
  isSuspect(entry: number): boolean {
    const { commandIds, frames } = this.router.operations;
    return commandIds[entry] === this.events.busyCommandOf((frames[entry] as InFlightFrame).link.nodeId);
  }

  /** Returns the record with which a sent operation whose outcome is unknown may be held, if any. */
  recordToRepeat(entry: number, cause: Silence['cause'], mayWait: boolean, nowMs: number): Uint8Array | undefined {
    const { operations, records, routes } = this.router;
    const frame = operations.frames[entry] as InFlightFrame;
    const operation = this.describe(entry, nowMs);
    const silence: Silence = {
      cause,
      mayWait,
      isSuspect: this.isSuspect(entry),
      isInLastFrame: frame.sequence > frame.link.answered,
      isAlone: operations.sinks[entry]?.awaitsOneReply === true,
      holdsWrites: this.holdsWrites(entry),
    };
    // A sub-request is repeated partition by partition.
    const isSubRequest = operations.tickets.of(entry).length > 1;
    const parts = isSubRequest
      ? operation.partitions.map((each) => ({ ...operation, partitions: [each] }))
      : [operation];
    const decisions = parts.map((part) => this.policy.onSilence(part, silence));
    if (decisions.includes('fail')) return undefined;
    if (silence.holdsWrites) {
      for (const each of operation.partitions)
        operations.flows[entry]?.schedule.reads.onRepeated(each, routes.generation[each]);
    }
    const record = records.copyOf(entry);
    for (const [index, decision] of decisions.entries()) {
      if (decision === 'repeat' || decision === 'ask') this.policy.onDoubt(parts[index], 'repeated');
      this.mark(entry, record, decision, index);
    }
    return record;
  }

  /** Whether the reply to this sent read would overtake a read of its connection that waits to run again, and so fail it. */
  overtakesRead(entry: number): boolean {
    const { operations, records, routes } = this.router;
    if (!this.holdsWrites(entry) || operations.readPlaces[entry] === READ_PLACES.replica) return false;
    const { reads } = (operations.flows[entry] as ClientFlow).schedule;
    let overtakes = false;
    records.forEachPartition(entry, (each) => (overtakes ||= reads.awaitsRepeat(each, routes.generation[each])));
    return overtakes;
  }

  /** Returns the record with which a held operation may be sent, if any. */
  recordToResend(entry: number, nowMs: number): Uint8Array | undefined {
    const { operations, records, failover } = this.router;
    const operation = this.describe(entry, nowMs);
    const decision = this.policy.onRelease(operation, {
      isRepeated: this.ticketOf(entry)?.isRepeated === true,
      isUnordered: operations.readPlaces[entry] === READ_PLACES.returned,
      pausesAreOn: failover.isOn,
    });
    if (decision === 'fail') return undefined;
    if (decision !== 'ask' && !this.events.isRead(operations.commandIds[entry]) && this.policy.isPassed(operation))
      this.events.onWriteResent(records.headerOf(entry).storeId, operation.partitions);
    return this.mark(entry, operations.records[entry] as Uint8Array, decision);
  }

  /** Records that a sent operation may have overtaken earlier ones that wait for a retry. */
  notePassed(entry: number): void {
    const { operations, records } = this.router;
    records.forEachPartition(entry, (each) => this.policy.onPassed(each, operations.ordinals[entry]));
  }

  noteAbandoned(entry: number, nowMs: number): void {
    const operation = this.describe(entry, nowMs);
    const isRepeated = operation.ticket === 'valid' && this.router.operations.sinks[entry]?.isAttempt === true;
    this.policy.onDoubt(operation, isRepeated ? 'repeated' : 'abandoned');
  }

  /** Records the reply to an operation, or to one call of a run. */
  noteAnswered(entry: number, partition: number, ordinal: number): void {
    const { policy } = this;
    const { operations, records } = this.router;
    const flow = operations.flows[entry];
    const connection = flow?.order;
    if (flow !== undefined && flow.inFlight > 1) policy.trackByPartition(flow.order);
    policy.onAnswered(connection, partition, ordinal);
    if (operations.multi[entry] === 0) return;
    const header = records.headerOf(entry);
    for (let i = 0; i < header.routeCount; i++) policy.onAnswered(connection, header.routePartition(i), ordinal);
  }

  private describe(entry: number, nowMs: number): Operation {
    const { operations, records } = this.router;
    const partitions: number[] = [];
    records.forEachPartition(entry, (each) => partitions.push(each));
    const isExpired = this.ticketOf(entry)?.isExpired(nowMs);
    const ticket = isExpired === true ? 'expired' : 'valid';
    return {
      connection: operations.flows[entry]?.order,
      ordinal: operations.ordinals[entry],
      partitions,
      isRead: this.isRead(entry),
      ticket: isExpired === undefined ? 'none' : ticket,
    };
  }

  private mark(entry: number, record: Uint8Array, decision: Decision, index = 0): Uint8Array {
    if (decision === 'send-unordered') this.router.operations.readPlaces[entry] = READ_PLACES.returned;
    else if (decision !== 'send') this.ticketOf(entry, index)?.repeat(record, decision === 'repeat');
    return record;
  }

  private ticketOf(entry: number, index = 0): HeldTicket | undefined {
    const { tickets, sinks } = this.router.operations;
    return tickets.of(entry).at(index) ?? sinks[entry]?.ticket;
  }

  private ownerOf(flow: ClientFlow | undefined): number {
    return flow === undefined ? ++this.lastOwner : (flow.laneOwner ||= ++this.lastOwner);
  }

  isRead(entry: number): boolean {
    const { sinks, commandIds } = this.router.operations;
    return this.events.isRead(commandIds[entry]) || sinks[entry]?.isRead === true;
  }
}

function noteWrite({ client, schedule }: ClientFlow): void {
  if (client.awaitedReplies > 1) schedule.reads.onPipelinedWrite();
}

/** A transaction request carries its own ticket. A tracked read gets none, because a kept reply would register no key at the new primary. */
function mayHaveTicket({ commandId, length, flags, tracker }: OperationFields): boolean {
  const isTrackedRead = (flags & OPERATION_FLAGS.tracked) !== 0 && tracker?.registersReads === true;
  return commandId !== hcTx.id && length < BOUNDS.largeBytes && !isTrackedRead;
}

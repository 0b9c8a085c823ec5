/**
 * Gives operations their tickets, and gathers the facts from which retry-policy.ts decides whether one is sent again.
 * See "Retries and fencing" in docs/internals/architecture.md.
 */
import { hcTx } from '#libs/commands';
import { isUsed, type RoutingTable } from '#libs/control/cluster';
import { BOUNDS, ByteWriter } from '#libs/foundation/kernel';
import {
  appendOperation,
  fieldsOfRecord,
  noFields,
  OPERATION_FLAGS,
  type OperationFields,
  type Ticket,
} from '#libs/protocol/wire';
import { READ_PLACES } from '../in-flight/in-flight-operations.js';
import type { InFlightRecords } from '../in-flight/in-flight-records.js';
import type { OperationRoutes } from '../in-flight/large-operations.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { HeldTicket, ReplySink } from '../sessions/reply-sink.js';
import type { FailoverWait } from './failover-wait.js';
import { decideRetry, type RetryDecision, type RetryFacts } from './retry-policy.js';
import type { RouterEvents } from './router-events.js';

const SPLIT_READS = 4_096;

export interface RepeatingRouter extends Pick<OperationRoutes, 'operations' | 'fields' | 'routes'> {
  readonly records: InFlightRecords;
  readonly failover: FailoverWait;
  hasCapacity(operations: number): boolean;
}

export class OperationRepeats {
  /** Whether the plain commands of any store get tickets. */
  isActive = false;
  /** By store id, 1 for those stores. Without a second replica there is no failover to pass through. */
  private readonly ticketedStores = new Uint8Array(0x1_0000);
  private lastOwner = 0;

  constructor(
    private readonly router: RepeatingRouter,
    private readonly events: RouterEvents,
  ) {}

  onTable({ table: { featureLevel, partitions, stores } }: RoutingTable): void {
    this.isActive = isUsed('operationTickets', featureLevel) && partitions.some(({ owners }) => owners.length > 1);
    for (const { id, replicas } of stores) this.ticketedStores[id] = replicas > 1 ? 1 : 0;
  }

  covers(storeId: number): boolean {
    return this.isActive && this.ticketedStores[storeId] === 1 && this.router.failover.isOn;
  }

  /** Takes a ticket for a transaction request, which carries it itself. Without a flow, it has a lane to itself. */
  takeTicket(flow: ClientFlow | undefined, partition: number, nowMs: number): HeldTicket | undefined {
    const { failover, operations } = this.router;
    return failover.isOn
      ? operations.tickets.lanes.take(this.ownerOf(flow), partition, operations.nextOrdinal(), nowMs)
      : undefined;
  }

  /** Adds a ticket to the new operation in the router's fields, unless it has its own way to be repeated. */
  issue(slot: number, sink: ReplySink, earlier: HeldTicket | undefined): void {
    const { fields, operations } = this.router;
    const { flow } = fields;
    if (earlier !== undefined) operations.tickets.attach(slot, earlier);
    const ticket = earlier ?? (this.needsTicket(fields, sink) ? this.ticketFor(slot, flow) : undefined);
    if (ticket !== undefined) addTicket(fields, ticket);
    if (
      this.isActive &&
      flow !== undefined &&
      flow.readsToSplit < SPLIT_READS &&
      !this.isRead(slot) &&
      flow.client.awaitedReplies > 1
    )
      flow.readsToSplit = SPLIT_READS;
  }

  /** Call this for a new operation of several partitions. */
  noteUnticketed(slot: number): void {
    const { routes, fields } = this.router;
    if (fields.flow === undefined || !this.covers(fields.storeId) || !this.isRead(slot)) return;
    fields.flow.answeredOrdinals ??= new Float64Array(routes.partitionCount).fill(fields.flow.answeredOrdinal);
  }

  /**
   * Whether the read in the router's fields gets an operation and a ticket for each partition. Call this once per read.
   *
   * Otherwise it cannot be repeated behind a later write, so it is split if its connection has lately pipelined writes.
   * Splitting all would make every MGET as costly as its keys' GETs. Holding the write back instead would stall the
   * connection beyond its commands' deadlines.
   */
  splitsRead(sink: ReplySink, partitionCount: number): boolean {
    const { fields } = this.router;
    if (fields.flow === undefined || fields.flow.readsToSplit === 0 || partitionCount === 1) return false;
    fields.flow.readsToSplit--;
    return this.needsTicket(fields, sink) && this.router.hasCapacity(partitionCount);
  }

  ticketOf(slot: number): HeldTicket | undefined {
    const { tickets, sinks } = this.router.operations;
    return tickets.of(slot) ?? sinks[slot]?.ticket;
  }

  /** Whether a plain write may have taken effect at an earlier attempt, so that no error may say otherwise. */
  mayHaveWritten(slot: number): boolean {
    return this.router.operations.tickets.isRepeated(slot) && !this.isRead(slot);
  }

  /** Decides about a sent operation whose outcome is unknown. */
  decideUnanswered(slot: number, nodeId: string, mayWait: boolean): RetryDecision {
    const { operations, records, routes } = this.router;
    const ordinal = operations.ordinals[slot];
    const isChecked = this.ticketOf(slot) !== undefined || this.mayTakeLateTicket(slot);
    let isOvertaken = false;
    records.forEachPartition(slot, (each) => {
      const isPassed = routes.endedUpTo[each] > ordinal || routes.isOvertaken(each, ordinal);
      isOvertaken ||= isPassed && this.mayBeOvertaken(slot, each, isChecked);
    });
    const isUnsafe = operations.commandIds[slot] === this.events.busyCommandOf(nodeId);
    return decideRetry({
      kind: this.kindOf(slot),
      mayHaveRun: true,
      needsFailover: true,
      mayWait,
      isOvertaken,
      isUnsafe,
    });
  }

  /** Returns the record with which a held operation may be sent, if any. Out of order, a repeat may still ask for its kept reply. */
  recordToResend(slot: number, partition: number, nowMs: number): Uint8Array | undefined {
    const { operations, records, routes, failover } = this.router;
    const isPassed =
      routes.isOvertaken(partition, operations.ordinals[slot]) && operations.readPlaces[slot] !== READ_PLACES.returned;
    const precedesRepeat =
      isPassed && this.mayBeOvertaken(slot, partition, false) && !this.mayBeOvertaken(slot, partition, true);
    const record = precedesRepeat ? this.asRepeat(slot) : (operations.records[slot] as Uint8Array);
    const ticket = this.ticketOf(slot);
    const [kind, mayHaveRun] = [this.kindOf(slot), ticket?.isRepeated === true];
    const isOvertaken = isPassed && this.mayBeOvertaken(slot, partition, mayHaveRun);
    const isUnsafe = (mayHaveRun && ticket?.isExpired(nowMs) === true) || (isPassed && !failover.isOn);
    const decision = decideRetry({ kind, mayHaveRun, needsFailover: false, mayWait: false, isOvertaken, isUnsafe });
    if (decision === 'ask') ticket?.repeat(record, false);
    if (decision === 'retry' && isPassed && !this.events.isRead(operations.commandIds[slot]))
      this.events.onWriteResent(records.headerOf(slot).storeId, [partition]);
    return decision === 'fail' ? undefined : record;
  }

  /**
   * Records that a sent operation may have been executed. An unanswered frame sets no fence at an older node, so earlier
   * operations that wait for a retry may have been overtaken.
   */
  noteExecuted(slot: number): void {
    const { operations, records, routes } = this.router;
    records.forEachPartition(slot, (each) => routes.executed(each, operations.ordinals[slot]));
  }

  /** Records a sent operation whose outcome stays unknown. A read that has failed has overtaken nothing. */
  noteDoubt(slot: number, fate: 'abandoned' | 'repeated'): void {
    const { operations, records, failover } = this.router;
    const flow = operations.flows[slot];
    this.noteExecuted(slot);
    if (flow === undefined || (fate === 'abandoned' && this.isRead(slot))) return;
    records.forEachPartition(slot, (each) => failover.noteDoubt(flow, each, operations.ordinals[slot], fate));
  }

  /** Records that earlier operations of the same partition and connection can no longer run in order. */
  noteAnswered(slot: number, partition: number, ordinal: number): void {
    const { operations, records } = this.router;
    const flow = operations.flows[slot];
    if (flow !== undefined && ordinal > flow.answeredOrdinal) flow.answeredOrdinal = ordinal;
    this.noteEnded(flow, partition, ordinal);
    if (operations.multi[slot] === 0) return;
    const header = records.headerOf(slot);
    for (let i = 0; i < header.routeCount; i++) this.noteEnded(flow, header.routePartition(i), ordinal);
  }

  private noteEnded(flow: ClientFlow | undefined, partition: number, ordinal: number): void {
    const { endedUpTo } = this.router.routes;
    const answered = flow?.answeredOrdinals;
    if (ordinal > endedUpTo[partition]) endedUpTo[partition] = ordinal;
    if (answered !== undefined && ordinal > answered[partition]) answered[partition] = ordinal;
  }

  /** A tracked read gets none, because a kept reply would not register its key at the new primary. */
  private needsTicket({ storeId, commandId, length, flags, tracker }: OperationFields, sink: ReplySink): boolean {
    if (!this.covers(storeId) || commandId === hcTx.id || length >= BOUNDS.largeBytes) return false;
    return sink.failsFast !== true && ((flags & OPERATION_FLAGS.tracked) === 0 || tracker?.registersReads !== true);
  }

  private ticketFor(slot: number, flow: ClientFlow | undefined): Ticket | undefined {
    return flow && this.router.operations.tickets.issue(slot, this.ownerOf(flow));
  }

  private ownerOf(flow: ClientFlow | undefined): number {
    return flow === undefined ? ++this.lastOwner : (flow.laneOwner ||= ++this.lastOwner);
  }

  /**
   * Makes the primary check a held operation against the later repeats of its lane. Even a rejected operation may have run
   * before them, if it changed nothing.
   */
  private asRepeat(slot: number): Uint8Array {
    const { tickets, records } = this.router.operations;
    const isLate = tickets.of(slot) === undefined && this.mayTakeLateTicket(slot);
    const record = (isLate ? this.withLateTicket(slot) : undefined) ?? (records[slot] as Uint8Array);
    this.ticketOf(slot)?.repeat(record, true);
    return record;
  }

  /** Whether the operation is a read, such as a part of MGET, that can join its connection's lane when it is sent again. */
  private mayTakeLateTicket(slot: number): boolean {
    const { operations, records } = this.router;
    const isPlainRead = operations.flows[slot] !== undefined && this.events.isRead(operations.commandIds[slot]);
    return isPlainRead && this.covers(records.headerOf(slot).storeId);
  }

  private withLateTicket(slot: number): Uint8Array | undefined {
    const { operations, records } = this.router;
    const ticket = this.ticketFor(slot, operations.flows[slot]);
    // The later operations have left their lane.
    if (ticket?.opensLane !== false) return void operations.tickets.release(slot);
    const [fields, writer] = [noFields(), new ByteWriter()];
    fieldsOfRecord(records.headerOf(slot), fields);
    fields.flow = operations.flows[slot];
    addTicket(fields, ticket);
    appendOperation(writer, fields, 0, operations.partitions[slot], 0, 0, 0);
    return writer.toBytes();
  }

  private isRead(slot: number): boolean {
    const { sinks, commandIds } = this.router.operations;
    return sinks[slot]?.isRead === true || this.events.isRead(commandIds[slot]);
  }

  private kindOf(slot: number): RetryFacts['kind'] {
    if (this.ticketOf(slot) !== undefined) return 'ticketed';
    return this.isRead(slot) ? 'read' : 'write';
  }

  private mayBeOvertaken(slot: number, partition: number, hasTicket: boolean): boolean {
    const { operations, routes, failover } = this.router;
    const { flows, ordinals } = operations;
    return failover.mayBeOvertaken(flows[slot], partition, ordinals[slot], hasTicket, routes.endedUpTo[partition]);
  }
}

function addTicket(fields: OperationFields, ticket: Ticket): void {
  fields.ticket = ticket;
  fields.flags |= OPERATION_FLAGS.ticketed;
}

/**
 * Collects the operations that storage nodes have deferred, and sends them again as their clients read the earlier
 * replies. A deferred operation holds no entry and has no deadline, so a client that does not read delays only itself.
 * See docs/internals/flow-control.md.
 */
import { hcTx } from '#libs/commands';
import { BOUNDS, errorText, latin1Bytes } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import { fieldsOfRecord, OPERATION_FLAGS, OperationsReader, redirectToPrimary } from '#libs/protocol/wire';
import type { OperationRoutes } from '../in-flight/large-operations.js';
import type { ClientFlow, Deferred, DeferredOperation, DeferredTask } from '../sessions/client-flow.js';
import { type HeldTicket, NO_TICKETS, type ReplySink } from '../sessions/reply-sink.js';
import type { RouterEvents } from './router-events.js';

/** The longest reply that fits in a frame together with the frame's other replies. */
const MAX_REPLY_BYTES = BOUNDS.maxAssemblyBytes - BOUNDS.maxFrameBytes;
/** Completes a read whose client has disconnected. Only a span or a gather sees it. */
const DROPPED = latin1Bytes(`-${errorText('BUSY')}\r\n`);
const UNKNOWN = latin1Bytes(`-${errorText('TIMEOUT')}\r\n`);

export interface DeferralRoutes extends OperationRoutes {
  readonly isSaturated: boolean;
  answeredOrdinal: number;
  mustWait(partition: number): boolean;
  sendMulti(
    sink: ReplySink,
    position: number,
    partitions: ArrayLike<number>,
    startedMs: number,
    count: number,
    tickets: readonly HeldTicket[],
  ): void;
}

export class DeferredOperations {
  private lastFlowId = 0;
  private readonly flows = new Set<ClientFlow>();
  /** The flow that may receive a huge reply, and the sink of that reply. */
  private grant: { readonly flow: ClientFlow; readonly sink: ReplySink } | undefined;
  private readonly reader = new OperationsReader();

  constructor(
    private readonly router: DeferralRoutes,
    private readonly clock: Clock,
    private readonly events: RouterEvents,
  ) {}

  /** The number of clients with deferred operations. */
  get count(): number {
    return this.flows.size;
  }

  hasCommand(matches: (commandId: number) => boolean): boolean {
    const isMatch = (deferred: Deferred): boolean => {
      if ('run' in deferred) return matches(hcTx.id);
      this.reader.openRecord(deferred.record, 0);
      return matches(this.reader.commandId);
    };
    return [...this.flows].some((flow) => flow.hasDeferred(isMatch));
  }

  /** Makes the operation in the router's fields part of a client's flow. Call this after setting its flags. */
  join(flow: ClientFlow | undefined): void {
    const { fields, options } = this.router;
    fields.flow = flow;
    if (flow === undefined) return;
    if (flow.id === 0) flow.id = this.nextFlowId();
    flow.maxReplyBytes = Math.min(options.maxClientOutputBytes, MAX_REPLY_BYTES);
    if (this.events.isOutputFull()) fields.flags |= OPERATION_FLAGS.outputFull;
  }

  /** Moves an operation that was not executed from its entry to its flow. */
  add(entry: number, flow: ClientFlow, record: Uint8Array, needsGrant = false): void {
    const { operations } = this.router;
    const sink = operations.sinks[entry] as ReplySink;
    redirectToPrimary(record);
    flow.defer({
      record,
      sink,
      position: operations.positions[entry],
      ordinal: operations.ordinals[entry],
      needsGrant,
      tickets: operations.tickets.detach(entry),
    });
    this.flows.add(flow);
  }

  /** Runs a transaction again in its place in the flow. The node that has answered it must have fenced the flow. */
  addTask(flow: ClientFlow, task: DeferredTask): void {
    flow.defer(task);
    this.flows.add(flow);
  }

  /** Takes an operation that needs other partitions from its entry, and runs it as a transaction in its place in the flow. */
  addSpanning(entry: number, record: Uint8Array): void {
    const { sinks, positions, ordinals, flows, tickets } = this.router.operations;
    const [sink, position, flow] = [sinks[entry] as ReplySink, positions[entry], flows[entry]];
    for (const ticket of tickets.detach(entry)) ticket.release();
    const run = (done?: () => void): void =>
      this.events.runSpanning(record, (reply, written) => {
        for (const partition of written) flow?.client.noteWrite(partition);
        sink.onReply(position, reply, 0, reply.length);
        done?.();
      });
    if (flow === undefined) run();
    else this.addTask(flow, { ordinal: ordinals[entry], run });
  }

  /** Starts the next round of every flow whose last round has ended. */
  step(): void {
    if (this.flows.size === 0) return;
    const { router } = this;
    const nowMs = this.clock.monotonicMs();
    this.releaseGrant(nowMs);
    for (const flow of this.flows) {
      // A round can end at once, if all its operations are dropped or fail.
      while (flow.inFlight === 0 && !router.isSaturated && this.sendRound(flow, nowMs));
      if (flow.inFlight > 0 || !flow.isEmpty) continue;
      flow.finish();
      if (this.grant?.flow === flow) this.grant = undefined;
      this.flows.delete(flow);
    }
  }

  /** Takes the grant back once its reply has arrived. The flow then queues behind the others. */
  private releaseGrant(nowMs: number): void {
    const flow = this.grant?.flow;
    if (flow === undefined || flow.inFlight > 0 || this.continuesGrant(flow, flow.peek(nowMs))) return;
    this.grant = undefined;
    flow.isGranted = false;
    this.flows.delete(flow);
    this.flows.add(flow);
  }

  /** A grant covers all parts of a command, because the gateway holds the parts until the last one has arrived. */
  private continuesGrant(flow: ClientFlow, next: Deferred | undefined): boolean {
    return next !== undefined && 'sink' in next && next.sink === this.grant?.sink && !Object.is(next.sink, flow.client);
  }

  /** Returns false if there was nothing to send yet. */
  private sendRound(flow: ClientFlow, nowMs: number): boolean {
    const next = flow.peek(nowMs);
    if (next === undefined) return false;
    if ('run' in next) return this.runTask(flow, next, nowMs);
    const needsGrant = next.needsGrant && !flow.client.isClosed;
    const { capacity, count } = this.router.operations;
    const maxCount = Math.min(this.capacityOf(flow, next, needsGrant), capacity - count);
    let entries = entriesOf(next);
    const round = flow.takeRound(nowMs, maxCount, (previous, each) => {
      entries += entriesOf(each);
      return count + entries <= capacity && this.mayFollow(flow, previous, each);
    });
    if (round.length === 0) return false;
    if (needsGrant) {
      this.grant = { flow, sink: next.sink };
      flow.isGranted = true;
    }
    flow.id = this.nextFlowId();
    for (const operation of round) this.send(flow, operation as DeferredOperation, nowMs);
    return true;
  }

  /** The task counts as in flight, so that the next round waits for it. */
  private runTask(flow: ClientFlow, task: DeferredTask, nowMs: number): boolean {
    if (flow.takeRound(nowMs, 1, () => false).length === 0) return false;
    flow.id = this.nextFlowId();
    flow.inFlight++;
    task.run(() => {
      flow.inFlight--;
      this.events.onDirty();
    });
    return true;
  }

  /** Whether two consecutive operations may be in one round. */
  private mayFollow(flow: ClientFlow, previous: Deferred, next: Deferred): boolean {
    if ('run' in previous || 'run' in next) return false;
    // Behind pipelined scripts, no operation may be in flight on a second link.
    return (
      flow.schedule.scripts === undefined ||
      this.isOneRoute([previous, next].flatMap(({ record }) => this.partitionsOf(record)))
    );
  }

  private partitionsOf(record: Uint8Array): readonly number[] {
    this.reader.openRecord(record, 0);
    return this.reader.partitions();
  }

  /** The number of operations that the flow may send now. */
  private capacityOf(flow: ClientFlow, next: DeferredOperation, needsGrant: boolean): number {
    if (flow.isGranted) return this.continuesGrant(flow, next) ? 1 : 0;
    const { replyCapacity, unsentBytes } = flow.client;
    if (!needsGrant || replyCapacity === 0) return replyCapacity;
    return this.grant === undefined && this.events.admitsHugeReply(unsentBytes) ? 1 : 0;
  }

  /** The writes of a client that has disconnected are still executed, as they would have been without the deferral. */
  private send(
    flow: ClientFlow,
    { record, sink, position, tickets = NO_TICKETS }: DeferredOperation,
    nowMs: number,
  ): void {
    const { router, reader, events } = this;
    reader.openRecord(record, 0);
    const { commandId, storeId } = reader;
    const isRead = events.isRead(commandId);
    const held = tickets.at(0) ?? sink.ticket;
    const isRepeated = !isRead && held?.isRepeated === true;
    if ((isRead && flow.client.isClosed) || (isRepeated && held.isExpired(nowMs)) || router.operations.isFull) {
      const error = isRepeated ? UNKNOWN : DROPPED;
      for (const ticket of tickets) ticket.release();
      router.answeredOrdinal = router.operations.nextOrdinal();
      return sink.onReply(position, error, 0, error.length);
    }
    const partitions = reader.partitions();
    if (!isRead) events.onWriteResent(storeId, partitions);
    fieldsOfRecord(reader, router.fields);
    this.join(flow);
    if (this.isOneRoute(partitions))
      return router.sendMulti(sink, position, partitions, nowMs, partitions.length, tickets);
    const ordinal = router.operations.nextOrdinal();
    events.onMultiRejected({ record, commandId, sink, position, startedMs: nowMs, ordinal, flow, tickets });
  }

  /** Whether the partitions can still share one operation. */
  private isOneRoute(partitions: readonly number[]): boolean {
    const { router } = this;
    const link = router.linkFor(partitions[0]);
    const isShared = (partition: number): boolean => !router.mustWait(partition) && router.linkFor(partition) === link;
    return partitions.length === 1 || partitions.every(isShared);
  }

  private nextFlowId(): number {
    this.lastFlowId = (this.lastFlowId + 1) >>> 0 || 1;
    return this.lastFlowId;
  }
}

/** A sub-request takes an entry for each of its tickets. */
function entriesOf(deferred: Deferred): number {
  return 'run' in deferred ? 1 : Math.max(1, deferred.tickets?.length ?? 0);
}

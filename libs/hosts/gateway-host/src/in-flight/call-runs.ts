/**
 * Joins a client's consecutive commands into runs, for the storage node in this process. See the wire lib's
 * scanned-calls.ts. Whatever does not apply to a whole run first {@link CallRuns.dissolve dissolves} it into single operations.
 */
import { BOUNDS } from '#libs/foundation/kernel';
import {
  appendOperation,
  MAX_RUN_ARGUMENTS,
  OPERATION_FLAGS,
  type OperationFields,
  RUN_COMMAND_ID,
  ScannedCalls,
  type ScannedCommand,
} from '#libs/protocol/wire';
import type { RoutingTable } from '#libs/control/cluster';
import type { GatewayOptions } from '../context/options.js';
import type { GatewayStatistics } from '../context/statistics.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { ReplySink, RunSink } from '../sessions/reply-sink.js';
import { type InFlightOperations, NO_CALL, OPERATION_STATES } from './in-flight-operations.js';
import type { InFlightFrame, NodeLink } from './node-link.js';
import type { PartitionRoutes } from './partition-routes.js';

/**
 * A frame is sent early if its replies are expected to be this long. The node then answers before the next client is read,
 * and the replies reach their sockets while they are in the processor's cache.
 */
const EXPECTED_REPLY_BYTES = 4 * BOUNDS.flushFrameBytes;

type RunCommand = ScannedCommand & { readonly buffer: Uint8Array };

export interface RunRoutes {
  readonly operations: InFlightOperations;
  readonly fields: OperationFields<ClientFlow>;
  readonly routing: RoutingTable | undefined;
  readonly routes: PartitionRoutes;
  readonly options: GatewayOptions;
  linkFor(partition: number): NodeLink | undefined;
  placed(entry: number, link: NodeLink, recordOffset: number): void;
  flushLink(link: NodeLink): void;
}

export class CallRuns {
  /** The latest run: its entry, frame, record and first call, and what its next call must match. */
  private entry = 0;
  private frame: InFlightFrame | undefined = undefined;
  private recordOffset = 0;
  private first = 0;
  private nodeIndex = 0;
  private nextPosition = 0;
  private ordinal = 0;
  private scope = 0;
  private database = 0;
  private authorId = 0;
  private endOffset = 0;

  constructor(
    private readonly router: RunRoutes,
    private readonly statistics: GatewayStatistics,
  ) {}

  /** Sends the operation in the router's fields as a call of a run. Returns false if it needs a record of its own. */
  send(sink: RunSink, position: number, partition: number, startedMs: number, command: RunCommand): boolean {
    const { router } = this;
    const { operations, fields, routes } = router;
    const link = router.linkFor(partition);
    if (link?.isLocal !== true || routes.isHeld(partition) || command.count > MAX_RUN_ARGUMENTS) return false;
    if ((fields.flags & OPERATION_FLAGS.tracked) !== 0 || fields.length >= BOUNDS.largeBytes) return false;
    const { writer, current } = link;
    const scope = (fields.storeId << 12) | fields.flags;
    const isContinued =
      current === this.frame &&
      writer.length === this.endOffset &&
      operations.lastOrdinal === this.ordinal &&
      position === this.nextPosition &&
      scope === this.scope &&
      fields.database === this.database &&
      fields.authorId === this.authorId &&
      operations.sinks[this.entry] === sink;
    if (isContinued) {
      this.extend(fields.commandId, partition, command);
      return true;
    }
    this.ordinal = operations.nextOrdinal();
    this.nextPosition = (position + 1) >>> 0;
    this.scope = scope;
    this.database = fields.database;
    this.authorId = fields.authorId as number;
    this.nodeIndex = (router.routing as RoutingTable).servingOf[partition];
    const entry = operations.allocate(
      sink,
      position,
      fields.commandId,
      partition,
      startedMs,
      this.ordinal,
      fields.flow,
    );
    const calls = this.begin(link, entry);
    this.append(fields.commandId, partition, command);
    calls.setOperationId(this.first, operations.ids[entry]);
    router.placed(entry, link, this.recordOffset);
    return true;
  }

  /** Whether the latest run can take the next command of its client. Nothing else may have been sent since its last call. */
  mayExtend(partition: number, { count, commandLength }: RunCommand): boolean {
    const { frame, router } = this;
    if (frame === undefined || frame.link.current !== frame || router.routes.isHeld(partition)) return false;
    const isSameNode = (router.routing as RoutingTable).servingOf[partition] === this.nodeIndex;
    return isSameNode && count <= MAX_RUN_ARGUMENTS && commandLength < BOUNDS.largeBytes;
  }

  /** Adds the client's next command to the latest run. */
  extend(commandId: number, partition: number, command: RunCommand): void {
    const { router } = this;
    const { link, calls } = this.frame as InFlightFrame;
    router.operations.count++;
    this.ordinal = router.operations.nextOrdinal();
    this.nextPosition = (this.nextPosition + 1) >>> 0;
    this.append(commandId, partition, command);
    const expectedBytes = (calls as ScannedCalls).count * link.meanReplyBytes;
    if (this.endOffset >= BOUNDS.flushFrameBytes || expectedBytes >= EXPECTED_REPLY_BYTES) router.flushLink(link);
  }

  private append(commandId: number, partition: number, command: RunCommand): void {
    const { routes, routing } = this.router;
    const { link, calls } = this.frame as InFlightFrame;
    const { writer } = link;
    const epoch = (routing as RoutingTable).epochOf[partition];
    const generation = routes.generation[partition];
    (calls as ScannedCalls).add(this.first, command, writer.length, commandId, partition, epoch, generation);
    writer.bytes(command.buffer, command.commandOffset, command.commandLength);
    writer.view.setUint32(this.recordOffset, writer.length - this.recordOffset, true);
    routes.outstanding[partition]++;
    this.statistics.localCalls++;
    this.endOffset = writer.length;
  }

  /** Writes a run's header. */
  private begin({ writer, current, spareCalls }: NodeLink, entry: number): ScannedCalls {
    const { operations, fields, options } = this.router;
    const { commandId, length } = fields;
    fields.commandId = RUN_COMMAND_ID;
    fields.length = 0;
    this.recordOffset = appendOperation(writer, fields, operations.ids[entry], 0, 0, 0, options.requestTimeoutMs);
    fields.commandId = commandId;
    fields.length = length;
    const calls = (current.calls ??= spareCalls.pop() ?? new ScannedCalls(this.onCut));
    this.first = operations.firstCalls[entry] = calls.count;
    this.entry = entry;
    this.frame = current;
    return calls;
  }

  /**
   * Gives each call of a sent operation its own entry, and returns the entries in order. The node may already have written one
   * reply record for all of them, so the caller must end or renew each.
   */
  dissolve(entry: number): readonly number[] {
    const { operations } = this.router;
    const first = operations.firstCalls[entry];
    const calls = operations.frames[entry]?.calls;
    const entries = [entry];
    if (first === NO_CALL || calls === undefined) return entries;
    for (let index = first + 1, end = calls.runEndOf(first); index < end; index++) {
      calls.cut(index - 1, index);
      entries.push(operations.entryOf(calls.operationIdOf(index)));
    }
    return entries;
  }

  /** An operation that has timed out keeps its id, so the node's replies are ignored. */
  private readonly onCut = (calls: ScannedCalls, id: number, index: number): number => {
    const { operations } = this.router;
    const entry = operations.entryOf(id);
    if (entry < 0) return id;
    const frame = operations.frames[entry] as InFlightFrame;
    const distance = index - operations.firstCalls[entry];
    // The call has been counted since it joined its run.
    operations.count--;
    const rest = operations.allocate(
      operations.sinks[entry] as ReplySink,
      (operations.positions[entry] + distance) >>> 0,
      calls.commandIdOf(index),
      calls.partitionOf(index),
      operations.startedMs[entry],
      operations.ordinals[entry] + distance,
      operations.flows[entry],
    );
    if (operations.countsFromMs[entry] !== operations.startedMs[entry])
      operations.postpone(rest, operations.countsFromMs[entry]);
    operations.state[rest] = OPERATION_STATES.sent;
    operations.frames[rest] = frame;
    operations.recordOffsets[rest] = operations.recordOffsets[entry];
    operations.firstCalls[rest] = index;
    frame.remaining++;
    return operations.ids[rest];
  };
}

/**
 * Sends operations of at least {@link BOUNDS.largeBytes}. Each is sent without copying and has a longer timeout. A
 * separate link keeps it from delaying other operations.
 */
import type { RoutingTable } from '#libs/control/cluster';
import { BOUNDS, type ErrorCode } from '#libs/foundation/kernel';
import {
  authorOfRecord,
  frameAround,
  type OperationFields,
  OPERATIONS_HEADER_BYTES,
  recordAround,
} from '#libs/protocol/wire';
import { type InFlightOperations, OPERATION_STATES } from './in-flight-operations.js';
import type { NodeLink } from './node-link.js';
import type { NodeLinks } from './node-links.js';
import type { GatewayOptions } from '../context/options.js';
import type { PartitionRoutes } from './partition-routes.js';
import type { TracedHops } from './traced-hops.js';
import type { ClientAuthors } from '../sessions/client-authors.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { ReplySink } from '../sessions/reply-sink.js';

/** The router's functions that are common to all operations. */
export interface OperationRoutes {
  readonly operations: InFlightOperations;
  readonly fields: OperationFields<ClientFlow>;
  readonly links: NodeLinks;
  readonly hops: TracedHops;
  readonly authors: ClientAuthors;
  readonly options: GatewayOptions;
  readonly routing: RoutingTable | undefined;
  readonly routes: PartitionRoutes;
  linkFor(partition: number): NodeLink | undefined;
  timeLeftMs(fromMs: number, nowMs: number): number;
  hold(entry: number, record: Uint8Array): void;
  fail(entry: number, code: ErrorCode): void;
  failSent(entry: number, code: ErrorCode): void;
}

export interface LargeCommand {
  readonly commandId: number;
  readonly partition: number;
  readonly record: Uint8Array;
}

export class LargeOperations {
  constructor(private readonly router: OperationRoutes) {}

  /** Captures the command in the router's `fields`, which may be reused before the command is sent. */
  take(partition: number): LargeCommand {
    const { fields } = this.router;
    return { commandId: fields.commandId, partition, record: recordAround(fields, partition) };
  }

  /**
   * Like `OperationRouter.send`, but unordered relative to other operations. Its client must therefore have nothing
   * else in flight.
   */
  send({ commandId, partition, record }: LargeCommand, sink: ReplySink, position: number, startedMs: number): void {
    const { router } = this;
    const { operations } = router;
    const entry = operations.allocate(sink, position, commandId, partition, startedMs, operations.nextOrdinal());
    const isHeld = router.routes.isHeld(partition);
    const link = isHeld ? undefined : router.linkFor(partition);
    // Waiting for the earlier commands of its link must not use up the time that its own replication needs.
    const earlierBytes = link === undefined ? 0 : router.links.largeOf(link).inFlightBytes;
    operations.postpone(entry, startedMs + this.transferMs(earlierBytes + record.length));
    if (isHeld) return router.hold(entry, record);
    this.place(entry, record, startedMs);
  }

  /** Sends a record in a frame of its own. */
  place(entry: number, record: Uint8Array, nowMs: number): void {
    const { router } = this;
    const { operations, routes, links } = router;
    const partition = operations.partitions[entry];
    const link = router.linkFor(partition);
    if (link === undefined) return router.fail(entry, 'CLUSTER_DOWN');
    const { epochOf } = router.routing as RoutingTable;
    const deadlineMs = router.timeLeftMs(operations.countsFromMs[entry], nowMs);
    const id = operations.ids[entry];
    const frame = frameAround(record, id, epochOf[partition], routes.generation[partition], deadlineMs);
    routes.outstanding[partition]++;
    router.hops.onSent(entry, links.largeOf(link), record, 0);
    links.largeOf(link).introductions.add(authorOfRecord(frame, OPERATIONS_HEADER_BYTES), router.authors);
    const refused = links.largeOf(link).sendAlone(frame, (sent) => {
      operations.state[entry] = OPERATION_STATES.sent;
      operations.frames[entry] = sent;
      operations.recordOffsets[entry] = OPERATIONS_HEADER_BYTES;
    });
    if (refused !== undefined) router.failSent(entry, 'BUSY');
  }

  /**
   * Extends the deadline of an overdue operation if its link has made progress: parts have arrived, or the node has
   * reported that other values go first. The extension is limited to the transfer time of the longest value. On a link
   * for large operations, the limit covers all values that may wait together.
   */
  extendDeadline(entry: number, nowMs: number): boolean {
    const { operations, options } = this.router;
    const link = operations.frames[entry]?.link;
    if (link === undefined || link.partAtMs <= operations.countsFromMs[entry]) return false;
    const values = link.isForLarge ? BOUNDS.maxWaitingValues : 1;
    if (operations.startedMs[entry] + values * this.transferMs(options.maxValueBytes) <= nowMs) return false;
    operations.postpone(entry, link.partAtMs);
    return true;
  }

  /** Returns the time to transfer `bytes` at the slowest tolerated rate. */
  private transferMs(bytes: number): number {
    return (bytes * 1_000) / this.router.options.transferBytesPerSecond;
  }
}

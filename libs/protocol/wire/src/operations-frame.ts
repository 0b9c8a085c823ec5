import {
  allocateMessage,
  BOUNDS,
  ByteWriter,
  copyBytes,
  DecodeError,
  hasHeadroom,
  NO_BYTES,
  viewFor,
} from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, FRAME_TYPES, writeFrameHeader } from './frame.js';
import { requestContextBytes } from './request-context.js';
import { type Ticket, TICKET_BYTES, writeTicket } from './ticket.js';

/**
 * An OPERATIONS frame carries a batch of operations from a gateway to a storage node. Each operation is a small header
 * followed by the client's unmodified RESP bytes.
 *
 * | payload field | type |
 * |---|---|
 * | link incarnation | u32 |
 * | link sequence | u32 |
 * | table version that the operations need | u32 |
 * | record count | u32; the top bit says that introductions follow the records |
 * | records | see below |
 * | introductions of authors, then their length u32 | see introductions.ts |
 *
 * | offset | record field |
 * |---|---|
 * | 0 | record length u32, including this header |
 * | 4 | operation id u32, unique among the gateway's operations in flight |
 * | 8 | command id u16 (top four bits: the high four bits of the database) |
 * | 10 | flags u8, see {@link OPERATION_FLAGS} |
 * | 11 | the low four bits of the database (top four bits: the flags `tracked`, `ordered`, `ticketed` and `authored`) |
 * | 12 | store id u16 |
 * | 14 | partition u16 (of the first key) |
 * | 16 | epoch u32 of that partition |
 * | 20 | route generation u32 of that partition: the fence that preserves pipeline order across retries |
 * | 24 | remaining deadline in ms u32 |
 * | 28 | if flow: flow id u32 (not 0), maximum reply length u32 (top bit: grant for a huge reply) |
 * | | if authored: author id u48 |
 * | | if traced: the request context, see request-context.ts |
 * | | if multi: count u16, then per additional partition: partition u16, epoch u32, generation u32 |
 * | | if ticketed: a ticket for each partition, see ticket.ts |
 * | | if tracked: subscription u32, client u32, options u8 (1 register reads, 2 NOLOOP) |
 * | | the command as a RESP multibulk, to the end of the record; see key-ages.ts for a byte that may follow |
 */
export const OPERATION_FLAGS = {
  resp3: 1,
  traced: 2,
  multi: 4,
  /** A replica read. The replica serves it only if it knows that its lag is within the limit. */
  replica: 32,
  /** The operation belongs to a flow, so the node may defer it. */
  flow: 64,
  /** The gateway has no output capacity for long replies. */
  outputFull: 128,
  /** The operation has a {@link Tracker}. This flag is sent in the top bit of the database. */
  tracked: 256,
  /** If the operation must wait or needs other partitions, the node defers the later ones of its flow. It is sent in the database too. */
  ordered: 512,
  /** The shard keeps the reply under the operation's ticket. It is sent in the database too. */
  ticketed: 1024,
  /** The operation names the author of its changes. It is sent in the database too. */
  authored: 2048,
} as const;

/** Identifies the client of an operation, if that client has enabled CLIENT TRACKING. */
export interface Tracker {
  /** The subscription of the client's gateway; see tracking-frames.ts. */
  readonly subscription: number;
  /** The client's number within the subscription. It is not 0. */
  readonly client: number;
  /** Whether the client may cache what this operation reads. */
  readonly registersReads: boolean;
  /** Whether the client wants no invalidations for its own changes. */
  readonly isNoLoop: boolean;
}

/** The consistency level of an operation, stored in two bits of its flags. `store` means the store's default. */
export const CONSISTENCY = { store: 0, one: 1, quorum: 2, all: 3 } as const;
export type Consistency = (typeof CONSISTENCY)[keyof typeof CONSISTENCY];

const CONSISTENCY_SHIFT = 3;

/** Returns the flag bits of a level, to be ORed into flags that have no level yet. */
export function consistencyFlags(level: Consistency): number {
  return level << CONSISTENCY_SHIFT;
}

export function consistencyOf(flags: number): Consistency {
  return ((flags >> CONSISTENCY_SHIFT) & 3) as Consistency;
}

export const OPERATIONS_HEADER_BYTES = FRAME_HEADER_BYTES + 16;
export const OPERATION_HEADER_BYTES = 28;
const FLOW_BYTES = 8;
const TRACKER_BYTES = 9;
const TRACKED_BIT = 0x80;
const ORDERED_BIT = 0x40;
const TICKETED_BIT = 0x20;
const AUTHORED_BIT = 0x10;
const LOW_DATABASE_BITS = 0x0f;
const COMMAND_ID_BITS = 0x0fff;
const AUTHOR_BYTES = 6;
const HAS_INTRODUCTIONS = 0x80000000;
const HIGH = 0x1_0000_0000;
const REGISTERS_READS = 1;
const NO_LOOP = 2;
const GRANT_BIT = 0x80000000;
export const PARTITION_ROUTE_BYTES = 10;

const INCARNATION_AT = FRAME_HEADER_BYTES;
const SEQUENCE_AT = FRAME_HEADER_BYTES + 4;
const TABLE_VERSION_AT = FRAME_HEADER_BYTES + 8;
const COUNT_AT = FRAME_HEADER_BYTES + 12;
/** The offset of the flags in a record. */
const FLAGS_AT = 10;

/** Begins a frame in an empty writer; records follow, then {@link finishOperationsFrame}. */
export function beginOperationsFrame(writer: ByteWriter): void {
  writer.reset();
  writer.reserve(OPERATIONS_HEADER_BYTES);
  writer.length = OPERATIONS_HEADER_BYTES;
}

/** `introductions` are appended to the records. */
export function finishOperationsFrame(
  writer: ByteWriter,
  incarnation: number,
  sequence: number,
  tableVersion: number,
  count: number,
  introductions?: Uint8Array,
): void {
  if (introductions !== undefined) {
    writer.bytes(introductions);
    writer.u32(introductions.length);
  }
  writeFrameHeader(writer.buffer, FRAME_TYPES.OPERATIONS, writer.length);
  const { view } = writer;
  view.setUint32(INCARNATION_AT, incarnation, true);
  view.setUint32(SEQUENCE_AT, sequence, true);
  view.setUint32(TABLE_VERSION_AT, tableVersion, true);
  view.setUint32(COUNT_AT, introductions === undefined ? count : count + HAS_INTRODUCTIONS, true);
}

/** Walks the records of a received frame without allocating; every field is checked against the frame's end. */
export class OperationsReader {
  buffer: Uint8Array = NO_BYTES;
  incarnation = 0;
  sequence = 0;
  tableVersion = 0;
  /** Records not yet read. */
  remaining = 0;

  recordOffset = 0;
  recordLength = 0;
  operationId = 0;
  commandId = 0;
  flags = 0;
  database = 0;
  storeId = 0;
  partition = 0;
  epoch = 0;
  generation = 0;
  deadlineMs = 0;
  /** Both are 0 if the operation has no flow. */
  flowId = 0;
  maxReplyBytes = 0;
  /** Whether the flow holds its gateway's grant for a huge reply. */
  isGranted = false;
  /** 0 if the operation names no author. */
  authorId = 0;
  /** The offset of the request context, or -1 if the operation is not traced. */
  traceOffset = -1;
  /** The offset and the count of the additional partition routes. */
  routesOffset = 0;
  routeCount = 0;
  commandOffset = 0;
  commandLength = 0;

  view: DataView = new DataView(NO_BYTES.buffer);
  private next = 0;
  private recordsEnd = 0;

  /** Starts reading a frame whose envelope has been validated. */
  open(frame: Uint8Array): void {
    if (frame.length < OPERATIONS_HEADER_BYTES) throw new DecodeError('operations frame is truncated');
    this.buffer = frame;
    this.view = viewFor(frame);
    this.incarnation = this.view.getUint32(INCARNATION_AT, true);
    this.sequence = this.view.getUint32(SEQUENCE_AT, true);
    this.tableVersion = this.view.getUint32(TABLE_VERSION_AT, true);
    const count = this.view.getUint32(COUNT_AT, true);
    this.remaining = count & ~HAS_INTRODUCTIONS;
    this.next = OPERATIONS_HEADER_BYTES;
    this.recordsEnd = frame.length;
    if (count < HAS_INTRODUCTIONS) return;
    const recordsEnd = frame.length - 4 - this.view.getUint32(frame.length - 4, true);
    if (recordsEnd < OPERATIONS_HEADER_BYTES) throw new DecodeError('introductions exceed their frame');
    this.recordsEnd = recordsEnd;
  }

  /** The introductions of the open frame, if it has any. */
  get introductions(): Uint8Array | undefined {
    const { buffer, recordsEnd } = this;
    return recordsEnd === buffer.length ? undefined : buffer.subarray(recordsEnd, buffer.length - 4);
  }

  /** Reads the single record that begins at `offset`, of a frame or of bytes that were kept for a retry. */
  openRecord(buffer: Uint8Array, offset: number): void {
    if (this.buffer !== buffer) this.view = new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
    this.buffer = buffer;
    this.remaining = 1;
    this.next = offset;
    this.recordsEnd = buffer.length;
    this.advance();
  }

  /** Takes the record at which another reader stands. */
  copyFrom(other: OperationsReader): void {
    if (this.buffer !== other.buffer) {
      this.buffer = other.buffer;
      this.view = other.view;
    }
    this.tableVersion = other.tableVersion;
    this.recordOffset = other.recordOffset;
    this.recordLength = other.recordLength;
    this.operationId = other.operationId;
    this.commandId = other.commandId;
    this.flags = other.flags;
    this.database = other.database;
    this.storeId = other.storeId;
    this.partition = other.partition;
    this.epoch = other.epoch;
    this.generation = other.generation;
    this.deadlineMs = other.deadlineMs;
    this.flowId = other.flowId;
    this.maxReplyBytes = other.maxReplyBytes;
    this.isGranted = other.isGranted;
    this.authorId = other.authorId;
    this.traceOffset = other.traceOffset;
    this.routesOffset = other.routesOffset;
    this.routeCount = other.routeCount;
    this.commandOffset = other.commandOffset;
    this.commandLength = other.commandLength;
  }

  /** As {@link copyFrom}, but can also read the records that follow. */
  continueFrom(other: OperationsReader): void {
    this.copyFrom(other);
    this.remaining = other.remaining;
    this.next = other.next;
    this.recordsEnd = other.recordsEnd;
  }

  /** Moves to the next record; false after the last. */
  advance(): boolean {
    if (this.remaining === 0) {
      if (this.next !== this.recordsEnd) throw new DecodeError('bytes after the last operation');
      return false;
    }
    this.remaining--;
    const at = this.next;
    const { view, buffer } = this;
    if (at + OPERATION_HEADER_BYTES > this.recordsEnd) throw new DecodeError('operation is truncated');
    const length = view.getUint32(at, true);
    const end = at + length;
    if (length < OPERATION_HEADER_BYTES || end > this.recordsEnd) throw new DecodeError('operation length is wrong');
    this.recordOffset = at;
    this.recordLength = length;
    this.operationId = view.getUint32(at + 4, true);
    this.commandId = view.getUint16(at + 8, true) & COMMAND_ID_BITS;
    this.flags =
      buffer[at + FLAGS_AT] |
      ((buffer[at + 11] & TRACKED_BIT) << 1) |
      ((buffer[at + 11] & ORDERED_BIT) << 3) |
      ((buffer[at + 11] & TICKETED_BIT) << 5) |
      ((buffer[at + 11] & AUTHORED_BIT) << 7);
    this.database = (buffer[at + 11] & LOW_DATABASE_BITS) | (buffer[at + 9] & ~LOW_DATABASE_BITS);
    this.storeId = view.getUint16(at + 12, true);
    this.partition = view.getUint16(at + 14, true);
    this.epoch = view.getUint32(at + 16, true);
    this.generation = view.getUint32(at + 20, true);
    this.deadlineMs = view.getUint32(at + 24, true);
    const command = this.readExtensions(at + OPERATION_HEADER_BYTES, end);
    if (command > end) throw new DecodeError('operation header exceeds its record');
    this.commandOffset = command;
    this.commandLength = end - command;
    this.next = end;
    return true;
  }

  /** Returns all partitions of the operation, starting with that of its first key. */
  partitions(): number[] {
    return [this.partition, ...Array.from({ length: this.routeCount }, (_, i) => this.routePartition(i))];
  }

  /** Decodes the operation's tracker. Returns undefined if it has none. */
  tracker(): Tracker | undefined {
    if ((this.flags & OPERATION_FLAGS.tracked) === 0) return undefined;
    const at = this.commandOffset - TRACKER_BYTES;
    const options = this.buffer[at + 8];
    return {
      subscription: this.view.getUint32(at, true),
      client: this.view.getUint32(at + 4, true),
      registersReads: (options & REGISTERS_READS) !== 0,
      isNoLoop: (options & NO_LOOP) !== 0,
    };
  }

  /** The offset of the first ticket of a `ticketed` operation. */
  get ticketOffset(): number {
    return this.commandOffset - trackerBytes(this.flags) - (1 + this.routeCount) * TICKET_BYTES;
  }

  routePartition(index: number): number {
    return this.view.getUint16(this.routesOffset + index * PARTITION_ROUTE_BYTES, true);
  }

  routeEpoch(index: number): number {
    return this.view.getUint32(this.routesOffset + index * PARTITION_ROUTE_BYTES + 2, true);
  }

  routeGeneration(index: number): number {
    return this.view.getUint32(this.routesOffset + index * PARTITION_ROUTE_BYTES + 6, true);
  }

  private readExtensions(start: number, end: number): number {
    let at = start;
    this.traceOffset = -1;
    this.routeCount = 0;
    this.flowId = this.maxReplyBytes = this.authorId = 0;
    this.isGranted = false;
    if (this.flags & OPERATION_FLAGS.flow) {
      if (at + FLOW_BYTES > end) throw new DecodeError('operation header exceeds its record');
      this.flowId = this.view.getUint32(at, true);
      const limit = this.view.getUint32(at + 4, true);
      this.maxReplyBytes = limit & ~GRANT_BIT;
      this.isGranted = limit >= GRANT_BIT;
      at += FLOW_BYTES;
    }
    if (this.flags & OPERATION_FLAGS.authored) {
      if (at + AUTHOR_BYTES > end) throw new DecodeError('operation header exceeds its record');
      this.authorId = authorIdAt(this.view, at);
      at += AUTHOR_BYTES;
    }
    if (this.flags & OPERATION_FLAGS.traced) {
      this.traceOffset = at;
      at += requestContextBytes(this.buffer, at);
    }
    if (this.flags & OPERATION_FLAGS.multi) {
      if (at + 2 > end) throw new DecodeError('operation header exceeds its record');
      this.routeCount = this.view.getUint16(at, true);
      this.routesOffset = at + 2;
      at += 2 + this.routeCount * PARTITION_ROUTE_BYTES;
    }
    return at + ticketBytes(this.flags, this.routeCount) + trackerBytes(this.flags);
  }
}

/** Computed without a branch, because every operation needs it. */
function trackerBytes(flags: number): number {
  return ((flags >> 8) & 1) * TRACKER_BYTES;
}

function authorBytes(flags: number): number {
  return ((flags >> 11) & 1) * AUTHOR_BYTES;
}

function authorIdAt(view: DataView, at: number): number {
  return view.getUint32(at, true) + view.getUint16(at + 4, true) * HIGH;
}

function ticketBytes(flags: number, routeCount: number): number {
  return ((flags >> 10) & 1) * (1 + routeCount) * TICKET_BYTES;
}

/** The route of an additional partition in a multi-partition operation. */
export interface PartitionRoute {
  readonly partition: number;
  readonly epoch: number;
  readonly generation: number;
}

/** A sequence of one client's operations, which a storage node may defer from any point on. */
export interface OperationFlow {
  readonly id: number;
  readonly maxReplyBytes: number;
  readonly isGranted?: boolean;
}

/** The fields of an operation record other than its route. One object is reused for many operations. */
export interface OperationFields<Flow extends OperationFlow = OperationFlow> {
  commandId: number;
  flags: number;
  database: number;
  storeId: number;
  flow?: Flow | undefined;
  /** The encoded request context, if the `traced` flag is set. */
  trace: Uint8Array | undefined;
  /** Required if the `authored` flag is set, and ignored otherwise. */
  authorId?: number;
  /** Required if the `tracked` flag is set, and ignored otherwise. */
  tracker?: Tracker | undefined;
  /** Required if the `ticketed` flag is set, and ignored otherwise. */
  ticket?: Ticket | undefined;
  /** Takes the place of `ticket` in an operation of several partitions. */
  tickets?: readonly Ticket[] | undefined;
  /** The command as a RESP multibulk. */
  buffer: Uint8Array;
  offset: number;
  length: number;
}

/** Returns empty fields for the caller to fill in. */
export function noFields<Flow extends OperationFlow>(): OperationFields<Flow> {
  return {
    commandId: 0,
    flags: 0,
    database: 0,
    storeId: 0,
    flow: undefined,
    trace: undefined,
    authorId: 0,
    tracker: undefined,
    ticket: undefined,
    tickets: undefined,
    buffer: NO_BYTES,
    offset: 0,
    length: 0,
  };
}

/** Adds a tracker, if there is one. Call this after setting the flags. */
export function setTracker(fields: OperationFields, tracker: Tracker | undefined): void {
  fields.tracker = tracker;
  if (tracker !== undefined) fields.flags |= OPERATION_FLAGS.tracked;
}

/** Flags that describe one transmission of an operation. */
const TRANSMISSION_FLAGS =
  OPERATION_FLAGS.traced |
  OPERATION_FLAGS.multi |
  OPERATION_FLAGS.flow |
  OPERATION_FLAGS.outputFull |
  OPERATION_FLAGS.ticketed;

/** Fills `fields` from the reader's record, to send its operation again. The flow is cleared. */
export function fieldsOfRecord(reader: OperationsReader, fields: OperationFields): void {
  fields.commandId = reader.commandId;
  fields.flags = reader.flags & ~TRANSMISSION_FLAGS;
  fields.database = reader.database;
  fields.storeId = reader.storeId;
  fields.flow = undefined;
  const { buffer, traceOffset: at } = reader;
  fields.trace = at < 0 ? undefined : buffer.slice(at, at + requestContextBytes(buffer, at));
  fields.authorId = reader.authorId;
  fields.tracker = reader.tracker();
  fields.buffer = reader.buffer;
  fields.offset = reader.commandOffset;
  fields.length = reader.commandLength;
}

/** Returns the offset of the request context of the record at `recordOffset`, or -1 if it has none. */
export function requestContextOffset(buffer: Uint8Array, recordOffset: number): number {
  const flags = buffer[recordOffset + FLAGS_AT];
  if ((flags & OPERATION_FLAGS.traced) === 0) return -1;
  return endOfFlow(buffer, recordOffset) + (buffer[recordOffset + 11] & AUTHORED_BIT ? AUTHOR_BYTES : 0);
}

/** Returns the author id of the record at `recordOffset`, or 0 if it has none. */
export function authorOfRecord({ buffer, view }: ByteWriter, recordOffset: number): number {
  return buffer[recordOffset + 11] & AUTHORED_BIT ? authorIdAt(view, endOfFlow(buffer, recordOffset)) : 0;
}

function endOfFlow(buffer: Uint8Array, recordOffset: number): number {
  const hasFlow = (buffer[recordOffset + FLAGS_AT] & OPERATION_FLAGS.flow) !== 0;
  return recordOffset + OPERATION_HEADER_BYTES + (hasFlow ? FLOW_BYTES : 0);
}

const NO_ROUTES: readonly PartitionRoute[] = [];

/** Appends an operation record and returns its offset. The first `routeCount` of `routes` are additional, and set the `multi` flag. */
export function appendOperation(
  writer: ByteWriter,
  fields: OperationFields,
  operationId: number,
  partition: number,
  epoch: number,
  generation: number,
  deadlineMs: number,
  routes: readonly PartitionRoute[] = NO_ROUTES,
  routeCount = routes.length,
): number {
  const at = writer.length;
  const traceBytes = fields.trace?.length ?? 0;
  const routeBytes = routeCount === 0 ? 0 : 2 + routeCount * PARTITION_ROUTE_BYTES;
  const { flow } = fields;
  const flowBytes = flow === undefined ? 0 : FLOW_BYTES;
  const headerBytes =
    OPERATION_HEADER_BYTES +
    flowBytes +
    authorBytes(fields.flags) +
    traceBytes +
    routeBytes +
    ticketBytes(fields.flags, routeCount) +
    trackerBytes(fields.flags);
  writer.reserve(headerBytes + fields.length);
  const { view, buffer } = writer;
  view.setUint32(at, headerBytes + fields.length, true);
  view.setUint32(at + 4, operationId, true);
  view.setUint16(at + 8, fields.commandId | ((fields.database & ~LOW_DATABASE_BITS) << 8), true);
  buffer[at + FLAGS_AT] =
    fields.flags | (traceBytes === 0 ? 0 : OPERATION_FLAGS.traced) | (routeBytes === 0 ? 0 : OPERATION_FLAGS.multi);
  buffer[at + 11] =
    (fields.database & LOW_DATABASE_BITS) |
    ((fields.flags >> 1) & TRACKED_BIT) |
    ((fields.flags >> 3) & ORDERED_BIT) |
    ((fields.flags >> 5) & TICKETED_BIT) |
    ((fields.flags >> 7) & AUTHORED_BIT);
  view.setUint16(at + 12, fields.storeId, true);
  view.setUint16(at + 14, partition, true);
  view.setUint32(at + 16, epoch, true);
  view.setUint32(at + 20, generation, true);
  view.setUint32(at + 24, deadlineMs, true);
  if (flow !== undefined) {
    buffer[at + FLAGS_AT] |= OPERATION_FLAGS.flow;
    view.setUint32(at + OPERATION_HEADER_BYTES, flow.id, true);
    view.setUint32(
      at + OPERATION_HEADER_BYTES + 4,
      flow.maxReplyBytes | (flow.isGranted === true ? GRANT_BIT : 0),
      true,
    );
  }
  writer.length = at + OPERATION_HEADER_BYTES + flowBytes;
  if (fields.flags & OPERATION_FLAGS.authored) {
    view.setUint32(writer.length, fields.authorId! >>> 0, true);
    view.setUint16(writer.length + 4, fields.authorId! / HIGH, true);
    writer.length += AUTHOR_BYTES;
  }
  if (fields.trace !== undefined) writer.bytes(fields.trace);
  if (routeCount > 0) appendRoutes(writer, routes, routeCount);
  for (let i = 0; fields.flags & OPERATION_FLAGS.ticketed && i <= routeCount; i++) {
    const ticket = routeCount === 0 ? fields.ticket! : fields.tickets![i];
    writeTicket(writer, ticket, ticket.opensLane);
  }
  if (fields.flags & OPERATION_FLAGS.tracked) appendTracker(writer, fields.tracker!);
  writer.bytes(fields.buffer, fields.offset, fields.length);
  return at;
}

function appendTracker(writer: ByteWriter, { subscription, client, registersReads, isNoLoop }: Tracker): void {
  writer.u32(subscription);
  writer.u32(client);
  writer.u8((registersReads ? REGISTERS_READS : 0) | (isNoLoop ? NO_LOOP : 0));
}

/** The caller must have reserved their bytes. */
function appendRoutes(writer: ByteWriter, routes: readonly PartitionRoute[], count: number): void {
  const { view } = writer;
  view.setUint16(writer.length, count, true);
  let at = writer.length + 2;
  for (let i = 0; i < count; i++, at += PARTITION_ROUTE_BYTES) {
    const { partition, epoch, generation } = routes[i];
    view.setUint16(at, partition, true);
    view.setUint32(at + 2, epoch, true);
    view.setUint32(at + 6, generation, true);
  }
  writer.length = at;
}

/** Appends a copy of a record with a new id and route, and returns its offset. */
export function appendRerouted(
  writer: ByteWriter,
  record: Uint8Array,
  operationId: number,
  epoch: number,
  generation: number,
  deadlineMs: number,
): number {
  const at = writer.length;
  writer.bytes(record, 0, record.length);
  rewriteRoute(writer.view, at, operationId, epoch, generation, deadlineMs);
  return at;
}

/** Turns a replica read into a read from the primary. */
export function redirectToPrimary(record: Uint8Array): void {
  record[FLAGS_AT] &= ~OPERATION_FLAGS.replica;
}

function rewriteRoute(
  view: DataView,
  at: number,
  operationId: number,
  epoch: number,
  generation: number,
  deadlineMs: number,
): void {
  view.setUint32(at + 4, operationId, true);
  view.setUint32(at + 16, epoch, true);
  view.setUint32(at + 20, generation, true);
  view.setUint32(at + 24, deadlineMs, true);
}

/**
 * Builds the record of a large single-partition command in place, by writing the header before the command. Copies the
 * command first if its buffer has no headroom. {@link frameAround} writes the route later. The record has no flow,
 * because a large command is its client's only operation in flight.
 */
export function recordAround(fields: OperationFields, partition: number): Uint8Array {
  const { buffer, offset, length } = fields;
  // The header may overwrite the bytes before the command if they are few, because short commands have been copied.
  if (!hasHeadroom(buffer) || offset >= BOUNDS.largeBytes) {
    const copy = allocateMessage(length);
    copyBytes(buffer, offset, copy, 0, length);
    return recordAround({ ...fields, buffer: copy, offset: 0 }, partition);
  }
  const headerBytes =
    OPERATION_HEADER_BYTES + authorBytes(fields.flags) + (fields.trace?.length ?? 0) + trackerBytes(fields.flags);
  const record = new Uint8Array(buffer.buffer, buffer.byteOffset + offset - headerBytes, headerBytes + length);
  const writer = new ByteWriter();
  writer.moveTo(record, 0);
  appendOperation(writer, { ...fields, flow: undefined, length: 0 }, 0, partition, 0, 0, 0);
  writer.view.setUint32(0, record.length, true);
  return record;
}

/** Writes the route and a frame header in place for a record from {@link recordAround}, and returns the frame. */
export function frameAround(
  record: Uint8Array,
  operationId: number,
  epoch: number,
  generation: number,
  deadlineMs: number,
): ByteWriter {
  const start = record.byteOffset - OPERATIONS_HEADER_BYTES;
  const writer = new ByteWriter();
  const bytes = OPERATIONS_HEADER_BYTES + record.length;
  writer.moveTo(new Uint8Array(record.buffer, start, bytes), bytes);
  rewriteRoute(writer.view, OPERATIONS_HEADER_BYTES, operationId, epoch, generation, deadlineMs);
  return writer;
}

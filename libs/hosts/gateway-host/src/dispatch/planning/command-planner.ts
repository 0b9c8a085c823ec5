import { type CommandTable, hcTx, holdsFor, parseScanCursor, type StorageCommand } from '#libs/commands';
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import {
  assert,
  BOUNDS,
  CURSOR_PREFIX_SPAN,
  errorText,
  type ErrorCode,
  latin1Bytes,
  shortLivedCopy,
} from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import { parseInteger, ReplyWriter, RequestScanner, type RespVersion } from '#libs/protocol/resp';
import { fieldsOfRecord, OPERATION_FLAGS, OperationsReader } from '#libs/protocol/wire';
import { type AgeCheck, Gather } from '../../routing/gather.js';
import { KeyGroups } from '../../routing/key-groups.js';
import { writeShare } from '../../routing/share-writer.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { PartitionSet } from '../../sessions/partition-set.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { RejectedPlan } from '../../routing/router-events.js';
import type { ReplySink } from '../../sessions/reply-sink.js';
import { RequestHead } from '../../sessions/split-command.js';
import { DistinctPartitions } from './distinct-partitions.js';
import { RequestSlots } from './request-slots.js';
import { ScanWalk } from '../../routing/scan-walk.js';
import type { SendShares } from '../../transactions/jobs/checked-reads.js';
import type { SubmittedRequest } from '../../transactions/jobs/single-item.js';
import type { Submitter } from '../../transactions/jobs/submitter.js';

/** Runs the requests of a `numkeys` command that name no key: the count is 0, or invalid and the handler rejects it. */
const KEYLESS_PARTITION = 0;
/** The first capacity for a node's share of a command. A smaller writer would have no registered view to copy from. */
const SHARE_BYTES = 4_096;
const KEY_TOO_LONG = `ERR key exceeds ${BOUNDS.maxKeyBytes} bytes`;

/** A request to be routed. Its operation is in `router.fields`. */
export interface PlannedRequest {
  readonly command: StorageCommand;
  readonly session: GatewaySession;
  readonly scanner: RequestScanner;
  readonly sink: ReplySink;
  readonly position: number;
  readonly version: RespVersion;
  readonly startedMs: number;
  /** Set for a write, so that its session records the partitions. */
  readonly writer: Pick<GatewaySession, 'noteWrite'> | undefined;
}

/** A command whose keys do not matter. */
export type UnkeyedRequest = Omit<PlannedRequest, 'scanner' | 'session'>;

/**
 * Decides which nodes a command of several keys, or of none, goes to: as one operation where one node can do it all, else
 * as one per node, whose replies a {@link Gather} puts together. A command that must be atomic runs as a transaction if it
 * may need several partitions of a cluster. A read such as MGET is checked instead.
 */
export class CommandPlanner {
  private readonly found = new RequestSlots();
  private readonly distinct = new DistinctPartitions();
  private readonly groups = new KeyGroups();
  private readonly writer = new ReplyWriter(SHARE_BYTES);
  /** For commands that have left their client's input. */
  private readonly keptScanner: RequestScanner;

  constructor(
    private readonly router: OperationRouter,
    private readonly table: CommandTable,
    private readonly rng: Rng,
    /** In a standalone server, operations over several partitions are atomic. */
    private readonly isStandalone: boolean,
    limits: { readonly maxBulkBytes: number; readonly maxArguments: number },
    private readonly submitter: () => Pick<Submitter, 'submitRequest' | 'checkedReads'>,
  ) {
    this.keptScanner = new RequestScanner(limits);
  }

  /** `among` limits a command without keys to some partitions. */
  plan(request: PlannedRequest, routing: RoutingTable, among?: PartitionSet): void {
    switch (request.command.route) {
      case 'all':
        if (request.command.needsStandalone && !this.isStandalone) {
          return answerText(request, `ERR ${request.command.name.toUpperCase()} is not allowed in cluster mode`);
        }
        return this.planAll(request, routing, partitionsFor(request, routing, among));
      case 'cursor':
        return this.planCursor(request, routing, among);
      default:
        return this.planKeys(request, routing);
    }
  }

  /** Whether a command of the route `split` and of this length must be made atomic if it spans partitions. */
  makesAtomic({ levelFlags, storeId }: GatewaySession, commandLength: number): boolean {
    const { repeats, options } = this.router;
    return (
      !this.isStandalone &&
      repeats.waitsForReplicas(levelFlags, storeId) &&
      commandLength <= options.transactions.maxBytes
    );
  }

  readonly sendShares: SendShares = ({ session, command, sink, position }, item, sent, check) => {
    const { router, keptScanner: scanner } = this;
    const routing = router.routing as RoutingTable;
    assert(command.route === 'split', 'only such a command has shares');
    scanner.scan(item.command, 0, item.command.length);
    const flags = sent.levelFlags | (item.isResp3 ? OPERATION_FLAGS.resp3 : 0);
    router.prepare(command.id, flags, sent.storeId, item.database, sent.flow);
    router.setCaller(sent.trace, sent.tracker, sent.author);
    const writer = command.flags.includes('write') ? session : undefined;
    const [version, startedMs] = [item.isResp3 ? 3 : 2, router.clock.monotonicMs()] as const;
    const request = {
      session,
      command: command as StorageCommand,
      scanner,
      sink,
      position,
      version,
      startedMs,
      writer,
    };
    const count = this.findKeys(request.command, scanner, routing);
    this.distinct.collect(this.found.partitions, count);
    this.noteWrites(request);
    this.split(request, routing, count, this.goesByPartition(request, this.distinct.count), check);
  };

  /** Splits a rejected operation into one per partition, at the same place in the order. */
  replan(rejected: RejectedPlan): void {
    const reader = new OperationsReader();
    reader.openRecord(rejected.record, 0);
    const command = this.table.byId(rejected.commandId);
    assert(command !== undefined && command.route !== 'gateway', 'a rejected operation has a storage command');
    // A walk or a transaction continues with single partitions.
    if (command.route === 'cursor' || command === hcTx) return answerError(rejected, 'TRY_AGAIN');
    fieldsOfRecord(reader, this.router.fields);
    this.router.deferred.join(rejected.flow);
    if (command.route === 'all') return this.replanAll(rejected, command, reader);
    const scanner = this.keptScanner;
    scanner.scan(reader.buffer, reader.commandOffset, reader.commandOffset + reader.commandLength);
    this.replanKeys(rejected, command, scanner, reader.flags & OPERATION_FLAGS.resp3 ? 3 : 2);
  }

  private planKeys(request: PlannedRequest, routing: RoutingTable): void {
    const { session, command, scanner, sink, position, startedMs } = request;
    const count = this.findKeys(command, scanner, routing);
    if (count === 0) return this.router.send(sink, position, KEYLESS_PARTITION, startedMs);
    for (let i = 0; i < count; i++) {
      if (scanner.lengths[this.found.keys.at(i)] > BOUNDS.maxKeyBytes) return answerText(request, KEY_TOO_LONG);
    }
    const readsOtherKeys = holdsFor(command.readsOtherKeys, scanner);
    const { distinct, router } = this;
    distinct.collect(this.found.partitions, count);
    if (command.route === 'key' && !this.isStandalone) {
      if (distinct.count > 1 || readsOtherKeys || session.schedule.isGathering)
        return this.submitter().submitRequest(this.submittedOf(request));
    }
    if (command.route === 'split' && this.makesAtomic(session, scanner.commandLength)) {
      if (distinct.count > 1 || session.schedule.isGathering) return this.planAtomic(request, routing, count);
    }
    this.noteWrites(request);
    if (this.isStandalone && readsOtherKeys) distinct.collect([...routing.servingOf.keys()], routing.partitionCount);
    const isOfRun = distinct.count === 1 && sink === session;
    if (isOfRun && router.runs.send(session, position, distinct.list[0], startedMs, scanner)) return;
    const isApart = this.goesByPartition(request, distinct.count) || router.repeats.splitsRead(distinct.count);
    if (distinct.count === 1 || (!isApart && this.isOneRoute(routing))) {
      return router.sendMulti(sink, position, distinct.list, startedMs, distinct.count);
    }
    if (command.route === 'key') return answerError(request, 'TRY_AGAIN');
    this.split(request, routing, count, isApart);
  }

  private planAtomic(request: PlannedRequest, routing: RoutingTable, count: number): void {
    const submitter = this.submitter();
    const { session, scanner, writer } = request;
    const submitted = this.submittedOf(request);
    const takesLocks = writer !== undefined || session.schedule.isGathering;
    const read = takesLocks ? undefined : submitter.checkedReads.begin(submitted, scanner, this.found);
    if (read !== undefined)
      return this.split(request, routing, count, this.router.repeats.splitsRead(this.distinct.count), read, read);
    const { database, isResp3 } = session;
    const command = shortLivedCopy(scanner.buffer, scanner.commandOffset, scanner.commandLength);
    submitter.submitRequest(submitted, { kind: 'command', database, isResp3, command, isPlain: true });
  }

  private noteWrites({ writer }: PlannedRequest): void {
    const { list, count } = this.distinct;
    for (let i = 0; writer !== undefined && i < count; i++) writer.noteWrite(list[i]);
  }

  /** Whether a write needs a ticket for each partition, because each fails over by itself and keeps its own reply. */
  private goesByPartition({ writer }: UnkeyedRequest, partitionCount: number): boolean {
    const { router } = this;
    return writer !== undefined && router.repeats.covers(router.fields.storeId) && router.hasCapacity(partitionCount);
  }

  /** Whether one node serves all the collected partitions, and none is held. */
  private isOneRoute({ servingOf }: RoutingTable): boolean {
    const { list, count } = this.distinct;
    const { router } = this;
    const node = servingOf[list[0]];
    const mayWait = router.routes.heldCount > 0 || router.linkFor(list[0]) === undefined;
    for (let i = 0; i < count; i++)
      if (servingOf[list[i]] !== node || (mayWait && router.mustWait(list[i]))) return false;
    return true;
  }

  private submittedOf({ session, command, scanner, sink, position, startedMs }: PlannedRequest): SubmittedRequest {
    const { flags, trace } = this.router.fields;
    return { session, command, request: scanner, sink, position, startedMs, flags, trace };
  }

  /**
   * Sends each node its own keys. A held partition gets a separate operation, so that only its keys wait. With `isApart`, so does
   * every partition, except those of a write that has only one key in them.
   */
  private split(
    request: PlannedRequest,
    routing: RoutingTable,
    count: number,
    isApart: boolean,
    check?: AgeCheck,
    sink = request.sink,
  ): void {
    const { command, scanner, position, version, startedMs } = request;
    const { groups, distinct } = this;
    const hasShares = isApart && request.writer !== undefined && this.router.repeats.allowsShares(sink);
    groups.clear();
    for (let i = 0; i < count; i++) {
      const partition = this.found.partitions[i];
      const waits = this.router.mustWait(partition);
      if (!waits && routing.servingOf[partition] === NO_NODE) return answerError({ sink, position }, 'CLUSTER_DOWN');
      if (waits || (hasShares ? distinct.isRepeated(partition) : isApart)) groups.addToPartition(partition, i);
      else groups.addToNode(routing.servingOf[partition], i);
    }
    if (!this.router.hasCapacity(groups.count)) return answerError({ sink, position }, 'BUSY');
    const gather = new Gather(command, version, sink, position, count, this.rng.nextU32(), this.router.fields.flow);
    gather.head = new RequestHead(scanner);
    gather.check = check;
    for (let group = 0; group < groups.count; group++) {
      const elements = groups.elements[group];
      distinct.collect(this.found.partitions, elements.length, elements);
      this.encodeShare(command, scanner, elements, gather);
      const part = gather.addPart(elements);
      this.router.sendMulti(gather, part, distinct.list, startedMs, distinct.count, hasShares ? 'new' : undefined);
    }
    gather.seal();
  }

  /** Sends the command to the primaries of all partitions, or of those in `among`. */
  planAll(request: UnkeyedRequest, routing: RoutingTable, among?: PartitionSet): void {
    const { command, sink, position, version, startedMs, writer } = request;
    const groups: ArrayLike<number>[] = [];
    const waits = (partition: number): boolean => this.router.mustWait(partition, command.failsFast);
    if (routing.servingOf.some((node, at) => node === NO_NODE && among?.has(at) !== false && !waits(at)))
      return answerError(request, 'CLUSTER_DOWN');
    const isApart = this.goesByPartition(request, routing.partitionCount);
    for (let node = 0; node < routing.nodes.length; node++) {
      const partitions = routing.partitionsOf(node).filter((partition) => among?.has(partition) !== false);
      if (partitions.length === 0) continue;
      if (writer !== undefined) for (const partition of partitions) writer.noteWrite(partition);
      const free = partitions.filter((partition) => !isApart && !waits(partition));
      if (free.length > 0) groups.push(free);
      for (const partition of partitions) if (isApart || waits(partition)) groups.push([partition]);
    }
    if (!this.router.hasCapacity(groups.length)) return answerError(request, 'BUSY');
    if (groups.length === 1 && command.merge !== 'nodes')
      return this.router.sendMulti(sink, position, groups[0], startedMs);
    const gather = new Gather(command, version, sink, position, 0, this.rng.nextU32(), this.router.fields.flow);
    for (const partitions of groups) this.router.sendMulti(gather, gather.addPart(), partitions, startedMs);
    if (command.includesReplicaNodes && among === undefined) this.router.reads.askReplicaNodes(gather, startedMs);
    gather.seal();
  }

  private planCursor(request: PlannedRequest, routing: RoutingTable, among: PartitionSet | undefined): void {
    const { scanner, sink, position, startedMs } = request;
    const hasPages = request.command.listsKeys === 'page';
    const word = scanner.buffer.subarray(scanner.offsets[1], scanner.offsets[1] + scanner.lengths[1]);
    const parsed = hasPages ? parseScanCursor(word, routing.partitionCount) : undefined;
    const cursor = parsed?.position ?? parseInteger(word, 0, word.length) ?? 0;
    const partition = Math.floor(cursor / CURSOR_PREFIX_SPAN);
    const target = partition >= 0 && partition < routing.partitionCount ? partition : 0;
    const walk = new ScanWalk(this.router, scanner, sink, position, startedMs, among);
    walk.hasPages = hasPages;
    if (among === undefined || among.has(target) || target !== partition) this.router.send(walk, 0, target, startedMs);
    else walk.startAfter(cursor, parsed?.tag ?? 0);
  }

  private replanAll(rejected: RejectedPlan, command: StorageCommand, reader: OperationsReader): void {
    const gather = this.gatherFor(rejected, command, reader.flags & OPERATION_FLAGS.resp3 ? 3 : 2, 0);
    const partitions = [reader.partition];
    for (let i = 0; i < reader.routeCount; i++) partitions.push(reader.routePartition(i));
    for (const partition of partitions)
      this.router.holdShare(rejected, gather.gather, gather.gather.addPart(), partition);
    gather.finish();
  }

  private replanKeys(
    rejected: RejectedPlan,
    command: StorageCommand,
    scanner: RequestScanner,
    version: RespVersion,
  ): void {
    const routing = this.router.routing;
    assert(routing !== undefined, 'an operation was sent without a table');
    const count = this.findKeys(command, scanner, routing);
    if (command.route === 'key') return answerError(rejected, 'TRY_AGAIN');
    const { gather, finish, elementsBefore } = this.gatherFor(rejected, command, version, count);
    gather.head ??= new RequestHead(scanner);
    const tickets = [...rejected.tickets];
    for (const partition of new Set(this.found.partitions.subarray(0, count))) {
      const elements: number[] = [];
      for (let i = 0; i < count; i++) if (this.found.partitions[i] === partition) elements.push(i);
      this.encodeShare(command, scanner, elements, gather);
      const positions = elementsBefore === undefined ? elements : elements.map((element) => elementsBefore[element]);
      this.router.holdShare(rejected, gather, gather.addPart(positions), partition, tickets.shift());
    }
    // The keys of a dropped store can have other partitions than before.
    for (const ticket of tickets) ticket.release();
    finish();
  }

  /** Returns the gather of the rejected operation, or creates one. */
  private gatherFor(
    rejected: RejectedPlan,
    command: StorageCommand,
    version: RespVersion,
    elementCount: number,
  ): { gather: Gather; finish: () => void; elementsBefore: readonly number[] | undefined } {
    const { sink, position } = rejected;
    if (sink instanceof Gather) {
      return { gather: sink, finish: () => sink.dropPart(position), elementsBefore: sink.elementsOf(position) };
    }
    const gather = new Gather(command, version, sink, position, elementCount, this.rng.nextU32(), rejected.flow);
    return { gather, finish: () => gather.seal(), elementsBefore: undefined };
  }

  /** Fills `found`. Returns the number of keys. */
  private findKeys(command: StorageCommand, scanner: RequestScanner, routing: RoutingTable): number {
    return this.found.find(routing, this.router.fields.storeId, command, scanner).count;
  }

  /** Puts the command with some of its keys into `router.fields`. */
  private encodeShare(
    command: StorageCommand,
    scanner: RequestScanner,
    elements: readonly number[],
    { check }: Gather,
  ): void {
    const { writer } = this;
    writer.reset();
    writeShare(writer, scanner, command.keys.step, elements);
    if (check !== undefined) writer.u8(check.asks);
    this.router.setCommand(writer.buffer, 0, writer.length);
  }
}

/** Limits a command that reads one slot to its partition. An invalid request goes to one node, which rejects it. */
function partitionsFor(
  { command, scanner }: PlannedRequest,
  routing: RoutingTable,
  among: PartitionSet | undefined,
): PartitionSet | undefined {
  if (command.readsSlot === undefined) return among;
  const slot = command.readsSlot(scanner);
  const partition = slot === undefined ? KEYLESS_PARTITION : slot >>> routing.partitionShift;
  const partitions = new PartitionSet();
  if (slot === undefined || among?.has(partition) !== false) partitions.add(partition);
  return partitions;
}

function answerError(request: Pick<PlannedRequest, 'sink' | 'position'>, code: ErrorCode): void {
  answerText(request, errorText(code));
}

function answerText({ sink, position }: Pick<PlannedRequest, 'sink' | 'position'>, text: string): void {
  const line = latin1Bytes(`-${text}\r\n`);
  sink.onReply(position, line, 0, line.length);
}

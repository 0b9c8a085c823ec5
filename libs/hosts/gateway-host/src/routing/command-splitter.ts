/**
 * Sends a command of several keys, or of none: as one operation where one node can do it all, else as one per node, whose
 * replies a {@link Gather} puts together.
 */
import {
  type CommandRow,
  type CommandTable,
  hcTx,
  holdsFor,
  parseScanCursor,
  type StorageCommand,
} from '#libs/commands';
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import { assert, CURSOR_PREFIX_SPAN, errorText } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import { parseInteger, ReplyWriter, RequestScanner, type ScannerLimits } from '#libs/protocol/resp';
import { fieldsOfRecord, OPERATION_FLAGS, OperationsReader } from '#libs/protocol/wire';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { PartitionSet } from '../sessions/partition-set.js';
import { replyError, type ReplySink } from '../sessions/reply-sink.js';
import { RequestKeys } from '../sessions/request-keys.js';
import { RequestHead } from '../sessions/split-command.js';
import { DistinctPartitions } from './distinct-partitions.js';
import { type AgeCheck, Gather } from './gather.js';
import { KeyGroups } from './key-groups.js';
import type { OperationRouter } from './operation-router.js';
import type { RejectedPlan } from './router-events.js';
import { ScanWalk } from './scan-walk.js';
import { writeSubRequest } from './sub-request-writer.js';

/** Runs the requests of a `numkeys` command that name no key: the count is 0, or invalid and the handler rejects it. */
const KEYLESS_PARTITION = 0;
/** The first capacity for a node's sub-request. A smaller writer would have no registered view to copy from. */
const SUB_REQUEST_BYTES = 4_096;

/** A command whose operation is in `router.fields`. */
export interface UnkeyedCall {
  readonly command: StorageCommand;
  /** Records the partitions of a write. */
  readonly session?: GatewaySession;
  readonly sink: ReplySink;
  readonly position: number;
  readonly startedMs: number;
}

export interface RoutedCall extends UnkeyedCall {
  readonly session: GatewaySession;
  readonly request: RequestScanner;
}

export class CommandSplitter {
  private readonly distinct = new DistinctPartitions();
  private readonly groups = new KeyGroups();
  private readonly writer = new ReplyWriter(SUB_REQUEST_BYTES);
  /** For commands that have left their client's input. */
  private readonly keptScanner: RequestScanner;
  private readonly keptKeys = new RequestKeys();

  constructor(
    private readonly router: OperationRouter,
    private readonly table: CommandTable,
    private readonly rng: Rng,
    limits: Partial<ScannerLimits>,
  ) {
    this.keptScanner = new RequestScanner(limits);
  }

  /** `among` limits a command without keys to some partitions. */
  send(call: RoutedCall, keys: RequestKeys, among?: PartitionSet): void {
    const { command } = call;
    if (command.route === 'cursor') return this.scan(call, among);
    if (command.route !== 'all') return this.sendByKeys(call, keys);
    if (command.needsStandalone && !this.isStandalone)
      return replyError(call, `ERR ${command.name.toUpperCase()} is not allowed in cluster mode`);
    this.sendToAll(call, partitionsFor(call, this.routing, among));
  }

  /** Sends a read whose sub-requests report the ages of their keys. */
  sendChecked(call: RoutedCall, keys: RequestKeys, check: AgeCheck): void {
    this.distinct.collect(keys.partitions, keys.count);
    this.split(call, keys, this.router.repeats.splitsRead(this.distinct.count), check);
  }

  /** Splits a command that the gateway has kept. Call this after `router.prepare`. */
  sendKept(origin: Omit<RoutedCall, 'request' | 'startedMs'>, bytes: Uint8Array, check?: AgeCheck): void {
    const call = { ...origin, request: this.keptScanner, startedMs: this.router.clock.monotonicMs() };
    const keys = this.scanKept(call.command, bytes, 0, bytes.length);
    this.collect(call, keys);
    this.split(call, keys, this.goesByPartition(call, this.distinct.count), check);
  }

  /** Sends the command to the primaries of all partitions, or of those in `among`. */
  sendToAll(call: UnkeyedCall, among?: PartitionSet): void {
    const { router, routing } = this;
    const { command, session, sink, position, startedMs } = call;
    const groups: ArrayLike<number>[] = [];
    const waits = (partition: number): boolean => router.mustWait(partition, command.failsFast);
    if (routing.servingOf.some((node, at) => node === NO_NODE && among?.has(at) !== false && !waits(at)))
      return replyError(call, errorText('CLUSTER_DOWN'));
    const isApart = this.goesByPartition(call, routing.partitionCount);
    for (let node = 0; node < routing.nodes.length; node++) {
      const partitions = routing.partitionsOf(node).filter((partition) => among?.has(partition) !== false);
      if (isWrite(command)) for (const partition of partitions) session?.noteWrite(partition);
      const free = partitions.filter((partition) => !isApart && !waits(partition));
      if (free.length > 0) groups.push(free);
      for (const partition of partitions) if (isApart || waits(partition)) groups.push([partition]);
    }
    if (!router.hasCapacity(groups.length)) return replyError(call, errorText('BUSY'));
    if (groups.length === 1 && command.merge !== 'nodes') return router.sendMulti(sink, position, groups[0], startedMs);
    const gather = this.newGather(command, call, 0);
    for (const partitions of groups) router.sendMulti(gather, gather.addPart(), partitions, startedMs);
    if (command.includesReplicaNodes && among === undefined) router.reads.askReplicaNodes(gather, startedMs);
    gather.seal();
  }

  /** Splits a rejected operation into one per partition, at the same place in the order. */
  replan(rejected: RejectedPlan): void {
    const { router } = this;
    const { sink, position } = rejected;
    const reader = new OperationsReader();
    reader.openRecord(rejected.record, 0);
    const command = this.table.byId(rejected.commandId);
    assert(command !== undefined && command.route !== 'gateway', 'a rejected operation has a storage command');
    // A walk or a transaction continues with single partitions, and no other command can be divided.
    if ((command.route !== 'all' && command.route !== 'split') || command === hcTx)
      return replyError(rejected, errorText('TRY_AGAIN'));
    fieldsOfRecord(reader, router.fields);
    router.deferred.join(rejected.flow);
    const { buffer, commandOffset, commandLength } = reader;
    const keys = command.route === 'all' ? undefined : this.scanKept(command, buffer, commandOffset, commandLength);
    const gather = sink instanceof Gather ? sink : this.newGather(command, rejected, keys?.count ?? 0);
    if (keys !== undefined) this.holdSubRequests(rejected, command, keys, gather);
    else
      for (const partition of reader.partitions()) router.holdSubRequest(rejected, gather, gather.addPart(), partition);
    if (gather === sink) gather.dropPart(position);
    else gather.seal();
  }

  /** Nothing is sent before the first table. */
  private get routing(): RoutingTable {
    return this.router.routing as RoutingTable;
  }

  /** In a standalone server, operations over several partitions are atomic. */
  private get isStandalone(): boolean {
    return this.router.options.mode === 'standalone';
  }

  private sendByKeys(call: RoutedCall, keys: RequestKeys): void {
    const { distinct, router, routing } = this;
    const { session, command, request, sink, position, startedMs } = call;
    if (keys.count === 0) return router.send(sink, position, KEYLESS_PARTITION, startedMs);
    this.collect(call, keys);
    if (this.isStandalone && holdsFor(command.readsOtherKeys, request))
      distinct.collect([...routing.servingOf.keys()], routing.partitionCount);
    const mayJoinBatch = distinct.count === 1 && sink === session;
    if (mayJoinBatch && router.runs.send(session, position, distinct.list[0], startedMs, request)) return;
    const isApart = this.goesByPartition(call, distinct.count) || router.repeats.splitsRead(distinct.count);
    if (distinct.count === 1 || (!isApart && this.isOneRoute()))
      return router.sendMulti(sink, position, distinct.list, startedMs, distinct.count);
    if (command.route === 'key') return replyError(call, errorText('TRY_AGAIN'));
    this.split(call, keys, isApart);
  }

  /** Collects the distinct partitions, and records those of a write. */
  private collect({ command, session }: RoutedCall, keys: RequestKeys): void {
    const { distinct } = this;
    distinct.collect(keys.partitions, keys.count);
    if (isWrite(command)) for (let i = 0; i < distinct.count; i++) session.noteWrite(distinct.list[i]);
  }

  /** Whether a write needs a ticket for each partition, because each fails over by itself and keeps its own reply. */
  private goesByPartition({ command }: UnkeyedCall, partitionCount: number): boolean {
    const { router } = this;
    return router.repeats.covers(router.fields.storeId) && isWrite(command) && router.hasCapacity(partitionCount);
  }

  /** Whether one node serves all the collected partitions, and none is held. */
  private isOneRoute(): boolean {
    const { list, count } = this.distinct;
    const { router } = this;
    const { servingOf } = this.routing;
    const mayWait = router.routes.heldCount > 0 || router.linkFor(list[0]) === undefined;
    for (let i = 0; i < count; i++)
      if (servingOf[list[i]] !== servingOf[list[0]] || (mayWait && router.mustWait(list[i]))) return false;
    return true;
  }

  /**
   * Sends each node its own keys. A held partition gets a separate operation, so that only its keys wait. With `isApart`, so does
   * every partition, except those of a write that has only one key in them.
   */
  private split(call: RoutedCall, keys: RequestKeys, isApart: boolean, check?: AgeCheck): void {
    const { command, request, startedMs } = call;
    const { groups, distinct, router, routing } = this;
    const hasTicketPerKey = isApart && isWrite(command) && router.repeats.allowsSubRequests(call.sink);
    groups.clear();
    for (let i = 0; i < keys.count; i++) {
      const partition = keys.partitions[i];
      const waits = router.mustWait(partition);
      if (!waits && routing.servingOf[partition] === NO_NODE) return replyError(call, errorText('CLUSTER_DOWN'));
      if (waits || (hasTicketPerKey ? distinct.isRepeated(partition) : isApart)) groups.addToPartition(partition, i);
      else groups.addToNode(routing.servingOf[partition], i);
    }
    if (!router.hasCapacity(groups.count)) return replyError(call, errorText('BUSY'));
    const gather = this.newGather(command, call, keys.count);
    gather.head = new RequestHead(request);
    gather.check = check;
    for (let group = 0; group < groups.count; group++) {
      const elements = groups.elements[group];
      distinct.collect(keys.partitions, elements.length, elements);
      this.setSubRequest(command, request, elements, gather);
      const part = gather.addPart(elements);
      router.sendMulti(gather, part, distinct.list, startedMs, distinct.count, hasTicketPerKey ? 'new' : undefined);
    }
    gather.seal();
  }

  private scan({ command, request, sink, position, startedMs }: RoutedCall, among: PartitionSet | undefined): void {
    const { partitionCount } = this.routing;
    const hasPages = command.listsKeys === 'page';
    const word = request.buffer.subarray(request.offsets[1], request.offsets[1] + request.lengths[1]);
    const parsed = hasPages ? parseScanCursor(word, partitionCount) : undefined;
    const cursor = parsed?.position ?? parseInteger(word, 0, word.length) ?? 0;
    const partition = Math.floor(cursor / CURSOR_PREFIX_SPAN);
    const target = partition >= 0 && partition < partitionCount ? partition : 0;
    const walk = new ScanWalk(this.router, request, sink, position, startedMs, among);
    walk.hasPages = hasPages;
    if (among === undefined || among.has(target) || target !== partition) this.router.send(walk, 0, target, startedMs);
    else walk.startAfter(cursor, parsed?.tag ?? 0);
  }

  private holdSubRequests(rejected: RejectedPlan, command: StorageCommand, keys: RequestKeys, gather: Gather): void {
    const elementsBefore = gather === rejected.sink ? gather.elementsOf(rejected.position) : undefined;
    gather.head ??= new RequestHead(this.keptScanner);
    const tickets = [...rejected.tickets];
    for (const partition of new Set(keys.partitions.subarray(0, keys.count))) {
      const elements: number[] = [];
      for (let i = 0; i < keys.count; i++) if (keys.partitions[i] === partition) elements.push(i);
      this.setSubRequest(command, this.keptScanner, elements, gather);
      const positions = elementsBefore === undefined ? elements : elements.map((element) => elementsBefore[element]);
      this.router.holdSubRequest(rejected, gather, gather.addPart(positions), partition, tickets.shift());
    }
    // The keys of a dropped store can have other partitions than before.
    for (const ticket of tickets) ticket.release();
  }

  /** The gather replies in the protocol version of the operation in `router.fields`. */
  private newGather(command: StorageCommand, to: Pick<UnkeyedCall, 'sink' | 'position'>, keyCount: number): Gather {
    const { flags, flow } = this.router.fields;
    const version = flags & OPERATION_FLAGS.resp3 ? 3 : 2;
    return new Gather(command, version, to.sink, to.position, keyCount, this.rng.nextU32(), flow);
  }

  private scanKept(command: StorageCommand, buffer: Uint8Array, offset: number, length: number): RequestKeys {
    this.keptScanner.scan(buffer, offset, offset + length);
    return this.keptKeys.find(this.routing, this.router.fields.storeId, command, this.keptScanner);
  }

  /** Puts the command with some of its keys into `router.fields`. */
  private setSubRequest(
    command: CommandRow,
    request: RequestScanner,
    keys: readonly number[],
    { check }: Gather,
  ): void {
    const { writer } = this;
    writer.reset();
    writeSubRequest(writer, request, command.keys.step, keys);
    if (check !== undefined) writer.u8(check.asks);
    this.router.setCommand(writer.buffer, 0, writer.length);
  }
}

function isWrite({ flags }: CommandRow): boolean {
  return flags.includes('write');
}

/** Limits a command that reads one slot to its partition. An invalid request goes to one node, which rejects it. */
function partitionsFor(
  { command, request }: RoutedCall,
  routing: RoutingTable,
  among?: PartitionSet,
): PartitionSet | undefined {
  if (command.readsSlot === undefined) return among;
  const slot = command.readsSlot(request);
  const partition = slot === undefined ? KEYLESS_PARTITION : slot >>> routing.partitionShift;
  const partitions = new PartitionSet();
  if (slot === undefined || among?.has(partition) !== false) partitions.add(partition);
  return partitions;
}

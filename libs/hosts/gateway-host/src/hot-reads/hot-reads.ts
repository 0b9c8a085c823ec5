/**
 * Answers repeated reads from replies that the gateway has leased from the primaries. See docs/internals/hot-reads.md.
 *
 * An entry is valid while the lease at its node holds, its key cannot have expired, and none of its cells has been revoked
 * since it was asked for. Operations' ordinals serve as the clock for the last rule, so a revocation that overtakes a grant
 * also voids it.
 */
import type { Request, StorageCommand } from '#libs/commands';
import { allowsHotReads, hasSameStore, isUsed, type RoutingTable, type TableStore } from '#libs/control/cluster';
import { PREFETCH_KEYS } from '#libs/data/engine';
import { NO_BYTES } from '#libs/foundation/kernel';
import { ReplyWriter } from '#libs/protocol/resp';
import {
  CONSISTENCY,
  consistencyFlags,
  consistencyOf,
  decodeRevocations,
  LEASE_CELLS,
  LEASE_REQUEST,
  NODE_CELL,
  OPERATION_FLAGS,
  partitionCell,
  readGrant,
  storeCell,
} from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import type { NodeLink } from '../in-flight/node-link.js';
import { hasSameRoute } from '../in-flight/partition-routes.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { RequestKeys } from '../sessions/request-keys.js';
import { LeasedReplies, type ReadName } from './leased-replies.js';
import { endOf, NodeLease } from './node-lease.js';
import { ReadDemand } from './read-demand.js';

const MINUS = 0x2d;
/** The most leases that are being asked for at a time. */
const MAX_FETCHES = 4_096;
/** An MGET with a longer reply goes to the nodes, whose flow control paces it. */
const MAX_JOINED_BYTES = 256 * 1024;

export interface HotReadsParts extends GatewayBase {
  readonly router: OperationRouter;
}

/** A read that the gateway sends for itself, to get its reply with a lease. */
interface Fetch {
  readonly name: ReadName;
  readonly hash: number;
  readonly commandId: number;
  readonly flags: number;
  readonly partition: number;
  readonly command: Uint8Array;
}

/** It exists from the first read on. */
interface Memory {
  readonly replies: LeasedReplies;
  readonly demand: ReadDemand;
  /** By cell, the ordinal of its last revocation. */
  readonly revokedAt: Float64Array;
  /** The highest of those. A later entry needs no look at its cells, which mostly misses the processor's cache. */
  lastRevokedAt: number;
}

export class HotReads {
  /** The reply that {@link find} has found. It is valid until the next call. */
  readonly reply = { buffer: NO_BYTES, offset: 0, length: 0 };
  private memory: Memory | undefined = undefined;
  private routing: RoutingTable | undefined = undefined;
  /** By store id, the result of {@link servedLevels}. */
  private storeLevels = NO_BYTES;
  private leases = new Map<NodeLink, NodeLease>();
  /** By partition, the lease at its primary. */
  private leaseOf: readonly (NodeLease | undefined)[] = [];
  private unsent: Fetch[] = [];
  private fetches = 0;
  /** NaN until the clock has been read for the current input. */
  private nowMs = NaN;
  private readonly writer = new ReplyWriter(0);
  private readonly joined = new ReplyWriter(0);
  /** For each key of the current read, 1 if it is missing. */
  private missing = new Uint8Array(64);
  private readonly get: StorageCommand;
  private readonly mget: StorageCommand;

  constructor(private readonly parts: HotReadsParts) {
    this.get = parts.commands.byName('get') as StorageCommand;
    this.mget = parts.commands.byName('mget') as StorageCommand;
  }

  get usedBytes(): number {
    return this.memory?.replies.usedBytes ?? 0;
  }

  /** A lease must hold at a time after the read has arrived. The turn may have begun before that, and before a freeze. */
  beginInput(): void {
    this.nowMs = NaN;
  }

  /** Returns true if {@link reply} answers the client's next command, which must have been admitted. */
  find(session: GatewaySession, command: StorageCommand, request: Request, keys: RequestKeys): boolean {
    if ((command.dependsOnlyOnValue !== true && command !== this.mget) || !this.serves(session)) return false;
    if (Number.isNaN(this.nowMs)) this.nowMs = this.parts.clock.monotonicMs();
    const memory = this.openMemory();
    const { statistics } = this.parts;
    statistics.leasableReads++;
    const isFound =
      command === this.mget
        ? this.findEach(memory, session, request, keys)
        : memory.replies.select(command.id, session, request, 1, request.count) &&
          this.findOne(memory, session, command, request, 1, keys.partitions[0]);
    if (!isFound || session.schedule.mayUse(keys)) return false;
    statistics.hotReads++;
    for (let i = 0; i < keys.count; i++) {
      (this.leaseOf[keys.partitions[i]] as NodeLease).countRead(session.storeId, this.missing[i] === 1);
      memory.demand.onHit();
    }
    return true;
  }

  /** Asks for the leases that the turn's reads have shown to be needed. Call this before the router is flushed. */
  endTurn(): void {
    if (this.unsent.length === 0) return;
    for (const fetch of this.unsent) this.send(fetch);
    this.unsent = [];
  }

  /** Handles a REVOCATIONS frame. Throws DecodeError. */
  onRevocations(link: NodeLink, frame: Uint8Array): void {
    const revocations = decodeRevocations(frame);
    const lease = this.leases.get(link);
    if (lease === undefined || revocations.link !== link.incarnation) return;
    const ordinal = this.parts.router.operations.nextOrdinal();
    for (const cell of revocations.cells) {
      if (cell === NODE_CELL) lease.voidBefore = ordinal;
      else this.revoke(cell, ordinal);
    }
    this.memory?.demand.onRevoked(revocations.cells.length);
    lease.follow(revocations, ordinal);
  }

  /** Call this before the nodes are asked for their statistics, so that those include the reads so far. */
  reportReads(): void {
    this.sweep(Infinity);
  }

  sweep(nowMs: number): void {
    for (const lease of this.leases.values()) lease.sweep(nowMs);
    if (this.memory?.replies.limitBytes !== this.parts.options.hotReadBytes) this.memory = undefined;
  }

  /** Call this after the router has applied the table. */
  onTable(routing: RoutingTable): void {
    const { router, options } = this.parts;
    const { routing: before } = this;
    const { stores, featureLevel } = routing.table;
    if (options.mode === 'standalone' || options.storageNodeId !== undefined || !isUsed('hotReads', featureLevel))
      return;
    this.routing = routing;
    this.storeLevels = new Uint8Array(Math.max(...stores.map(({ id }) => id)) + 1);
    for (const store of stores.filter(allowsHotReads)) this.storeLevels[store.id] = servedLevels(store);
    const links = [...router.links.byNode.values()];
    this.leases = new Map(links.map((link) => [link, this.leases.get(link) ?? new NodeLease(link)]));
    this.leaseOf = Array.from(routing.servingOf, (node) => this.leases.get(router.links.at(node) as NodeLink));
    if (before?.table.clusterId === routing.table.clusterId) this.revokeChanged(before, routing);
    else this.memory = undefined;
  }

  /** An erasure changes its store's definition, so this also frees the erased values. */
  private revokeChanged(before: RoutingTable, routing: RoutingTable): void {
    const ordinal = this.parts.router.operations.nextOrdinal();
    for (let partition = 0; partition < routing.partitionCount; partition++)
      if (!hasSameRoute(before, routing, partition)) this.revoke(partitionCell(partition), ordinal);
    for (const { id } of before.table.stores)
      if (!hasSameStore(before, routing, id)) this.revoke(storeCell(id), ordinal);
  }

  /** A revoked store's entries are freed at once, because evicting them later would count against new leases. */
  private revoke(cell: number, ordinal: number): void {
    const { memory } = this;
    if (memory === undefined) return;
    memory.revokedAt[cell] = memory.lastRevokedAt = ordinal;
    if (cell >= storeCell(0) && cell < partitionCell(0)) memory.replies.clear(cell - storeCell(0));
  }

  private serves({ storeId, levelFlags, tracking, schedule }: GatewaySession): boolean {
    const levels = storeId < this.storeLevels.length ? this.storeLevels[storeId] : 0;
    if ((levels & (1 << consistencyOf(levelFlags))) === 0 || this.parts.options.hotReadBytes === 0) return false;
    return tracking === undefined && !schedule.isGathering;
  }

  private openMemory(): Memory {
    if (this.memory !== undefined) return this.memory;
    const demand = new ReadDemand();
    const replies = new LeasedReplies(this.parts.options.hotReadBytes, this.parts.rng.nextU32(), () =>
      demand.onEvicted(),
    );
    return (this.memory = { replies, demand, revokedAt: new Float64Array(LEASE_CELLS), lastRevokedAt: 0 });
  }

  /** Joins the entries of GET. They are all valid at one moment, so the reply is atomic. */
  private findEach(memory: Memory, session: GatewaySession, request: Request, keys: RequestKeys): boolean {
    const { joined, reply } = this;
    const { replies } = memory;
    if (keys.count > this.missing.length) this.missing = new Uint8Array(keys.count);
    joined.reset();
    joined.arrayHeader(keys.count);
    let hasAll = true;
    for (let i = 0; i < keys.count && joined.length <= MAX_JOINED_BYTES; i++) {
      const end = Math.min(request.count, 1 + i + PREFETCH_KEYS);
      if (i % PREFETCH_KEYS === 0 && !replies.prefetch(this.get.id, session, request, 1 + i, end)) return false;
      replies.selectPrefetched(i % PREFETCH_KEYS);
      if (!this.findOne(memory, session, this.get, request, 1 + i, keys.partitions[i])) hasAll = false;
      else if (hasAll) joined.bytes(reply.buffer, reply.offset, reply.length);
    }
    reply.buffer = joined.buffer;
    reply.offset = 0;
    reply.length = joined.length;
    return hasAll && joined.length <= MAX_JOINED_BYTES;
  }

  /** Looks up the selected read, whose key is argument `first`. */
  private findOne(
    memory: Memory,
    session: GatewaySession,
    command: StorageCommand,
    request: Request,
    first: number,
    partition: number,
  ): boolean {
    const { replies } = memory;
    const { storeId, database } = session;
    const { nowMs, reply } = this;
    const lease = this.leaseOf[partition];
    if (lease === undefined) return false;
    if (!replies.find(session) || !this.isValid(memory, lease, storeId, partition)) {
      const hash = replies.hash(database);
      if (!memory.demand.onMiss(hash)) return false;
      if (!lease.use(nowMs) || this.fetches >= MAX_FETCHES) memory.demand.restart(hash);
      else this.plan(replies.selected(session), session, command, { request, first, partition, hash });
      return false;
    }
    if (!lease.use(nowMs)) return false;
    const { isMissing } = replies;
    if (!isMissing && replies.takeTouch(nowMs))
      lease.touch(storeId, database, partition, request.buffer, request.offsets[first], request.lengths[first]);
    this.missing[first - 1] = isMissing ? 1 : 0;
    if (reply.buffer !== replies.entry.buffer) reply.buffer = replies.entry.buffer;
    reply.offset = replies.replyOffset;
    reply.length = replies.replyLength;
    return true;
  }

  private isValid(memory: Memory, lease: NodeLease, storeId: number, partition: number): boolean {
    const { replies, revokedAt } = memory;
    const { ordinal } = replies;
    if (ordinal <= lease.voidBefore || this.nowMs >= replies.endsAtMs) return false;
    if (ordinal > memory.lastRevokedAt) return true;
    return (
      ordinal > revokedAt[replies.cell] &&
      ordinal > revokedAt[storeCell(storeId)] &&
      ordinal > revokedAt[partitionCell(partition)]
    );
  }

  private plan(
    read: ReadName,
    { isResp3 }: GatewaySession,
    { id: commandId, name }: StorageCommand,
    { request, first, partition, hash }: { request: Request; first: number; partition: number; hash: number },
  ): void {
    const { writer } = this;
    const end = commandId === this.get.id ? first + 1 : request.count;
    writer.reset();
    writer.arrayHeader(1 + end - first);
    writer.bulkText(name);
    for (let i = first; i < end; i++) writer.bulk(request.buffer, request.offsets[i], request.lengths[i]);
    writer.u8(LEASE_REQUEST);
    // At QUORUM, the reply waits until its value is committed.
    const flags = consistencyFlags(CONSISTENCY.quorum) | (isResp3 ? OPERATION_FLAGS.resp3 : 0);
    this.unsent.push({ name: read, hash, commandId, flags, partition, command: writer.toBytes() });
    this.fetches++;
  }

  private send({ name, hash, commandId, flags, partition, command }: Fetch): void {
    const { router, clock } = this.parts;
    const { memory } = this;
    if (memory === undefined || router.isSaturated || router.routes.isHeld(partition)) return void this.fetches--;
    const ordinal = router.operations.nextOrdinal();
    const askedAtMs = clock.monotonicMs();
    const onReply = (_position: number, buffer: Uint8Array, offset: number, length: number): void => {
      this.fetches--;
      const grant = buffer[offset] === MINUS ? undefined : readGrant(buffer.subarray(offset, offset + length));
      if (grant === undefined || ordinal < memory.revokedAt[storeCell(name.storeId)]) return;
      const { cell, isMissing, lifetimeMs, reply } = grant;
      memory.replies.add(name, { ordinal, endsAtMs: endOf(askedAtMs, lifetimeMs), cell, isMissing }, reply, askedAtMs);
      memory.demand.restart(hash);
    };
    router.prepare(commandId, flags, name.storeId, name.database, undefined);
    router.setCommand(command);
    router.send({ onReply, countsAsCall: false, failsFast: true, isOwn: true }, 0, partition, askedAtMs);
  }
}

/** Returns a bit for each consistency level whose reads may be answered here. A durable store's node refuses those at ONE. */
function servedLevels({ consistency, durable }: TableStore): number {
  const atOne = durable ? 0 : 1 << CONSISTENCY.one;
  const atDefault = consistency === 'all' ? 0 : 1 << CONSISTENCY.store;
  return atOne | atDefault | (1 << CONSISTENCY.quorum);
}

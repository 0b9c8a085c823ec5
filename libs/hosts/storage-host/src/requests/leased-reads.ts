/** Runs the reads that ask for a lease, and accounts for those that gateways have answered themselves. */
import { ABSENT } from '#libs/commands';
import { allowsHotReads, type RoutingTable } from '#libs/control/cluster';
import { ByteReader } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import type { ReplyWriter } from '#libs/protocol/resp';
import {
  beginReply,
  CONSISTENCY,
  countedReplyBytes,
  decodeLeaseReport,
  endReply,
  MAX_LEASED_REPLY_BYTES,
  readUses,
  REPLY_HEADER_BYTES,
  REPLY_STATUS,
  writeDecline,
  writeGrant,
} from '#libs/protocol/wire';
import type { Call } from '../gateways/call.js';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { NodeStores } from '../node/node-stores.js';
import { isHandover } from '../replication/group-roles.js';
import { levelOf } from '../replication/reply-gate.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { ShardClock } from '../stores/shard-clock.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { OperationExecutor } from './operation-executor.js';
import type { TableView } from './table-view.js';

const MINUS = 0x2d;
const NO_EXPIRY = Number.MAX_SAFE_INTEGER;

export interface LeasedReadsParts {
  readonly executor: OperationExecutor;
  readonly nodeStores: NodeStores;
  readonly table: TableView;
  readonly shardClock: ShardClock;
  readonly statistics: StorageStatistics;
  readonly reply: ReplyWriter;
  readonly rng: Rng;
  routing(): RoutingTable | undefined;
}

export class LeasedReads {
  constructor(private readonly parts: LeasedReadsParts) {}

  /** Handles a LEASE frame. Throws DecodeError. */
  onReport(link: GatewayLink, frame: Uint8Array): void {
    const { nodeStores, table, statistics, shardClock } = this.parts;
    const report = decodeLeaseReport(frame);
    nodeStores.leases.onReport(report, link.transmit, this.parts.rng);
    if (report.uses.length === 0) return;
    const nowMs = shardClock.nowMs();
    readUses(new ByteReader(report.uses), {
      onKey(storeId, database, partition, offset, length) {
        const engine = table.ownership.isServing(partition) ? nodeStores.byId.get(storeId)?.engine : undefined;
        const ref = engine?.find(partition, database, report.uses, offset, length) ?? ABSENT;
        if (ref !== ABSENT) engine?.touch(partition, ref, nowMs);
      },
      onCounts(storeId, hits, misses) {
        const store = nodeStores.byId.get(storeId);
        if (store === undefined) return;
        addReads(statistics, store, hits, misses);
        store.statistics.hotReads += hits + misses;
      },
    });
  }

  /**
   * Writes the reply of an admitted call, which never waits. Returns true if it grants a lease. The reply must then be held
   * until its value is committed.
   */
  run(link: GatewayLink, call: Call, nowMs: number): boolean {
    const { reply } = this.parts;
    const { store } = call;
    const at = reply.length;
    const isGranted = store !== undefined && this.mayLease(call, store, nowMs) && this.grant(link, call, store, nowMs);
    if (!isGranted) {
      reply.truncate(at);
      beginReply(reply);
      writeDecline(reply);
    }
    endReply(reply, at, call.operationId, REPLY_STATUS.executed);
    return isGranted;
  }

  private mayLease(call: Call, store: StoreShards, nowMs: number): boolean {
    const { command, partition, database } = call;
    const { buffer, offsets, lengths } = call.request;
    if (command?.dependsOnlyOnValue !== true || levelOf(call, store) === CONSISTENCY.one) return false;
    if (!allowsHotReads(store.definition) || store.transactions.isLocked(buffer, offsets[1], lengths[1])) return false;
    if (isHandover(this.parts.routing() as RoutingTable, partition)) return false;
    // An entry's expiry is not known until the store's maximum TTL has been applied to it.
    if (store.unwalked.has(partition)) return false;
    if (this.parts.nodeStores.keyspaceEvents?.reportsMisses !== true) return true;
    const ref = store.engine.find(partition, database, buffer, offsets[1], lengths[1]);
    return ref !== ABSENT && !store.isExpired(partition, ref, nowMs);
  }

  private grant(link: GatewayLink, call: Call, store: StoreShards, nowMs: number): boolean {
    const { reply, shardClock, statistics } = this.parts;
    const { leases } = store;
    const { storeId, partition, request } = call;
    const cell = leases.cellOf(storeId, request.buffer, request.offsets[1], request.lengths[1]);
    if (leases.holderFor(link.incarnation, storeId, partition, cell) === undefined) return false;
    const { hits, misses } = store.statistics;
    const replyAt = reply.length + REPLY_HEADER_BYTES;
    const expiresAtMs = this.execute(link, call, store, nowMs);
    const isMissing = store.statistics.misses > misses;
    // No client has asked for this read.
    addReads(statistics, store, hits - store.statistics.hits, misses - store.statistics.misses);
    if (expiresAtMs === undefined || reply.buffer[replyAt] === MINUS) return false;
    const lifetimeMs = expiresAtMs === NO_EXPIRY ? Infinity : shardClock.promiseNotBefore(expiresAtMs);
    // The read can have begun a revocation, by removing what had expired.
    const holder = leases.holderFor(link.incarnation, storeId, partition, cell);
    if (holder === undefined || lifetimeMs <= 0) return false;
    leases.grant(holder, storeId, partition, cell);
    writeGrant(reply, { cell, lifetimeMs, isMissing });
    return true;
  }

  /** Returns the earliest expiry that the read has met. Undefined if it has to wait, or its reply is too long. */
  private execute({ budget }: GatewayLink, call: Call, store: StoreShards, nowMs: number): number | undefined {
    const { executor, reply } = this.parts;
    const replyAt = reply.length + reply.zeroCopyBytes + REPLY_HEADER_BYTES;
    call.commandLength = call.scannedBytes;
    call.maxReplyBytes = MAX_LEASED_REPLY_BYTES;
    store.nextExpiryMs = NO_EXPIRY;
    const outcome = executor.run(call, nowMs, budget);
    const { nextExpiryMs } = store;
    store.nextExpiryMs = -Infinity;
    executor.takeAwaitedKeys();
    const length = reply.length + reply.zeroCopyBytes - replyAt;
    if (length <= MAX_LEASED_REPLY_BYTES) return outcome === 'done' ? nextExpiryMs : undefined;
    budget.onReceipt(countedReplyBytes(length));
    return undefined;
  }
}

function addReads(node: StorageStatistics, { statistics: store }: StoreShards, hits: number, misses: number): void {
  for (const each of [node, store]) {
    each.hits += hits;
    each.misses += misses;
  }
}

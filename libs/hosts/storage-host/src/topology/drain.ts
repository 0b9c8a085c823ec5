/**
 * The graceful exit of a storage node. It keeps serving and reports in its heartbeats that it is draining, until other
 * nodes lead its partitions and no longer need it. It keeps the replicas that their partitions can spare for a while,
 * for its return. It does not wait if waiting cannot help.
 */
import {
  canAgree,
  canSpare,
  type ClusterTable,
  NO_NODE,
  type RoutingTable,
  sharesOf,
  type TablePartition,
} from '#libs/control/cluster';
import type { Clock, Logger } from '#libs/foundation/ports';
import type { NodeStores } from '../node/node-stores.js';
import type { StorageOptions } from '../context/options.js';

/** If no table shows the drain after this time, no coordinator is receiving the heartbeats. */
const COORDINATOR_TIMEOUT_MS = 3_000;
/** With a long drain timeout, this share of it applies instead, so that the drain outlasts a slow election. */
const COORDINATOR_TIMEOUT_SHARE = 1 / 40;
/** After this time without any table, the coordinators or NATS have stopped too. */
const MAX_SILENCE_MS = 30_000;

export interface DrainParts {
  readonly options: Pick<StorageOptions, 'nodeId' | 'drainTimeoutMs'>;
  readonly incarnation: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly stores: Pick<NodeStores, 'hasSeenEpoch' | 'entryHistory'>;
  tableHeardAtMs(): number;
}

export class Drain {
  private startedAtMs = 0;
  private onDone: (() => void) | undefined;
  /** Whether a table has listed this process. */
  private wasListed = false;
  /** Whether a table has shown the drain. A later table may show the node as suspect for a moment. */
  private wasAcknowledged = false;
  /** The partitions that this node has led since it began to drain. */
  private readonly led = new Set<number>();

  constructor(private readonly parts: DrainParts) {}

  get isInProgress(): boolean {
    return this.onDone !== undefined;
  }

  begin(routing: RoutingTable | undefined, onDone: () => void): void {
    this.startedAtMs = this.parts.clock.monotonicMs();
    this.onDone = onDone;
    this.check(routing);
  }

  /** Ends the wait if the drain is finished or cannot finish. Call this with each table and periodically. */
  check(routing: RoutingTable | undefined): void {
    const { onDone } = this;
    const self = this.indexIn(routing);
    if (onDone === undefined) return;
    const left = routing === undefined || self === NO_NODE ? 0 : this.remainingPartitions(routing.table, self);
    const { logger, options } = this.parts;
    const { nodeId } = options;
    this.wasAcknowledged ||= routing?.table.nodes[self]?.status === 'draining';
    // Two owners that stop together must not each count on the other. The tables put their drains in order, so an owner
    // decides only once a table shows its own drain.
    const isOwner = routing !== undefined && self !== NO_NODE && sharesOf(routing.table, nodeId) > 0;
    // If all earlier owners of a partition stop, no other node could supply its history.
    const isNeeded = left > 0 || this.parts.stores.entryHistory?.isSending === true;
    const reason = !isNeeded && (this.wasAcknowledged || !isOwner) ? '' : this.reasonToGiveUp(routing?.table, self);
    if (reason === undefined) return;
    this.onDone = undefined;
    if (left === 0) logger.log('INFO', 'MEMBERSHIP', 'nothing is left to hand over', { nodeId });
    else logger.log('WARN', 'MEMBERSHIP', `of ${left} partitions a copy goes with this node: ${reason}`, { nodeId });
    onDone();
  }

  /**
   * This process hands over the partitions of an earlier process even before it is listed, but not those of a later
   * one.
   */
  private indexIn(routing: RoutingTable | undefined): number {
    const { options, incarnation } = this.parts;
    const index = routing?.nodeIndexOf(options.nodeId) ?? NO_NODE;
    const isListed = index !== NO_NODE && routing?.nodes[index].incarnation === incarnation;
    this.wasListed ||= isListed;
    return isListed || !this.wasListed ? index : NO_NODE;
  }

  /** Returns why further waiting is pointless, or undefined if the drain can still finish. */
  private reasonToGiveUp(table: ClusterTable | undefined, self: number): string | undefined {
    const { clock, options, tableHeardAtMs } = this.parts;
    const { drainTimeoutMs: timeoutMs } = options;
    const waitedMs = clock.monotonicMs() - this.startedAtMs;
    if (table !== undefined && takersOf(table, self).length === 0) return 'no other storage node is up';
    if (waitedMs >= timeoutMs) return `it has not handed them over within ${timeoutMs} ms`;
    const isAnswered = this.wasAcknowledged
      ? Math.min(waitedMs, clock.monotonicMs() - tableHeardAtMs()) < MAX_SILENCE_MS
      : waitedMs < Math.max(COORDINATOR_TIMEOUT_MS, timeoutMs * COORDINATOR_TIMEOUT_SHARE);
    return isAnswered ? undefined : 'no coordinator answers';
  }

  /**
   * Counts the partitions that still need this node:
   * - those that it leads, or led until just now, because its successor may ask it for records;
   * - those that are moving to it, because the coordinators may already have committed the move;
   * - those whose change of owners needs its agreement;
   * - those that cannot spare its replica, provided that another node can take it or enough others can agree without
   *   it. With a durable store, the coordinators remove no stopping owner without a replacement.
   */
  private remainingPartitions(table: ClusterTable, self: number): number {
    // The only storage node has nothing to hand over.
    if (!table.nodes.some(({ role }, index) => role === 'storage-node' && index !== self)) return 0;
    const takers = takersOf(table, self);
    const mayDropReplica = !table.stores.some(({ durable }) => durable);
    const canGo = (owners: readonly number[]): boolean =>
      takers.some((taker) => !owners.includes(taker)) ||
      (mayDropReplica &&
        canAgree(
          table,
          owners.filter((owner) => owner !== self),
        ));
    const isLeft = (partition: TablePartition, index: number): boolean => {
      const { owners, outgoing, primary, epoch, movingTo } = partition;
      if (primary === self) this.led.add(index);
      if (primary === self || movingTo === self || outgoing.includes(self)) return true;
      if (!owners.includes(self)) return false;
      if (this.led.has(index) && !this.parts.stores.hasSeenEpoch(index, epoch)) return true;
      return !canSpare(table, partition, self) && canGo(owners);
    };
    return table.partitions.filter(isLeft).length;
  }
}

/** A suspect node counts, because the copying itself can delay its heartbeats. It is soon either up or down. */
function takersOf({ nodes }: ClusterTable, self: number): readonly number[] {
  return nodes.flatMap(({ role, status }, index) => {
    const isUp = role === 'storage-node' && (status === 'up' || status === 'joining' || status === 'suspect');
    return isUp && index !== self ? [index] : [];
  });
}

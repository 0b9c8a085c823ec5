/**
 * A storage node's way out. It goes on serving, and says in its heartbeats that it drains, until others lead what it led and nobody
 * needs it: copies that partitions do without for a while it keeps, for its return. It does not wait where waiting is of no use.
 */
import {
  canAgree,
  canSpare,
  type ClusterTable,
  NO_NODE,
  type RoutingTable,
  type TablePartition,
} from '#libs/control/cluster';
import type { Clock, Logger } from '#libs/foundation/ports';
import type { NodeStores } from '../node/node-stores.js';
import type { StorageOptions } from '../context/options.js';

/** An order to drain that no table shows after so long: no coordinator hears it. */
const UNHEARD_MS = 3_000;

export interface DrainParts {
  readonly options: Pick<StorageOptions, 'nodeId' | 'drainTimeoutMs'>;
  readonly incarnation: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly stores: Pick<NodeStores, 'hasHeardOf'>;
}

export class Drain {
  private startedAtMs = 0;
  private onDone: (() => void) | undefined;
  /** A table has had this very process as the node. */
  private wasCounted = false;
  /** Partitions that it has led since it began to drain. */
  private readonly led = new Set<number>();

  constructor(private readonly parts: DrainParts) {}

  get isUnderWay(): boolean {
    return this.onDone !== undefined;
  }

  begin(routing: RoutingTable | undefined, onDone: () => void): void {
    this.startedAtMs = this.parts.clock.monotonicMs();
    this.onDone = onDone;
    this.check(routing);
  }

  /** Ends the wait where it is time; called with each table and now and then. */
  check(routing: RoutingTable | undefined): void {
    const { onDone } = this;
    const self = this.indexIn(routing);
    if (onDone === undefined) return;
    const left = routing === undefined || self === NO_NODE ? 0 : this.leftToGive(routing.table, self);
    const reason = left === 0 ? '' : this.whyInVain(routing?.table, self);
    if (reason === undefined) return;
    this.onDone = undefined;
    const { logger, options } = this.parts;
    const { nodeId } = options;
    if (reason === '') logger.log('INFO', 'MEMBERSHIP', 'nothing is left to hand over', { nodeId });
    else logger.log('WARN', 'MEMBERSHIP', `of ${left} partitions a copy goes with this node: ${reason}`, { nodeId });
    onDone();
  }

  /** What an earlier process of the node has left is this one's to hand over, also before it is counted; what a later one has is not. */
  private indexIn(routing: RoutingTable | undefined): number {
    const { options, incarnation } = this.parts;
    const index = routing?.nodeIndexOf(options.nodeId) ?? NO_NODE;
    const isCounted = index !== NO_NODE && routing?.nodes[index].incarnation === incarnation;
    this.wasCounted ||= isCounted;
    return isCounted || !this.wasCounted ? index : NO_NODE;
  }

  /** Undefined while there is hope. */
  private whyInVain(table: ClusterTable | undefined, self: number): string | undefined {
    const { clock, options } = this.parts;
    const { drainTimeoutMs: timeoutMs } = options;
    const waitedMs = clock.monotonicMs() - this.startedAtMs;
    if (table !== undefined && takersOf(table, self).length === 0) return 'no other storage node is up';
    if (waitedMs >= timeoutMs) return `it has not handed them over within ${timeoutMs} ms`;
    const isHeard = table?.nodes[self].status === 'draining';
    return isHeard || waitedMs < UNHEARD_MS ? undefined : 'no coordinator answers';
  }

  /**
   * Partitions that the node leads, or led until a moment ago, since its successor asks it for what it has; that change their owners while it
   * is needed to agree; and those that cannot do without its copy, while there is somebody to take it, or enough others to agree without it.
   */
  private leftToGive(table: ClusterTable, self: number): number {
    // What nobody else is there for stays here.
    if (!table.nodes.some(({ role }, index) => role === 'storage-node' && index !== self)) return 0;
    const takers = takersOf(table, self);
    const canGo = (owners: readonly number[]): boolean =>
      takers.some((taker) => !owners.includes(taker)) ||
      canAgree(
        table,
        owners.filter((owner) => owner !== self),
      );
    const isLeft = (partition: TablePartition, index: number): boolean => {
      const { owners, outgoing, primary, epoch } = partition;
      if (primary === self) this.led.add(index);
      if (primary === self || outgoing.includes(self)) return true;
      if (!owners.includes(self)) return false;
      if (this.led.has(index) && !this.parts.stores.hasHeardOf(index, epoch)) return true;
      return !canSpare(table, partition, self) && canGo(owners);
    };
    return table.partitions.filter(isLeft).length;
  }
}

function takersOf({ nodes }: ClusterTable, self: number): readonly number[] {
  return nodes.flatMap(({ role, status }, index) => {
    const isThere = role === 'storage-node' && (status === 'up' || status === 'joining');
    return isThere && index !== self ? [index] : [];
  });
}

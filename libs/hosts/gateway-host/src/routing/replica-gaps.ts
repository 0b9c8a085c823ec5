/**
 * Finds the partitions that no failover can help, because too many of their replicas have lost entries. The cluster table
 * shows such nodes as up. This only ends waiting: an operation that a primary accepts is never refused because of it.
 */
import { type GapReport, type Heartbeat, type RoutingTable, safeFactors } from '#libs/control/cluster';

export type GapError = 'REPLICAS_LACK_MEMORY' | 'REPLICAS_DAMAGED';

export interface Outage {
  readonly error: GapError;
  /** The nodes whose gaps cause it. */
  readonly nodeIds: readonly string[];
}

export class ReplicaGaps {
  private routing: RoutingTable | undefined;
  /** By node id. Only processes that the table lists have an entry. */
  private readonly reports = new Map<string, GapReport & { readonly incarnation: number }>();
  /** By factor in use, whether its stores need a majority. */
  private needsMajority = new Map<number, boolean>();

  onTable(routing: RoutingTable): void {
    this.routing = routing;
    const safe = safeFactors(routing.table);
    this.needsMajority = new Map(routing.table.stores.map(({ replicas }) => [replicas, safe.includes(replicas)]));
    for (const [nodeId, { incarnation }] of this.reports)
      if (!this.isListed(nodeId, incarnation)) this.reports.delete(nodeId);
  }

  onHeartbeat({ nodeId, incarnation, replication }: Pick<Heartbeat, 'nodeId' | 'incarnation' | 'replication'>): void {
    if (!this.isListed(nodeId, incarnation)) return;
    if (replication?.gaps === undefined) this.reports.delete(nodeId);
    else this.reports.set(nodeId, { ...replication.gaps, incarnation });
  }

  /** Returns the error for a partition that cannot get a primary, or undefined if it can. */
  errorOf(partition: number): GapError | undefined {
    return this.reports.size === 0 ? undefined : this.errorFrom(this.blockersOf(partition));
  }

  /** Summarizes all partitions. Returns undefined if each can get a primary. */
  outage(): Outage | undefined {
    if (this.reports.size === 0) return undefined;
    const nodeIds = [...new Set(this.routing?.table.partitions.flatMap((_, partition) => this.blockersOf(partition)))];
    const error = this.errorFrom(nodeIds);
    return error && { error, nodeIds: nodeIds.toSorted() };
  }

  private errorFrom(nodeIds: readonly string[]): GapError | undefined {
    if (nodeIds.length === 0) return undefined;
    return nodeIds.some((id) => this.reports.get(id)?.lacksMemory) ? 'REPLICAS_LACK_MEMORY' : 'REPLICAS_DAMAGED';
  }

  /**
   * Follows the rules of a promotion. A primary starts all of its groups or none. A group needs one intact replica, or half of
   * each owner set if it has a `safe` store. A sole holder continues with what it has.
   */
  private blockersOf(partition: number): readonly string[] {
    const { table, nodes, reachable } = this.routing as RoutingTable;
    const { owners, outgoing, primary } = table.partitions[partition];
    for (const [factor, needsMajority] of this.needsMajority) {
      if (owners.indexOf(primary) >= factor) continue;
      const sets = [owners.slice(0, factor), outgoing.slice(0, factor)];
      const holders = [...new Set(sets.flat())];
      const hasGap = (node: number): boolean =>
        ((this.reports.get(nodes[node].nodeId)?.factors[partition] ?? 0) & (1 << (factor - 1))) !== 0;
      const intact = (set: readonly number[]): number =>
        set.filter((node) => reachable[node] === 1 && !hasGap(node)).length;
      const isShort = needsMajority && sets.some((set) => set.length > 1 && 2 * intact(set) < set.length);
      const blockers = holders.filter((node) => reachable[node] === 1 && hasGap(node));
      if (blockers.length > 0 && holders.length > 1 && (isShort || intact(holders) === 0))
        return blockers.map((node) => nodes[node].nodeId);
    }
    return [];
  }

  private isListed(nodeId: string, incarnation: number): boolean {
    return this.routing?.nodes[this.routing.nodeIndexOf(nodeId)]?.incarnation === incarnation;
  }
}

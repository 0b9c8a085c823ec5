/**
 * Tracks the partitions that their primaries report as not yet servable. After a failover this lasts a second or two. A
 * longer time indicates a problem that the table does not show, for example that too few owners know their previous
 * state.
 */
import type { Heartbeat, RoutingTable } from '#libs/control/cluster';

export class UnservedPartitions {
  /** By partition, when a primary first reported it as unserved. The primary may have changed since. */
  private readonly sinceMs = new Map<number, number>();

  constructor(private readonly graceMs: number) {}

  /**
   * Records a node's report about the partitions that it leads. A report under another table version is ignored,
   * because it may describe other partitions.
   */
  onHeartbeat({ nodeId, tableVersion, replication }: Heartbeat, routing: RoutingTable, nowMs: number): void {
    if (replication === undefined || tableVersion !== routing.tableVersion) return;
    const index = routing.nodeIndexOf(nodeId);
    if (index < 0) return;
    const unserved = new Set<number>();
    for (const { partition, owners } of replication.lagging) {
      const place = partition < routing.partitionCount ? routing.ownersOf(partition).indexOf(index) : -1;
      if (place >= 0 && ((owners >>> place) & 1) === 1) unserved.add(partition);
    }
    for (const partition of routing.partitionsOf(index)) {
      if (!unserved.has(partition)) this.sinceMs.delete(partition);
      else if (!this.sinceMs.has(partition)) this.sinceMs.set(partition, nowMs);
    }
  }

  get isAny(): boolean {
    return this.sinceMs.size > 0;
  }

  isLong(partition: number, nowMs: number): boolean {
    const sinceMs = this.sinceMs.get(partition);
    return sinceMs !== undefined && nowMs - sinceMs > this.graceMs;
  }
}

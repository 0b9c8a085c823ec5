/**
 * Tracks the partitions that their primaries report as not yet servable. After a failover this lasts a second or two. A
 * longer time indicates a problem that the table does not show, for example that too few owners know their previous
 * state.
 */
import type { Heartbeat, RoutingTable } from '#libs/control/cluster';

export class UnservedPartitions {
  /** By partition, when a primary first and last reported it as unserved. The primary may have changed in between. */
  private readonly reported = new Map<number, { readonly firstMs: number; readonly lastMs: number }>();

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
      if (!unserved.has(partition)) this.reported.delete(partition);
      else this.reported.set(partition, { firstMs: this.reported.get(partition)?.firstMs ?? nowMs, lastMs: nowMs });
    }
  }

  get isAny(): boolean {
    return this.reported.size > 0;
  }

  /** Only the time between reports counts. While tables change quickly, the reports that a partition is served may be ignored. */
  isLong(partition: number): boolean {
    const reported = this.reported.get(partition);
    return reported !== undefined && reported.lastMs - reported.firstMs > this.graceMs;
  }
}

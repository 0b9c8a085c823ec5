/** The latest heartbeat of each member. It supplies the details for cluster views that the table does not contain. */
import { CLUSTER_LIMITS, type Heartbeat, isLive, type RoutingTable, type TableNode } from '#libs/control/cluster';
import type { NodeReport } from '#libs/commands';
import type { Clock } from '#libs/foundation/ports';
import type { DeadlineExtensions } from '#libs/hosts/cluster-member';
import { MISSED_HEARTBEATS } from './leader-report.js';

export class NodeReports {
  private readonly byId = new Map<string, { readonly heartbeat: Heartbeat; readonly atMs: number }>();
  private readonly startedAtMs: number;

  constructor(
    private readonly clock: Clock,
    private readonly heartbeatMs: number,
    private readonly extensions: Pick<DeadlineExtensions, 'isBusy' | 'onHeartbeat'>,
  ) {
    this.startedAtMs = clock.monotonicMs();
  }

  onHeartbeat(heartbeat: Heartbeat): void {
    const { nodeId } = heartbeat;
    this.extensions.onHeartbeat(heartbeat);
    if (this.byId.size >= CLUSTER_LIMITS.maxNodes && !this.byId.has(nodeId)) return;
    this.byId.set(nodeId, { heartbeat, atMs: this.clock.monotonicMs() });
  }

  recentHeartbeatOf(nodeId: string): Heartbeat | undefined {
    return this.isSilent(nodeId) ? undefined : this.byId.get(nodeId)?.heartbeat;
  }

  /**
   * Whether the member's heartbeats are overdue and it is not busy. A member that has never sent one gets the same grace period from this
   * gateway's start.
   */
  isSilent(nodeId: string): boolean {
    const atMs = this.byId.get(nodeId)?.atMs ?? this.startedAtMs;
    const nowMs = this.clock.monotonicMs();
    return nowMs - atMs > MISSED_HEARTBEATS * this.heartbeatMs && !this.extensions.isBusy(nodeId, nowMs);
  }

  /** Whether the member's heartbeats come from a different incarnation than the one in the table. */
  isRestarted({ nodeId, incarnation }: TableNode): boolean {
    return (this.byId.get(nodeId)?.heartbeat.incarnation ?? incarnation) !== incarnation;
  }

  of(nodeId: string): NodeReport | undefined {
    const heartbeat = this.byId.get(nodeId)?.heartbeat;
    return heartbeat && { capacityBytes: heartbeat.stats.limitBytes, capabilities: heartbeat.capabilities };
  }

  /**
   * See `ClusterView`. A node that has not reported under this table may have lagging partitions, so it counts as one.
   */
  laggingUnder({ nodes, tableVersion }: RoutingTable): number {
    let lagging = 0;
    for (const { nodeId, role, status } of nodes) {
      if (role !== 'storage-node' || !isLive(status)) continue;
      const heartbeat = this.byId.get(nodeId)?.heartbeat;
      if (heartbeat === undefined || heartbeat.tableVersion < tableVersion) lagging++;
      else lagging += heartbeat.replication?.laggingCount ?? 0;
    }
    return lagging;
  }

  /** Forgets members that the table no longer has. */
  follow(routing: RoutingTable): void {
    for (const nodeId of this.byId.keys()) if (routing.nodeIndexOf(nodeId) < 0) this.byId.delete(nodeId);
  }
}

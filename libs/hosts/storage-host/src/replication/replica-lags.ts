/** A storage node's reports about its replicas: which owners lag, for coordinators, and how far, for operators. */
import { NO_NODE, type LaggingPartition, type ReplicationStatus, type RoutingTable } from '#libs/control/cluster';
import { groupOf } from '#libs/durability/replication';
import type { NodeStores } from '../node/node-stores.js';
import type { GroupLeadership } from './group-leadership.js';
import { isToLead } from './group-roles.js';
import type { NodeLinks } from './node-links.js';

/** The status of one replica, for operators. */
export interface ReplicaReport {
  readonly nodeId: string;
  /** The age of its oldest unacknowledged frame, and the usual acknowledgement delay. */
  readonly lagMs: number;
  readonly delayMs: number;
  /** The number of groups for which it does not get live records yet. */
  readonly behind: number;
  readonly sentBytes: number;
  /** The number of snapshots begun. */
  readonly copies: number;
  /** Incremented whenever one of its groups has to catch up. */
  readonly catchUps: number;
  /** Whether it has confirmed that it caught up on all groups. This checks every group. */
  isSynced(): boolean;
  /** Whether a large message is being sent to it. */
  readonly isSendingParts: boolean;
}

export function replicaReports({ links }: NodeLinks, nowMs: number): readonly ReplicaReport[] {
  return Array.from(links.values(), ({ peer: nodeId, link, sender }) => {
    const { delayMs, lackingGroups: behind, bytesSent: sentBytes, snapshotsBegun: copies } = link;
    return {
      nodeId,
      lagMs: link.lagMs(nowMs),
      delayMs,
      behind,
      sentBytes,
      copies,
      catchUps: link.catchUps,
      isSynced: () => link.isSynced(),
      isSendingParts: sender.isBusy,
    };
  });
}

/** Yields the partitions that the table assigns to this primary, and that have several owners or a move in progress. */
export function* ledPartitions(routing: RoutingTable | undefined, nodeId: string): Generator<number> {
  const self = routing?.nodeIndexOf(nodeId) ?? NO_NODE;
  if (routing === undefined || self === NO_NODE) return;
  for (const partition of routing.partitionsOf(self)) if (isToLead(routing, partition, self)) yield partition;
}

export class ReplicaLags {
  constructor(
    private readonly nodeId: string,
    private readonly stores: NodeStores,
    private readonly leadership: GroupLeadership,
    private readonly links: NodeLinks,
  ) {}

  /** Reports the lagging partitions among those that this node is to lead. */
  of(routing: RoutingTable | undefined): ReplicationStatus {
    const lagging: LaggingPartition[] = [];
    if (routing === undefined) return { laggingCount: 0, lagging };
    const factors = [...this.stores.factorsInUse()];
    for (const partition of ledPartitions(routing, this.nodeId)) {
      const owners = this.laggingOwners(routing, partition, factors);
      if (owners !== 0) lagging.push({ partition, epoch: routing.epochOf[partition], owners });
    }
    return { laggingCount: lagging.length, lagging };
  }

  /** Returns a bit mask of the lagging owners, by their index in the owner list. */
  private laggingOwners(routing: RoutingTable, partition: number, factors: readonly number[]): number {
    const { owners } = routing.table.partitions[partition];
    let bits = 0;
    for (let place = 0; place < owners.length; place++) {
      const { nodeId } = routing.nodes[owners[place]];
      for (const factor of factors) if (!this.isHealthy(nodeId, groupOf(partition, factor))) bits |= 1 << place;
    }
    return bits;
  }

  private isHealthy(nodeId: string, group: number): boolean {
    if (nodeId === this.nodeId) return !this.leadership.isUnserved(group);
    const link = this.links.links.get(nodeId)?.link;
    return (
      (link !== undefined && !link.isUnconfirmed && link.hasCaughtUp(group)) || !this.leadership.sendsTo(group, nodeId)
    );
  }
}

/** What a storage node tells of its replicas: to coordinators which owners lag, to people how far. */
import { NO_NODE, type LaggingPartition, type ReplicationStatus, type RoutingTable } from '#libs/control/cluster';
import type { NodeStores } from '../node/node-stores.js';
import type { GroupLeadership } from './group-leadership.js';
import { isShared } from './group-roles.js';
import type { NodeLinks } from './node-links.js';

/** One replica, for people. */
export interface ReplicaReport {
  readonly nodeId: string;
  /** Age of the oldest frame that it has not acknowledged, and how long that takes as a rule. */
  readonly lagMs: number;
  readonly delayMs: number;
  /** Groups of which it does not get what happens yet. */
  readonly behind: number;
  readonly sentBytes: number;
  /** Groups that were copied as a whole. */
  readonly copies: number;
  /** Grows whenever one of its groups has to catch up. */
  readonly catchUps: number;
  /** Whether it has confirmed that it caught up on all groups. This checks every group. */
  isSynced(): boolean;
  /** Whether a large message is on its way to it. */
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

/** Partitions that the table wants a node to lead, of several owners or with one more to come. */
export function* ledPartitions(routing: RoutingTable | undefined, nodeId: string): Generator<number> {
  const self = routing?.nodeIndexOf(nodeId) ?? NO_NODE;
  if (routing === undefined || self === NO_NODE) return;
  for (const partition of routing.partitionsOf(self)) {
    if (isShared(routing, partition) || routing.movingTo[partition] !== NO_NODE) yield partition;
  }
}

export class ReplicaLags {
  constructor(
    private readonly nodeId: string,
    private readonly stores: NodeStores,
    private readonly leadership: GroupLeadership,
    private readonly links: NodeLinks,
  ) {}

  /** What is amiss with the partitions that this node is to lead. */
  of(routing: RoutingTable | undefined): ReplicationStatus {
    const lagging: LaggingPartition[] = [];
    if (routing === undefined) return { laggingCount: 0, lagging };
    for (const partition of ledPartitions(routing, this.nodeId)) {
      const owners = this.laggingOwners(routing, partition);
      if (owners !== 0) lagging.push({ partition, epoch: routing.epochOf[partition], owners });
    }
    return { laggingCount: lagging.length, lagging };
  }

  /** A bit for each place in the list of owners. */
  private laggingOwners(routing: RoutingTable, partition: number): number {
    const groups = this.stores.groupsIn(partition);
    return routing.ownersOf(partition).reduce((bits, owner, place) => {
      const { nodeId } = routing.nodes[owner];
      const isWell = nodeId === this.nodeId ? this.leadership.isServing(partition) : this.isInSync(nodeId, groups);
      return isWell ? bits : bits | (1 << place);
    }, 0);
  }

  private isInSync(nodeId: string, groups: readonly number[]): boolean {
    const link = this.links.links.get(nodeId)?.link;
    return groups.every((group) => !this.leadership.sendsTo(group, nodeId) || link?.hasCaughtUp(group) === true);
  }
}

/**
 * Computes how many owners partitions should have, and why they have fewer. This file holds every limit on replication
 * factors outside a store's own definition: the table's size and the number of storage nodes.
 */
import { isReachable, type ClusterTable } from './cluster-table.js';
import { CLUSTER_LIMITS } from '../limits.js';

export interface ReplicationShortage {
  /** The largest replication factor of any store. */
  readonly wanted: number;
  /** The number of owners per partition that the cluster can provide now. */
  readonly possible: number;
  /** A human-readable reason why `possible` is less than `wanted`; undefined if they are equal. */
  readonly shortage: string | undefined;
}

export interface ReplicationReport extends ReplicationShortage {
  /** Number of partitions with fewer reachable owners than `wanted`. */
  readonly underReplicated: number;
  /** Number of partitions whose owners changed and whose primary has not yet reported that it serves with them. */
  readonly changing: number;
}

/** The parts of a table that determine how many owners its partitions should have. */
export type ReplicationInput = Pick<ClusterTable, 'stores'> & { readonly partitions: { readonly length: number } };

/** Returns how many owners each partition should have. With fewer storage nodes than that, it gets one on each. */
export function wantedOwners(table: ReplicationInput): number {
  return Math.min(largestFactor(table), boundOf(table).replicaCount);
}

/** Returns the smallest replication factor r. Primaries are chosen from the first r owners, which hold every store. */
export function smallestFactor({ stores }: ClusterTable): number {
  return Math.min(CLUSTER_LIMITS.maxOwners, ...stores.map(({ replicas }) => replicas));
}

/** Returns why a store cannot have this many replicas in this cluster, or undefined if it can. */
export function replicasObstacle(table: ClusterTable, replicas: number): string | undefined {
  const { replicaCount, reason } = boundOf(table);
  return replicas <= replicaCount
    ? undefined
    : `replicas ${replicas}: use ${replicaCount === 1 ? '1' : `1 to ${replicaCount}`}; ${reason}`;
}

export function replicationShortage(table: ClusterTable): ReplicationShortage {
  const wanted = largestFactor(table);
  const bound = boundOf(table);
  const holders = table.nodes.filter(
    ({ role, status }) => role === 'storage-node' && status !== 'left' && status !== 'draining',
  );
  const possible = Math.min(wanted, bound.replicaCount, Math.max(1, holders.length));
  return {
    wanted,
    possible,
    shortage: possible === wanted ? undefined : shortageOf(possible, bound, holders.length),
  };
}

export function replicationReport(table: ClusterTable): ReplicationReport {
  const { nodes, partitions } = table;
  const shortage = replicationShortage(table);
  const isThere = (owner: number): boolean => isReachable(nodes[owner].status);
  return {
    ...shortage,
    underReplicated: partitions.filter(({ owners }) => owners.filter(isThere).length < shortage.wanted).length,
    changing: partitions.filter(({ outgoing }) => outgoing.length > 0).length,
  };
}

function shortageOf(possible: number, bound: Bound, holders: number): string {
  return possible === bound.replicaCount ? bound.reason : `storage nodes that may hold copies: ${holders}`;
}

function largestFactor({ stores }: Pick<ClusterTable, 'stores'>): number {
  return Math.max(1, ...stores.map(({ replicas }) => replicas));
}

interface Bound {
  readonly replicaCount: number;
  readonly reason: string;
}

function boundOf({ partitions }: ReplicationInput): Bound {
  const { maxReplicas, maxOwners } = CLUSTER_LIMITS;
  const replicaCount = Math.min(maxOwners, Math.floor(maxReplicas / partitions.length));
  return { replicaCount, reason: `a table of ${partitions.length} partitions has no room for more` };
}

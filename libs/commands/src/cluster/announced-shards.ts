/** The shards and nodes that the CLUSTER commands show to Redis Cluster clients. */
import { SLOT_COUNT } from '#libs/foundation/kernel';
import type { ClusterNodeView, ClusterView, PortShard } from '../context/cluster-view.js';

/** Returns the shards that cluster clients see: those of the cluster ports, or the one shard of the gateways. */
export function announcedShards(cluster: ClusterView): readonly PortShard[] {
  return cluster.portShards?.() ?? [{ ...cluster.announcedShard(), ranges: [[0, SLOT_COUNT - 1]] }];
}

/**
 * Returns the shards for the commands that assign replicas to a node instead of a slot. Ruby's cluster client sends SCAN,
 * KEYS and DBSIZE to one replica of each primary, and a port answers for the slots that it leads. Each port is therefore
 * the only replica of one other port, so that such a client visits every port once.
 */
export function listedShards(cluster: ClusterView): readonly PortShard[] {
  const shards = cluster.portShards?.();
  if (shards === undefined) return announcedShards(cluster);
  const ports = announcedNodes(shards).toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const isReplicated = shards.some(({ replicas }) => replicas.length > 0);
  return ports.map((primary, i) => ({
    primary,
    replicas: isReplicated ? [ports[(i + 1) % ports.length]] : [],
    ranges: rangesOf(primary, shards),
  }));
}

/** Returns the slots that a node leads, in ascending order. */
export function rangesOf(node: ClusterNodeView, shards: readonly PortShard[]): PortShard['ranges'] {
  return shards.flatMap(({ primary, ranges }) => (primary === node ? ranges : [])).toSorted(([a], [b]) => a - b);
}

/** Returns each node of the shards once. */
export function announcedNodes(shards: readonly PortShard[]): ClusterNodeView[] {
  return [...new Set(shards.flatMap(({ primary, replicas }) => [primary, ...replicas]))];
}

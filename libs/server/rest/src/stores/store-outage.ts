/** Finds out, without a request to the storage nodes, whether a store refuses some or all of its keys. */
import { type ClusterTable, isReachable, type TableStore } from '#libs/control/cluster';

export const STORE_OUTAGES = ['unavailable', 'read-only'] as const;
export type StoreOutage = (typeof STORE_OUTAGES)[number];

export interface ClusterFaults {
  readonly refusedStores: readonly string[];
  /** The ids of the nodes that cannot write their logs. */
  readonly refusingDisks: readonly string[];
}

/** Returns the worst state of the store in any partition, or undefined if all of them serve reads and writes. */
export function outageOf(
  { name, replicas, consistency, durable }: Pick<TableStore, 'name' | 'replicas' | 'consistency' | 'durable'>,
  { nodes, partitions }: Pick<ClusterTable, 'nodes' | 'partitions'>,
  { refusedStores, refusingDisks }: ClusterFaults,
): StoreOutage | undefined {
  if (refusedStores.includes(name)) return 'unavailable';
  let outage: StoreOutage | undefined;
  for (const { owners } of partitions) {
    const holders = owners.slice(0, replicas).map((owner) => nodes[owner]);
    const needed = { one: 1, quorum: Math.floor(holders.length / 2) + 1, all: holders.length }[consistency];
    const reachable = holders.filter(({ status }) => isReachable(status));
    if (reachable.length < needed) return 'unavailable';
    const writable = reachable.filter(({ nodeId }) => !refusingDisks.includes(nodeId));
    if (writable.length < Math.max(needed, durable ? 2 : 1)) outage = 'read-only';
  }
  return outage;
}

// A cluster with three replicas and long deadlines.
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { LONG_DEADLINES, PATIENCE_MS } from '../support/patience.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually as eventuallyWithin } from '../support/until.js';

export const TIMEOUT_MS = 4 * PATIENCE_MS;
export const MAKE_SAFE = ['STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum', 'FAILOVER', 'safe'];

export const eventually = (what: string, attempt: () => Promise<void>): Promise<void> =>
  eventuallyWithin(what, attempt, PATIENCE_MS);

export function startReplicated(): Promise<HyperCacheCluster> {
  const environment = { ...LONG_DEADLINES, HC_CLUSTER_REPLICATION_FACTOR: '3' };
  return startCluster({ storageNodes: 3, environment });
}

/** Waits until both other nodes have caught up with the partitions that this node leads. */
export const whenInSync = (source: ServiceProcess): Promise<void> =>
  eventually('the replicas have caught up', async () => {
    const { body } = await source.admin('/metrics');
    expect(body.match(/^hypercache_replication_behind_groups{.*} 0$/gm)).toHaveLength(2);
  });

import { untilReplicated } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { downAfter, LONG_DEADLINES } from '../support/patience.js';

/** Two gateways and three replicas. The failure detector is patient, so this is for cases that need no failover. */
export function usePatientCluster(): () => HyperCacheCluster {
  let cluster: HyperCacheCluster;

  beforeAll(async () => {
    const environment = { ...LONG_DEADLINES, ...downAfter(10_000), HC_REPLICATION_FACTOR: '3', HC_LOG_LEVEL: 'INFO' };
    cluster = await startCluster({ gateways: 2, environment });
    await untilReplicated(cluster.gateways[0].ports.respPort);
  });
  afterAll(() => cluster?.stop());

  return () => cluster;
}

import { untilReplicated } from '../client-cases/target.js';
import { DEFAULT_PARTITIONS, type HyperCacheCluster, startCluster } from '../support/hypercache.js';

/** Gives the current `describe` two gateways and three replicas, with the default settings. */
export function useWorkloadCluster() {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    const environment = { ...DEFAULT_PARTITIONS, HC_REPLICATION_FACTOR: '3' };
    cluster = await startCluster({ gateways: 2, storageNodes: 3, environment, collectsAtStart: true });
    await untilReplicated(cluster.gateways[0].ports.respPort);
  }, 120_000);
  afterAll(() => cluster?.stop());

  const ports = () => cluster.gateways.map((gateway) => gateway.ports.respPort);

  return { cluster: () => cluster, ports };
}

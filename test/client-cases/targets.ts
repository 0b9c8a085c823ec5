// Starts the servers on which the client cases run. Call each function in a `describe`, or at the top level of a spec file.
import {
  type ClusterOptions,
  type HyperCacheCluster,
  type Standalone,
  startCluster,
  startStandalone,
} from '../support/hypercache.js';
import { type AskTarget, type Guarded, PASSWORD, untilReplicated } from './target.js';

/** The time limits allow for 40 MiB values and first scripts on a busy machine. */
const ENVIRONMENT = {
  HC_STORES: '[{"name":"sessions","memory_limit":"64mb"}]',
  HC_REQUEST_TIMEOUT_MS: '15000',
  HC_TRANSACTIONS_MAX_RUN_MS: '5000',
};

export function useStandalone(): AskTarget {
  let standalone: Standalone;
  beforeAll(async () => {
    standalone = await startStandalone(ENVIRONMENT);
  });
  afterAll(() => standalone?.stop());

  async function startGuarded(): Promise<Guarded> {
    const { service, stop } = await startStandalone({ HC_PASSWORD: PASSWORD });
    return { respPort: service.ports.respPort, stop };
  }

  return () => ({ mode: 'standalone', respPorts: [standalone.service.ports.respPort], startGuarded });
}

/** Two gateways and three storage nodes with three replicas. */
export function useCluster(options: ClusterOptions = {}): { target: AskTarget; cluster: () => HyperCacheCluster } {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    const environment = { ...ENVIRONMENT, ...options.environment, HC_REPLICATION_FACTOR: '3' };
    cluster = await startCluster({ ...options, gateways: 2, storageNodes: 3, environment });
    await untilReplicated(cluster.gateways[0].ports.respPort);
  });
  afterAll(() => cluster?.stop());

  async function startGuarded(): Promise<Guarded> {
    const gateway = await cluster.add('gateway', 'gateway-guarded', { HC_PASSWORD: PASSWORD }).start();
    return { respPort: gateway.ports.respPort, stop: async () => void (await gateway.terminate()) };
  }

  return {
    target: () => ({ mode: 'cluster', respPorts: cluster.gateways.map(({ ports }) => ports.respPort), startGuarded }),
    cluster: () => cluster,
  };
}

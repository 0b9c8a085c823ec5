// A replicated cluster serves queues, scripts and two teams while NATS restarts and a storage node is killed.
import { untilReplicated, withRaw } from '../client-cases/target.js';
import { ensureBuilt, type HyperCacheCluster } from '../support/hypercache.js';
import type { ServiceProcess } from '../support/service-process.js';
import { fileNeeds } from '../support/prerequisites.js';
import { queueFailoverCases } from './queue-failover-cases.js';
import { teamCases } from './team-cases.js';
import { MAKE_SAFE, startReplicated, TIMEOUT_MS, whenInSync } from './replicated-cluster.js';

fileNeeds('nats-server');

// A build must not count against the time limit of a test.
ensureBuilt();

const DEFAULT_DEADLINE = { HC_REQUEST_TIMEOUT_MS: '2000' };

describe('a cluster with three replicas', () => {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    cluster = await startReplicated();
  }, TIMEOUT_MS);
  beforeEach(() => cluster.whenReady(), TIMEOUT_MS);
  afterAll(() => cluster?.stop());

  describe('and gateways with the default deadlines', () => {
    let gateways: ServiceProcess[];
    beforeAll(async () => {
      const start = (id: string) => cluster.add('gateway', id, DEFAULT_DEADLINE).start();
      gateways = await Promise.all(['gateway-2', 'gateway-3'].map(start));
      expect(await withRaw(gateways[0].ports.respPort, (raw) => raw.run(...MAKE_SAFE))).toBe('OK');
      await untilReplicated(gateways[0].ports.respPort);
      await Promise.all(cluster.storageNodes.map(whenInSync));
    }, TIMEOUT_MS);

    teamCases(
      () => gateways,
      () =>
        queueFailoverCases(
          () => cluster,
          () => gateways,
        ),
    );
  });
});

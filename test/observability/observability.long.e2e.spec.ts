// The memory that services take without data or clients.
import { startCluster, startStandalone, type HyperCacheCluster, type Standalone } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

describe('an idle service', () => {
  const MAX_IDLE_BYTES = 150 * 1024 * 1024;
  let idle: HyperCacheCluster;
  let standalone: Standalone;

  beforeAll(async () => {
    idle = await startCluster({ gateways: 1, storageNodes: 1, collectsAtStart: true });
    standalone = await startStandalone();
  }, 120_000);
  afterAll(async () => {
    await idle?.stop();
    await standalone?.stop();
  });

  it('takes less than 150 MB of memory', () => {
    const sizes = [...idle.services, standalone.service].map(
      (service) => [service.id, service.residentBytes()] as const,
    );
    expect(sizes).toHaveLength(4);
    expect(sizes.filter(([, bytes]) => bytes > MAX_IDLE_BYTES)).toEqual([]);
  });
});

// A cluster with two gateways and a change feed, for caches with L1.
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { eventually, until } from '../support/until.js';
import { command } from './backend-servers.js';
import { isInMemory, useCaches } from './open-caches.js';

/** Call this in a `describe`. */
export function useTwoGateways() {
  let cluster: HyperCacheCluster;
  const addresses = (): string[] => cluster.gateways.map(({ ports }) => `127.0.0.1:${ports.respPort}`);

  beforeAll(async () => {
    cluster = await startCluster({ gateways: 2, environment: { HC_CLUSTER_REPLICATION_FACTOR: '3' } });
    await cluster.whenReady();
    await command(cluster.gateways[0].ports.respPort, 'store', 'create', 'fed', 'changes', 'keys');
    await eventually('the feed can be read', () =>
      command(cluster.gateways[1].ports.respPort, 'xread', 'streams', '__changes__:fed', '$'),
    );
  }, 120_000);
  afterAll(() => cluster.stop());

  const open = useCaches(() => `hypercache://${addresses().join(',')}/fed?l1=true`);

  async function movesToSecondGateway(signal: 'SIGSTOP' | 'SIGKILL'): Promise<void> {
    const [first] = cluster.gateways;
    const cache = open({ timeout: 5000 });
    const writer = open({ servers: addresses().slice(1), l1: false, publish: false });
    await until('L1 is synced', async () => (await cache.health()).status === 'ok');
    await cache.setMany([
      ['changed', 1],
      ['untouched', 1],
      ['sync', 1],
    ]);
    await writer.delete('sync');
    await until('the feed is read', async () => !(await cache.has('sync')));
    const { l1Resets } = cache.stats();
    await (signal === 'SIGKILL' ? first.kill() : first.signal(signal));
    try {
      await writer.set('changed', 2);
      await until('the change arrives', async () => (await cache.get('changed')) === 2);
      await cache.set('new', 3);
      expect([await writer.get('new'), await isInMemory(cache, 'untouched')]).toEqual([3, true]);
      expect(cache.stats().l1Resets).toBe(l1Resets);
    } finally {
      if (signal === 'SIGSTOP') first.signal('SIGCONT');
    }
  }

  return { cluster: () => cluster, open, movesToSecondGateway };
}

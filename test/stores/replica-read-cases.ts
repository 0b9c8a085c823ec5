// Replica reads with real processes and a real bus.
import { withRaw } from '../client-cases/target.js';
import type { HyperCacheCluster } from '../support/hypercache.js';
import { eventually } from '../support/until.js';

const KEYS = 100;

export function replicaReadCases(cluster: () => HyperCacheCluster): void {
  describe('a store that permits reads by replicas', () => {
    it('serves reads from all owners, and shows each connection its own writes', async () => {
      const port = cluster().gateways[0].ports.respPort;
      await withRaw(port, async (raw) => {
        expect(await raw.run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'one', 'REPLICA-STALENESS-MS', '1000')).toBe(
          'OK',
        );
        for (let i = 0; i < KEYS; i++) {
          expect(await raw.run('SET', `key${i}`, `${i}`)).toBe('OK');
          expect(await raw.run('GET', `key${i}`)).toBe(`${i}`);
        }
      });
      await eventually('all storage nodes have answered reads as replicas', () =>
        withRaw(port, async (raw) => {
          for (let i = 0; i < KEYS; i++) raw.send('GET', `key${i}`);
          for (let i = 0; i < KEYS; i++) expect(await raw.next()).toBe(`${i}`);
          for (const node of cluster().storageNodes) {
            const { body } = await node.admin('/metrics');
            expect(body).toMatch(/^hypercache_replica_reads_total{.*outcome="answered".*} [1-9]/m);
          }
        }),
      );
    });
  });
}

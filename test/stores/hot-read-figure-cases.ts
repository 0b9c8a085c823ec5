// The setting and the metrics of hot reads, with real processes.
import { withRaw } from '../client-cases/target.js';
import type { HyperCacheCluster } from '../support/hypercache.js';
import { eventually } from '../support/until.js';

const ANSWERED = /^hypercache_hot_reads_total{.*outcome="answered".*} [1-9]/m;

export function hotReadFigureCases(cluster: () => HyperCacheCluster): void {
  it('shows hot reads in the metrics, and turns them off at every gateway with CONFIG SET', async () => {
    const [reading, other] = cluster().gateways;
    const metricsOf = async (service): Promise<string> => (await service.admin('/metrics')).body;
    const atOther = async (...command: string[]): Promise<void> =>
      withRaw(other.ports.respPort, async (raw) => expect(await raw.run(...command)).toBe('OK'));
    await atOther('SET', 'shown', 'v');
    await withRaw(reading.ports.respPort, async (raw) => {
      await eventually('the gateway has answered a read, and a write has waited for it', async () => {
        for (let i = 0; i < 100; i++) expect(await raw.run('GET', 'shown')).toBe('v');
        await atOther('SET', 'shown', 'v');
        expect(await metricsOf(reading)).toMatch(ANSWERED);
        const ofNodes = await Promise.all(cluster().storageNodes.map(metricsOf));
        expect(ofNodes.join('')).toMatch(/^hypercache_lease_waits_total{.*store="default".*} [1-9]/m);
      });
      expect(await metricsOf(reading)).toMatch(/^hypercache_hot_read_bytes{.*} [1-9]/m);
      await atOther('CONFIG', 'SET', 'limits.hot_read_bytes', '0');
      await eventually('the gateway has freed its replies', async () =>
        expect(await metricsOf(reading)).toMatch(/^hypercache_hot_read_bytes{.*} 0$/m),
      );
      expect(await raw.run('CONFIG', 'RESETSTAT')).toBe('OK');
      for (let i = 0; i < 100; i++) expect(await raw.run('GET', 'shown')).toBe('v');
      expect(await metricsOf(reading)).not.toMatch(ANSWERED);
      expect(await raw.run('DEL', 'shown')).toBe(1);
    });
    await atOther('CONFIG', 'SET', 'limits.hot_read_bytes', 'default');
  });
}

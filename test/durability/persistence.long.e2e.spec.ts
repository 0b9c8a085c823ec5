// Entries survive a kill -9 in the other sync modes, SHUTDOWN, and kills in a cluster.
import { readdirSync } from 'node:fs';
import { withRaw } from '../client-cases/target.js';
import { type HyperCacheCluster, type Standalone, startCluster, startStandalone } from '../support/hypercache.js';
import { valuesOf } from '../support/read-values.js';
import type { ServiceProcess } from '../support/service-process.js';
import { fileNeeds } from '../support/prerequisites.js';
import { itSurvivesKills, valueOf } from './killed-writes.js';

fileNeeds('nats-server');

describe('a standalone HyperCache', () => {
  let standalone: Standalone | undefined;
  afterEach(async () => {
    await standalone?.stop();
    standalone = undefined;
  });

  itSurvivesKills('everysec', {});
  itSurvivesKills('always', { HC_APPENDFSYNC: 'always' });

  it.each(['NOSAVE', 'SAVE'])(
    'exits with code 0 at SHUTDOWN %s, and keeps the writes before it but none after it',
    async (option) => {
      standalone = await startStandalone();
      const { service } = standalone;
      const exited = service.whenExited();
      await withRaw(service.ports.respPort, async (raw) => {
        raw.write(`SET a 1\r\nSHUTDOWN ${option}\r\nSET a 2\r\n`);
        expect(await raw.untilEnd()).toBe('+OK\r\n');
      });
      expect(await exited).toEqual({ code: 0, signal: null });
      const files = readdirSync(service.dataFolder, { recursive: true });
      expect(files.some((name) => name.endsWith('.ckp'))).toBe(option === 'SAVE');
      await service.start();
      expect(await withRaw(service.ports.respPort, (raw) => raw.run('GET', 'a'))).toBe('1');
    },
    60_000,
  );
});

describe('a storage node of a cluster', () => {
  let cluster: HyperCacheCluster;
  afterEach(() => cluster?.stop());

  it('restarts with its entries, whether it or the whole cluster was killed', async () => {
    cluster = await startCluster({ storageNodes: 2 });
    await cluster.whenReady();
    const port = (): number => cluster.gateways[0].ports.respPort;
    const keys = Array.from({ length: 400 }, (_, i) => i);
    await withRaw(port(), async (raw) => {
      for (const i of keys) raw.send('SET', `0:${i}`, valueOf(0, i));
      for (let i = 0; i < keys.length; i++) expect(await raw.next()).toBe('OK');
    });
    const names = keys.map((i) => `0:${i}`);
    const expectAll = async () => expect(await valuesOf(port(), names, 30_000)).toEqual(keys.map((i) => valueOf(0, i)));
    const again = async (services: readonly ServiceProcess[]): Promise<void> => {
      await Promise.all(services.map((service) => service.kill()));
      await Promise.all(services.map((service) => service.start()));
      await expectAll();
    };
    await again([cluster.storageNodes[0]]);
    await again(cluster.services);
    await again([cluster.storageNodes[1]]);
  }, 180_000);
});

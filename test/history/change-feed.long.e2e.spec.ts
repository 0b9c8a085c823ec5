// A change feed delivers every change once through a kill of a storage node and raises of the replication factor.
import { withRaw } from '../client-cases/target.js';
import {
  HyperCacheCluster,
  ensureBuilt,
  type Standalone,
  startStandalone,
  temporaryFolder,
} from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { LONG_DEADLINES, PATIENCE_MS, withSlowFailureDetector } from '../support/patience.js';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { enableFeed, keyOf, publishedTo, read, set, TIMEOUT_MS } from './change-feed-steps.js';

fileNeeds('nats-server');

// A build must not count against the time limit of a test.
ensureBuilt();

/** Writes keys before, during and after raises to two and three replicas, and returns them. */
async function setWhileRaising(port: number): Promise<readonly string[]> {
  const keys: string[] = [];
  const setMore = async (): Promise<unknown> => keys.push(...(await set(port, keys.length, keys.length + 20)));
  for (const replicas of ['2', '3']) {
    await setMore();
    expect(await withRaw(port, (raw) => raw.run('STORE', 'ALTER', 'default', 'REPLICAS', replicas))).toBe('OK');
    const attempt = async (): Promise<void> => {
      await setMore();
      expect(await withRaw(port, (raw) => raw.run('STORE', 'INFO', 'default'))).not.toContain('raise_status');
    };
    await eventually('the raise is in effect', attempt, PATIENCE_MS);
  }
  await setMore();
  return keys;
}

describe('a change feed', () => {
  let standalone: Standalone | undefined;
  let cluster: HyperCacheCluster | undefined;
  afterEach(async () => {
    await standalone?.stop();
    await cluster?.stop();
    standalone = cluster = undefined;
  });

  it(
    'publishes each change to JetStream once and in order, even if its storage node is killed',
    async () => {
      const nats = await startNatsServer({ args: ['-js'] });
      const environment = { ...LONG_DEADLINES, HC_CHANGES_JETSTREAM: 'true' };
      cluster = new HyperCacheCluster(nats, temporaryFolder(), { storageNodes: 1, environment });
      await cluster.start();
      await cluster.whenReady();
      const { respPort } = cluster.gateways[0].ports;
      await enableFeed(respPort, 'keys');
      const keys = [...(await withSlowFailureDetector(respPort, () => set(respPort, 0, 2_000)))];
      await cluster.storageNodes[0].kill();
      await cluster.storageNodes[0].start();
      await cluster.whenReady();
      keys.push(...(await withSlowFailureDetector(respPort, () => set(respPort, 2_000, 3_000))));

      const published = await publishedTo(nats, keys.length);
      expect(published.map(({ key }) => key).toSorted()).toEqual(keys.toSorted());
      const last = new Map<number, number>();
      for (const { partition, sequence } of published) {
        expect(sequence).toBeGreaterThan(last.get(partition) ?? 0);
        last.set(partition, sequence);
      }
    },
    TIMEOUT_MS,
  );

  it(
    'publishes each change to JetStream once while the replication factor is raised',
    async () => {
      const nats = await startNatsServer({ args: ['-js'] });
      const environment = { ...LONG_DEADLINES, HC_CHANGES_JETSTREAM: 'true' };
      cluster = new HyperCacheCluster(nats, temporaryFolder(), { storageNodes: 2, environment });
      await cluster.start();
      await cluster.whenReady();
      const { respPort } = cluster.gateways[0].ports;
      await enableFeed(respPort, 'keys');
      const keys = await setWhileRaising(respPort);
      expect((await publishedTo(nats, keys.length)).map(({ key }) => key).toSorted()).toEqual(keys.toSorted());
    },
    TIMEOUT_MS,
  );

  it(
    'has the changes from before and after a raise of the replication factor, also after kill -9',
    async () => {
      standalone = await startStandalone(LONG_DEADLINES);
      const { service } = standalone;
      await enableFeed(service.ports.respPort, 'keys');
      const keys = await setWhileRaising(service.ports.respPort);
      await service.kill();
      await service.start();
      expect((await read(service.ports.respPort, '0', keys.length)).map(keyOf).toSorted()).toEqual(keys.toSorted());
      expect(await withRaw(service.ports.respPort, (raw) => raw.run('DBSIZE'))).toBe(keys.length);
    },
    TIMEOUT_MS,
  );
});

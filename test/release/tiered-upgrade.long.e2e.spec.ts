// A tiered store of 0.3.0, the last release whose tier did not survive a restart, keeps its values through a rolling
// upgrade, and can then be replicated.
import { withRaw } from '../client-cases/target.js';
import { DEFAULT_PARTITIONS, type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { describeWith } from '../support/prerequisites.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { buildRelease, commitOf, RELEASES } from './releases.js';

const RELEASE = RELEASES.find(({ version }) => version === '0.3.0')!;
const KEYS = Array.from({ length: 600 }, (_, i) => `key${i}`);
const WAIT_MS = 60_000;

const valueOf = (key: string): string => key.padEnd(30_000, key);

describeWith(['nats-server', commitOf(RELEASE)], `a tiered store of ${RELEASE.version}`, () => {
  let cluster: HyperCacheCluster;
  afterAll(() => cluster?.stop());

  /** Retries only errors. */
  const run = (store: string, commands: string[][]): Promise<unknown[]> => {
    const attempt = (): Promise<unknown[]> =>
      withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
        const replies: unknown[] = [];
        for (const command of [['SELECT', store], ...commands]) {
          replies.push(await raw.run(...command));
          expect(String(replies.at(-1))).not.toMatch(/^-/);
        }
        return replies.slice(1);
      });
    return eventually(`${commands[0][0]} succeeds`, attempt, WAIT_MS);
  };

  async function expectWhole(): Promise<void> {
    const values = await run(
      'cold',
      KEYS.map((key) => ['GET', key]),
    );
    expect(KEYS.filter((key, at) => values[at] !== valueOf(key))).toEqual([]);
  }

  it('stays whole while each node is upgraded, and after its factor is raised', async () => {
    const environment = { ...DEFAULT_PARTITIONS, HC_REPLICATION_FACTOR: '3', HC_DRAIN_TIMEOUT_MS: '0' };
    cluster = await startCluster({ release: await buildRelease(RELEASE), gateways: 1, storageNodes: 3, environment });
    await cluster.whenReady();
    await run('default', [['STORE', 'CREATE', 'cold', 'ENGINE', 'tiered', 'MAXMEMORY', '2097152']]);
    await run(
      'cold',
      KEYS.map((key) => ['SET', key, valueOf(key)]),
    );
    for (const service of [...cluster.coordinators, ...cluster.storageNodes, ...cluster.gateways]) {
      await service.terminate();
      service.release = ROOT;
      await service.start();
      await cluster.whenReady();
      await expectWhole();
    }
    await run('default', [['STORE', 'ALTER', 'cold', 'REPLICAS', '3'], ['SAVE']]);
    await cluster.storageNodes[0].kill();
    await cluster.storageNodes[0].start();
    await expectWhole();
  }, 900_000);
});

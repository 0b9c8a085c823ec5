// A cluster is updated node by node while clients use it. HC_PREVIOUS_RELEASE names the built checkout of the release that it begins
// with; without it that is this one, told to work at the first feature level. The tests run in their order on one cluster.
import { FEATURE_LEVEL, FIRST_FEATURE_LEVEL } from '#libs/control/cluster';
import { withRaw } from './client-cases/target.js';
import { type HyperCacheCluster, startCluster } from './support/hypercache.js';
import type { ServiceProcess } from './support/service-process.js';
import { ROOT } from './support/source-tree.js';
import { eventually, until } from './support/until.js';

const RELEASE = process.env['HC_PREVIOUS_RELEASE'];
const EARLIER_LEVEL = String(RELEASE === undefined ? FIRST_FEATURE_LEVEL : FEATURE_LEVEL - 1);
const LEVEL = String(FEATURE_LEVEL);
const KEYS = 200;
/** Half of the keys have the prefix that a new cluster of this release keeps together. */
const keyOf = (i: number): string => (i % 2 === 0 ? `key${i}` : `bull:${i}`);

let cluster: HyperCacheCluster;
/** Of every key. */
let value = '';

beforeAll(async () => {
  cluster = await startCluster({
    coordinators: 3,
    gateways: 2,
    storageNodes: 3,
    environment: {
      HC_REPLICATION_FACTOR: '3',
      // Storage nodes keep what they have: others have copies.
      HC_DRAIN_TIMEOUT_MS: '0',
      ...(RELEASE === undefined && { HC_FEATURE_LEVEL: EARLIER_LEVEL }),
    },
    ...(RELEASE !== undefined && { release: RELEASE }),
  });
  await cluster.whenReady();
  await run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum');
}, 120_000);
afterAll(() => cluster?.stop());

const run = (...words: string[]): Promise<unknown> =>
  withRaw(cluster.gateways[1].ports.respPort, (raw) => raw.run(...words));

/** Reads every key through one gateway, and writes it anew through the other. */
async function useAll(next: string): Promise<void> {
  const [reader, writer] = cluster.gateways.map(({ ports }) => ports.respPort);
  await eventually(`every key is "${value}"`, () =>
    withRaw(reader, async (raw) => {
      for (let i = 0; i < KEYS; i++) raw.send('GET', keyOf(i));
      for (let i = 0; i < KEYS; i++) expect(await raw.next()).toBe(value === '' ? null : value);
    }),
  );
  await eventually('every key is written', () =>
    withRaw(writer, async (raw) => {
      for (let i = 0; i < KEYS; i++) raw.send('SET', keyOf(i), next);
      for (let i = 0; i < KEYS; i++) expect(await raw.next()).toBe('OK');
    }),
  );
  value = next;
}

/** What operators wait for before the next node: any one may go. */
async function whenWell(): Promise<void> {
  await cluster.whenReady();
  await eventually('no copy is missing or lags', async () => {
    const info = String(await run('CLUSTER', 'INFO'));
    expect(info).toContain('hypercache_partitions_under_replicated:0\r\n');
    expect(info).toContain('hypercache_partitions_lagging:0\r\n');
  });
}

/** The node's next process is of this release, over the files of the last one. */
async function update(service: ServiceProcess): Promise<void> {
  await service.terminate();
  service.release = ROOT;
  service.configure({ HC_FEATURE_LEVEL: LEVEL });
  await service.start();
  await whenWell();
  await useAll(`after the update of ${service.id}`);
}

async function killed(service: ServiceProcess): Promise<void> {
  await service.kill();
  await useAll(`without ${service.id}`);
  await service.start();
  await whenWell();
}

async function leader(): Promise<ServiceProcess> {
  let found: ServiceProcess | undefined;
  await until('a coordinator leads', async () => {
    const running = cluster.coordinators.filter((service) => service.running);
    const metrics = await Promise.all(running.map((service) => service.admin('/metrics')));
    found = running.find((_, at) => /^hypercache_raft_is_leader(?:{.*})? 1$/m.test(metrics[at].body));
    return found !== undefined;
  });
  return found as ServiceProcess;
}

async function expectLevel(level: string): Promise<void> {
  await eventually(`the cluster works at feature level ${level}`, async () => {
    expect(String(await run('CLUSTER', 'INFO'))).toContain(`hypercache_feature_level:${level}\r\n`);
  });
}

const eventNames = async (): Promise<string> => JSON.stringify(await run('CLUSTER', 'EVENTS', 'COUNT', '1000'));

describe('a cluster that is updated node by node', () => {
  it('serves while a storage node, a coordinator and a gateway are still of the release before', async () => {
    const { coordinators, storageNodes, gateways } = cluster;
    // The gateway first: it tells the test how the others are.
    for (const service of [gateways[1], ...coordinators.slice(1), ...storageNodes.slice(1)]) await update(service);
    await expectLevel(EARLIER_LEVEL);
    expect(await run('STORE', 'CREATE', 'jobs', 'TOGETHER', 'job:')).toContain('TOGETHER: needs feature level 3');
  }, 120_000);

  it('lets nodes of either release take over from the other, and loses nothing', async () => {
    const [earlier, updated] = cluster.storageNodes;
    await killed(earlier);
    await killed(updated);
    const [coordinator] = cluster.coordinators;
    // The vote goes to either of the two that are left.
    for (let leading = await leader(); leading !== coordinator; leading = await leader()) {
      await leading.kill();
      await leader();
      await leading.start();
    }
    await eventually('it makes changes', async () =>
      expect(await run('STORE', 'CREATE', 'one')).toMatch(/^OK$|already/),
    );
    await coordinator.kill();
    expect(await leader()).not.toBe(coordinator);
    await eventually('changes are made', async () =>
      expect(await run('STORE', 'DROP', 'one')).toMatch(/^OK$|no store/),
    );
    await coordinator.start();
    await cluster.whenReady();
    await expectLevel(EARLIER_LEVEL);
  }, 180_000);

  it('uses what is new once the last nodes are updated, over the files that they have', async () => {
    const { coordinators, storageNodes, gateways } = cluster;
    // A new cluster starts at the first level, so the previous release may have raised it once.
    const raises = (await eventNames()).match(/FeatureLevelRaised/g) ?? [];
    expect(raises.length).toBeLessThanOrEqual(Number(EARLIER_LEVEL) - FIRST_FEATURE_LEVEL);
    for (const service of [coordinators[0], storageNodes[0], gateways[0]]) await update(service);
    await expectLevel(LEVEL);
    const first = await leader();
    await first.kill();
    await leader();
    await eventually('the new leader says so in the log', async () =>
      expect(await eventNames()).toContain('LeaderElected'),
    );
    await first.start();
    await useAll('in the end');
    await eventually('a store can have prefixes', async () =>
      expect(await run('STORE', 'CREATE', 'jobs', 'TOGETHER', 'job:')).toMatch(/^OK$|already/),
    );
  }, 180_000);

  it('refuses a node that does not know it any more, and the node says why', async () => {
    const [service] = cluster.storageNodes;
    await service.terminate();
    service.configure({ HC_FEATURE_LEVEL: EARLIER_LEVEL });
    service.spawn();
    const reason = `the cluster works at feature level ${LEVEL}, and this node at ${EARLIER_LEVEL} at most: start the release that the others run`;
    await until('its log says why', () => service.log().some(({ message }) => message.startsWith(reason)), 60_000);
    await useAll('without it');
    expect(value).toBe('without it');
  }, 120_000);
});

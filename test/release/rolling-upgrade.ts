// A cluster of the newest release is upgraded to the current build node by node, while clients use it. The tests run in order
// on one cluster.
import { join } from 'node:path';
import { FEATURE_LEVEL } from '#libs/control/cluster';
import { withRaw } from '../client-cases/target.js';
import { valuesOf } from '../support/read-values.js';
import { addPoint, ARCHIVE_FOLDER } from './archive.js';
import { restoreBackup, whenReplicated } from './checks.js';
import { RESTORE_TARGET } from './fixture.js';
import { GERMAN_INDEX } from './level-6-writers.js';
import { buildRelease, commitOf, NEWEST_RELEASE } from './releases.js';
import { UpgradeLoad } from './upgrade-load.js';
import { type HyperCacheCluster, startCluster, startStandalone } from '../support/hypercache.js';
import { describeWith } from '../support/prerequisites.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

const RELEASED_LEVEL = NEWEST_RELEASE.featureLevel;
const BUILD_LIMIT_MS = 600_000;
const LIMIT_MS = 360_000;
const KEYS = 200;
/** Half of the keys have the prefix that a new cluster keeps together. */
const keyOf = (i: number): string => (i % 2 === 0 ? `key${i}` : `bull:${i}`);
const ALL_KEYS = Array.from({ length: KEYS }, (_, i) => keyOf(i));
const SET_AND_PUBLISH = "redis.call('PUBLISH', KEYS[1], ARGV[1]) return redis.call('SET', KEYS[1], ARGV[1])";

let cluster: HyperCacheCluster;
let load: UpgradeLoad;
/** The current value of every key. */
let value: string | null;

const run = (...words: string[]): Promise<unknown> =>
  withRaw(cluster.gateways[1].ports.respPort, (raw) => raw.run(...words));

/** Reads every key through one gateway, and overwrites it through the other. */
async function useAllKeys(next: string): Promise<void> {
  const [reader, writer] = cluster.gateways.map(({ ports }) => ports.respPort);
  expect(await valuesOf(reader, ALL_KEYS)).toEqual(ALL_KEYS.map(() => value));
  await eventually('every key is written', () =>
    withRaw(writer, async (raw) => {
      for (let i = 0; i < KEYS; i++) raw.send('SET', keyOf(i), next);
      for (let i = 0; i < KEYS; i++) expect(await raw.next()).toBe('OK');
    }),
  );
  value = next;
}

/** Starts a stopped node on its data folder, with the given build. */
async function startAs(service: ServiceProcess, build: string): Promise<void> {
  service.release = build;
  await service.start();
  await cluster.whenReady();
  await whenReplicated(cluster.gateways[1]);
  // A node that cannot read its files recovers from its peers, so only its log shows the incompatibility.
  expect(service.log().filter((line) => line.level === 'ERROR')).toEqual([]);
}

async function restartAs(service: ServiceProcess, build: string): Promise<void> {
  expect(await service.terminate()).toEqual({ code: 0, signal: null });
  await startAs(service, build);
  await useAllKeys(`after the restart of ${service.id}`);
}

const upgrade = (service: ServiceProcess): Promise<void> => restartAs(service, ROOT);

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

async function expectLevel(level: number): Promise<void> {
  await eventually(`the cluster works at feature level ${level}`, async () => {
    expect(String(await run('CLUSTER', 'INFO'))).toContain(`hypercache_feature_level:${level}\r\n`);
  });
}

const events = async (): Promise<string> => JSON.stringify(await run('CLUSTER', 'EVENTS', 'COUNT', '1000'));

const raises = async (): Promise<number> => (await events()).split('FeatureLevelRaised').length - 1;

/** Messages cross between the gateways in both directions, also those that a storage node relays for a script. */
async function expectMessagesAcross(): Promise<void> {
  const ports = cluster.gateways.map((gateway) => gateway.ports.respPort);
  for (const [at, channel] of ['first', 'second'].entries()) {
    const publish = (...words: string[]) => withRaw(ports[1 - at], (raw) => raw.run(...words));
    await withRaw(ports[at], async (raw) => {
      await raw.run('SUBSCRIBE', channel);
      expect(await publish('PUBLISH', channel, 'plain')).toBe(1);
      expect(await raw.next()).toEqual(['message', channel, 'plain']);
      expect(await publish('EVAL', SET_AND_PUBLISH, '1', channel, 'relayed')).toBe('OK');
      expect(await raw.next()).toEqual(['message', channel, 'relayed']);
    });
  }
}

const archiveFolder = (): string => join(cluster.folder, ARCHIVE_FOLDER);

/** Declares the tests for a cluster with this setting of its partitions. */
export function describeRollingUpgrade(partitions: Record<string, string>): void {
  describeWith(['nats-server', commitOf(NEWEST_RELEASE)], `a rolling upgrade from ${NEWEST_RELEASE.version}`, () =>
    itUpgrades(partitions),
  );
}

function itUpgrades(partitions: Record<string, string>): void {
  let build: string;
  /** The release may have raised the level of its new cluster. */
  let initialRaises: number;

  beforeAll(async () => {
    build = await buildRelease(NEWEST_RELEASE);
    cluster = await startCluster({
      release: build,
      collectsAtStart: true,
      coordinators: 3,
      gateways: 2,
      storageNodes: 3,
      environment: {
        ...partitions,
        HC_REPLICATION_FACTOR: '3',
        // A stopping storage node keeps its partitions, because the other nodes have replicas.
        HC_DRAIN_TIMEOUT_MS: '0',
        // The elections may need many restarts of one coordinator, which would count as flapping.
        HC_CLUSTER_FAILURE_DETECTOR_FLAP_HALF_LIFE_MS: '0',
      },
    });
    await cluster.whenReady();
    await expectLevel(RELEASED_LEVEL);
    expect(await run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum')).toBe('OK');
    load = new UpgradeLoad(cluster.gateways.map(({ ports }) => ports.respPort));
    value = null;
    await useAllKeys('before the upgrade');
    initialRaises = await raises();
    await addPoint(build, cluster.gateways[0], archiveFolder());
  }, BUILD_LIMIT_MS);
  afterAll(() => cluster?.stop());

  it(
    'serves while one node of each role still runs the release',
    async () => {
      const { coordinators, storageNodes, gateways } = cluster;
      await load.during(RELEASED_LEVEL, async () => {
        // The gateway comes first, because the test reads the state of the cluster through it.
        for (const service of [gateways[1], ...coordinators.slice(1), ...storageNodes.slice(1)]) await upgrade(service);
      });
      await expectLevel(RELEASED_LEVEL);
      await expectMessagesAcross();
      expect(await run('STORE', 'CREATE', 'tasks', 'TOGETHER', 'task:')).toBe('OK');
      expect(await run(...`FT.CREATE new PREFIX 1 new: ${GERMAN_INDEX}`.split(' '))).toBe('OK');
    },
    LIMIT_MS,
  );

  it(
    'fails over between storage nodes of both builds, and rolls an upgraded one back',
    async () => {
      await load.during(RELEASED_LEVEL, async () => {
        for (const service of cluster.storageNodes.slice(0, 2)) {
          await service.kill();
          await useAllKeys(`without ${service.id}`);
          await startAs(service, build);
        }
        await upgrade(cluster.storageNodes[1]);
      });
    },
    LIMIT_MS,
  );

  it(
    'fails over between coordinators of both builds, and rolls an upgraded one back',
    async () => {
      const [released] = cluster.coordinators;
      await load.during(RELEASED_LEVEL, async () => {
        // Either of the two remaining coordinators can win an election.
        for (let leading = await leader(); leading !== released; leading = await leader()) {
          await leading.kill();
          await leader();
          await leading.start();
        }
        await eventually('the released leader creates a store', async () =>
          expect(await run('STORE', 'CREATE', 'one')).toMatch(/^OK$|already/),
        );
        await released.kill();
        const upgraded = await leader();
        expect(upgraded).not.toBe(released);
        await eventually('the upgraded leader drops the store', async () =>
          expect(await run('STORE', 'DROP', 'one')).toMatch(/^OK$|no store/),
        );
        await released.start();
        await cluster.whenReady();
        await restartAs(upgraded, build);
      });
      await expectLevel(RELEASED_LEVEL);
      expect(await raises()).toBeLessThanOrEqual(initialRaises);
    },
    LIMIT_MS,
  );

  it(
    'works at the current feature level once the last nodes are upgraded',
    async () => {
      await load.during(RELEASED_LEVEL, async () => {
        for (const service of cluster.services.filter(({ release }) => release === build)) await upgrade(service);
        await expectLevel(FEATURE_LEVEL);
      });
      await eventually('a store can have prefixes', async () =>
        expect(await run('STORE', 'CREATE', 'jobs', 'TOGETHER', 'job:')).toMatch(/^OK$|already/),
      );
      await load.during(FEATURE_LEVEL, async () => {
        const first = await leader();
        await first.kill();
        await leader();
        await eventually('the new leader logs its election', async () =>
          expect(await events()).toContain('LeaderElected'),
        );
        await first.start();
        await useAllKeys('after the upgrade');
      });
    },
    LIMIT_MS,
  );

  it(
    'continues the archive that the release began',
    async () => {
      const { line } = await addPoint(ROOT, cluster.gateways[0], archiveFolder());
      expect(line).toMatch(/^Point 2 /);
      const { service, stop } = await startStandalone(RESTORE_TARGET);
      try {
        await restoreBackup(service, archiveFolder(), '--store', 'default');
        expect(await valuesOf(service.ports.respPort, ALL_KEYS)).toEqual(ALL_KEYS.map(() => value));
      } finally {
        await stop();
      }
    },
    LIMIT_MS,
  );

  if (FEATURE_LEVEL === RELEASED_LEVEL) return;
  it(
    'then refuses a node at an earlier level, which logs the reason',
    async () => {
      const [service] = cluster.storageNodes;
      await service.terminate();
      service.configure({ HC_FEATURE_LEVEL: String(RELEASED_LEVEL) });
      service.spawn();
      const reason = `the cluster works at feature level ${FEATURE_LEVEL}, and this node at ${RELEASED_LEVEL} at most: start the release that the others run`;
      await until(
        'the reason is logged',
        () => service.log().some(({ message }) => message.startsWith(reason)),
        60_000,
      );
      await useAllKeys('without the refused node');
    },
    LIMIT_MS,
  );
}

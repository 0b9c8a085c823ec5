// A cluster of a release is upgraded to the current build node by node, while clients use it. The tests of a release run
// in order on one cluster.
import { join } from 'node:path';
import { FEATURE_LEVEL, FEATURES, FIRST_FEATURE_LEVEL } from '#libs/control/cluster';
import { withRaw } from '../client-cases/target.js';
import { valuesOf } from '../support/read-values.js';
import { addPoint, ARCHIVE_FOLDER } from './archive.js';
import { restoreBackup } from './checks.js';
import { RESTORE_TARGET } from './fixture.js';
import { LEVEL_6_INDEX } from './level-6-writers.js';
import { buildRelease, commitOf, type Release, RELEASES } from './releases.js';
import { UpgradeLoad } from './upgrade-load.js';
import { DEFAULT_PARTITIONS, type HyperCacheCluster, startCluster, startStandalone } from '../support/hypercache.js';
import { describeWith } from '../support/prerequisites.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

const BUILD_LIMIT_MS = 600_000;
const LIMIT_MS = 360_000;
const KEYS = 200;
/** Half of the keys have the prefix that a new cluster keeps together from release 0.2.0 on. */
const keyOf = (i: number): string => (i % 2 === 0 ? `key${i}` : `bull:${i}`);
const ALL_KEYS = Array.from({ length: KEYS }, (_, i) => keyOf(i));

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

/** A restarted node catches up on five stores while the load goes on. */
const CATCH_UP_LIMIT_MS = 60_000;

/** Waits as an operator does before stopping the next node. */
async function whenHealthy(): Promise<void> {
  await cluster.whenReady();
  await eventually(
    'no replica is missing or lags',
    async () => {
      const info = String(await run('CLUSTER', 'INFO'));
      expect(info).toContain('hypercache_partitions_under_replicated:0\r\n');
      expect(info).toContain('hypercache_partitions_lagging:0\r\n');
    },
    CATCH_UP_LIMIT_MS,
  );
}

/** Starts a stopped node on its data folder, with the given build and highest feature level. */
async function startAs(service: ServiceProcess, build: string, level: number): Promise<void> {
  service.release = build;
  service.configure({ HC_FEATURE_LEVEL: String(level) });
  await service.start();
  await whenHealthy();
  // A node that cannot read its files recovers from its peers, so only its log shows the incompatibility.
  expect(service.log().filter((line) => line.level === 'ERROR')).toEqual([]);
}

async function restartAs(service: ServiceProcess, build: string, level: number): Promise<void> {
  expect(await service.terminate()).toEqual({ code: 0, signal: null });
  await startAs(service, build, level);
  await useAllKeys(`after the restart of ${service.id} at level ${level}`);
}

const upgrade = (service: ServiceProcess): Promise<void> => restartAs(service, ROOT, FEATURE_LEVEL);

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

/** Checks that a message crosses between the gateways, and returns the reply of its PUBLISH. */
const publishAcross = (channel: string): Promise<unknown> =>
  withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
    await raw.run('SUBSCRIBE', channel);
    const receivers = await run('PUBLISH', channel, 'm');
    expect(await raw.next()).toEqual(['message', channel, 'm']);
    return receivers;
  });

/** The first node of each role stays on the release until the last step. */
const lastNodes = (): ServiceProcess[] => [cluster.coordinators[0], cluster.storageNodes[0], cluster.gateways[0]];

const archiveFolder = (): string => join(cluster.folder, ARCHIVE_FOLDER);

const createNewIndex = (): Promise<unknown> => run(...`FT.CREATE new PREFIX 1 new: ${LEVEL_6_INDEX}`.split(' '));

function upgradeSteps(release: Release): void {
  /** The oldest release is held at the first level for a while, so that every level is covered. */
  const initialLevel = release === RELEASES[0] ? FIRST_FEATURE_LEVEL : release.featureLevel;
  const hasArchives = initialLevel >= FEATURES.archives;
  let build: string;

  beforeAll(async () => {
    build = await buildRelease(release);
    cluster = await startCluster({
      release: build,
      collectsAtStart: true,
      coordinators: 3,
      gateways: 2,
      storageNodes: 3,
      environment: {
        ...DEFAULT_PARTITIONS,
        HC_REPLICATION_FACTOR: '3',
        // A stopping storage node keeps its partitions, because the other nodes have replicas.
        HC_DRAIN_TIMEOUT_MS: '0',
        // The elections may need many restarts of one coordinator, which would count as flapping.
        HC_CLUSTER_FAILURE_DETECTOR_FLAP_HALF_LIFE_MS: '0',
        HC_FEATURE_LEVEL: String(initialLevel),
      },
    });
    await cluster.whenReady();
    await expectLevel(initialLevel);
    expect(await run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum')).toBe('OK');
    load = new UpgradeLoad(cluster.gateways.map(({ ports }) => ports.respPort));
    value = null;
    await useAllKeys('before the upgrade');
    if (hasArchives) await addPoint(build, cluster.gateways[0], archiveFolder());
  }, BUILD_LIMIT_MS);
  afterAll(() => cluster?.stop());

  it(
    'serves while one node of each role still runs the release',
    async () => {
      const { coordinators, storageNodes, gateways } = cluster;
      await load.during(initialLevel, async () => {
        // The gateway comes first, because the test reads the state of the cluster through it.
        for (const service of [gateways[1], ...coordinators.slice(1), ...storageNodes.slice(1)]) await upgrade(service);
      });
      await expectLevel(initialLevel);
      // A cluster that began with the cluster scope counts the subscribers of both gateways.
      expect(await publishAcross('mixed')).toBe(initialLevel < FEATURES.clusterScope ? 0 : 1);
      expect(await run('STORE', 'CREATE', 'tasks', 'TOGETHER', 'task:')).toMatch(
        initialLevel < FEATURES.together ? 'TOGETHER: needs feature level 3' : /^OK$/,
      );
      expect(await createNewIndex()).toMatch(initialLevel < FEATURES.searchLanguages ? 'needs feature level' : /^OK$/);
    },
    LIMIT_MS,
  );

  it(
    'fails over between storage nodes of both builds, and rolls an upgraded one back',
    async () => {
      await load.during(initialLevel, async () => {
        for (const service of cluster.storageNodes.slice(0, 2)) {
          await service.kill();
          await useAllKeys(`without ${service.id}`);
          await startAs(service, build, initialLevel);
        }
        await upgrade(cluster.storageNodes[1]);
      });
    },
    LIMIT_MS,
  );

  it(
    'fails over between coordinators of both builds',
    async () => {
      const [released] = cluster.coordinators;
      await load.during(initialLevel, async () => {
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
        expect(await leader()).not.toBe(released);
        await eventually('the upgraded leader drops the store', async () =>
          expect(await run('STORE', 'DROP', 'one')).toMatch(/^OK$|no store/),
        );
        await released.start();
        await cluster.whenReady();
      });
      await expectLevel(initialLevel);
      // A new cluster may start at the first level, so the release itself may have raised it.
      const raises = (await events()).match(/FeatureLevelRaised/g) ?? [];
      expect(raises.length).toBeLessThanOrEqual(initialLevel - FIRST_FEATURE_LEVEL);
    },
    LIMIT_MS,
  );

  if (initialLevel < release.featureLevel) {
    it(
      'rises only to the level of the release while nodes still run it',
      async () => {
        await load.during(initialLevel, async () => {
          for (const service of lastNodes()) await restartAs(service, build, release.featureLevel);
        });
        await expectLevel(release.featureLevel);
      },
      LIMIT_MS,
    );
  }

  it(
    'works at the current feature level once the last nodes are upgraded',
    async () => {
      await load.during(release.featureLevel, async () => {
        for (const service of lastNodes()) await upgrade(service);
        await expectLevel(FEATURE_LEVEL);
      });
      await eventually('a store can have prefixes', async () =>
        expect(await run('STORE', 'CREATE', 'jobs', 'TOGETHER', 'job:')).toMatch(/^OK$|already/),
      );
      await eventually('an index can have new options', async () =>
        expect(await createNewIndex()).toMatch(/^OK$|already/),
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

  if (hasArchives) {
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
  }

  if (release.featureLevel < FEATURES.clusterScope) {
    it(
      'counts the subscribers of one gateway until the scope is set',
      async () => {
        expect(await publishAcross('upgraded')).toBe(0);
        await eventually('the scope is set', async () =>
          expect(await run('CONFIG', 'SET', 'cluster.client_scope', 'cluster')).toBe('OK'),
        );
        await eventually('both gateways follow it', async () => expect(await publishAcross('shared')).toBe(1));
      },
      LIMIT_MS,
    );
  }

  it(
    'then refuses a node at an earlier level, which logs the reason',
    async () => {
      const level = Math.min(release.featureLevel, FEATURE_LEVEL - 1);
      const [service] = cluster.storageNodes;
      await service.terminate();
      service.configure({ HC_FEATURE_LEVEL: String(level) });
      service.spawn();
      const reason = `the cluster works at feature level ${FEATURE_LEVEL}, and this node at ${level} at most: start the release that the others run`;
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

export function describeUpgrade(release: Release): void {
  describeWith(['nats-server', commitOf(release)], `a rolling upgrade from ${release.version}`, () =>
    upgradeSteps(release),
  );
}

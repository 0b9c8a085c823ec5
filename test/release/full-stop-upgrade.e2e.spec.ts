// Nodes of the current build are started by mistake beside a running cluster that is too old to mix with them. They must harm
// nothing, and name the way: a full stop. The tests run in order on one cluster.
import { FEATURE_LEVEL, OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { withRaw } from '../client-cases/target.js';
import { workerPort } from '../support/free-port.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { downAfter } from '../support/patience.js';
import { describeWith } from '../support/prerequisites.js';
import type { RawConnection } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { expectChecks, featureLevelOf, getJson, whenReplicated, write } from './checks.js';
import {
  recordContents,
  takeCheckpoint,
  withoutTimes,
  writeAfterCheckpoint,
  writeBeforeCheckpoint,
} from './contents.js';
import type { Check } from './fixture.js';
import { recordLevel4Contents, writeLevel4AfterCheckpoint, writeLevel4BeforeCheckpoint } from './level-4-contents.js';
import { buildRelease, commitOf, RELEASES } from './releases.js';

const RELEASE = RELEASES.findLast(({ featureLevel }) => featureLevel < OLDEST_FEATURE_LEVEL)!;
const BUILD_LIMIT_MS = 600_000;
const LIMIT_MS = 300_000;
const THE_WAY = 'stop all nodes';
/** No other data uses this database. */
const DATABASE = '9';
/** This store has one replica, so a stopped node's keys are in its own folder alone. */
const UNREPLICATED = 'tiered';

let cluster: HyperCacheCluster;
let build: string;
let gateway: ServiceProcess;
let checks: Check[];

const send = <T>(body: (raw: RawConnection) => Promise<T>): Promise<T> => withRaw(gateway.ports.respPort, body);

const errorsOf = (service: ServiceProcess): string[] =>
  service.log().flatMap(({ level, message }) => (level === 'ERROR' ? [message] : []));

async function membersAndOwners() {
  const { nodes } = await getJson<{ nodes: Record<string, string>[] }>(gateway, 'cluster');
  const { partitions } = await getJson<{ partitions: { owners: string[] }[] }>(gateway, 'cluster/partitions');
  return {
    members: Object.fromEntries(nodes.map(({ id, state, version }) => [id, { state, version }])),
    owners: partitions.map(({ owners }) => owners.toSorted()),
  };
}

/** Reads the data, and adds a key to it. */
async function expectServing(key: string, reads = checks): Promise<void> {
  await expectChecks(gateway, reads);
  await send((raw) => write(raw, DATABASE, [['CONSISTENCY', 'QUORUM', 'SET', key, 'written']]));
  checks.push({ database: DATABASE, command: ['CONSISTENCY', 'QUORUM', 'GET', key], reply: 'written' });
}

async function stop(service: ServiceProcess): Promise<void> {
  expect([service.id, await service.terminate()]).toEqual([service.id, { code: 0, signal: null }]);
}

async function startAs(services: readonly ServiceProcess[], checkout: string): Promise<void> {
  for (const service of services) service.release = checkout;
  await Promise.all(services.map((service) => service.start()));
  await cluster.whenReady();
  await whenReplicated(gateway);
  // A node that cannot read its files recovers from its peers, so only its log shows the harm.
  expect(services.flatMap(errorsOf)).toEqual([]);
}

/** Leaves the service running. */
async function expectToWait(service: ServiceProcess): Promise<void> {
  const adminPort = workerPort();
  service.release = ROOT;
  service.configure({ HC_ADMIN_PORT: String(adminPort) });
  service.spawn();
  await until(`${service.id} names the way`, () => errorsOf(service).some((error) => error.includes(THE_WAY)));
  const response = await eventually(`${service.id} has an admin port`, () =>
    fetch(`http://127.0.0.1:${adminPort}/readyz`, { headers: { connection: 'close' } }),
  );
  expect([service.id, response.status]).toEqual([service.id, 503]);
}

async function expectToExit(service: ServiceProcess): Promise<void> {
  service.release = ROOT;
  service.spawn();
  const exit = service.whenExited();
  await until(`${service.id} exits`, () => !service.running);
  expect((await exit).code).toBeGreaterThan(0);
  expect(service.stdout + service.stderr).toContain(THE_WAY);
}

describeWith(['nats-server', commitOf(RELEASE)], `a running cluster of ${RELEASE.version}`, () => {
  beforeAll(async () => {
    build = await buildRelease(RELEASE);
    cluster = await startCluster({
      release: build,
      coordinators: 3,
      environment: {
        ...downAfter(),
        HC_REPLICATION_FACTOR: '3',
        // A stopped storage node keeps its partitions.
        HC_DRAIN_TIMEOUT_MS: '0',
        HC_CLUSTER_REPLACE_AFTER_MS: '86400000',
      },
    });
    await cluster.whenReady();
    [gateway] = cluster.gateways;
    await eventually('the cluster has the level of the release', async () =>
      expect(await featureLevelOf(gateway)).toBe(RELEASE.featureLevel),
    );
    await send(writeBeforeCheckpoint);
    await send(writeLevel4BeforeCheckpoint);
    const checkpointAtMs = await send(takeCheckpoint);
    await send(writeAfterCheckpoint);
    await send(writeLevel4AfterCheckpoint);
    await whenReplicated(gateway);
    const contents = await recordContents(gateway, checkpointAtMs);
    // The checkpoint of a stopping node may trim the change feed.
    checks = [
      ...contents.checks.filter(({ command }) => command[0] !== 'XRANGE').map(withoutTimes),
      ...(await recordLevel4Contents(gateway)),
    ];
  }, BUILD_LIMIT_MS);
  afterAll(() => cluster?.stop());

  it(
    'is not harmed by new nodes, with empty folders or with those of its own nodes',
    async () => {
      const [coordinator, storageNode] = [cluster.coordinators[2], cluster.storageNodes[2]];
      for (const service of [coordinator, storageNode]) await stop(service);
      const before = await eventually('the stopped nodes are no longer up', async () => {
        const now = await membersAndOwners();
        for (const { id } of [coordinator, storageNode]) expect(now.members[id].state).toMatch(/^(?:left|down)$/);
        return now;
      });

      const waiting = [cluster.add('gateway', 'new-gateway'), cluster.add('storage-node', 'new-storage'), storageNode];
      const HC_CLUSTER_COORDINATORS = [...cluster.coordinators.map(({ id }) => id), 'new-coordinator'].join();
      const added = cluster.add('coordinator', 'new-coordinator', { HC_CLUSTER_COORDINATORS });
      await Promise.all([...waiting.map(expectToWait), ...[coordinator, added].map(expectToExit)]);
      // With a fourth voter, the two running coordinators would have no quorum.
      await send((raw) => write(raw, '0', [['STORE', 'CREATE', 'beside-new-nodes']]));
      await expectServing(
        'beside new nodes',
        checks.filter(({ database }) => database !== UNREPLICATED),
      );
      expect(waiting.map(({ running }) => running)).toEqual([true, true, true]);
      // A stopping storage node would normally write a checkpoint.
      await Promise.all(waiting.map((service) => service.terminate()));
      expect(await featureLevelOf(gateway)).toBe(RELEASE.featureLevel);
      expect(await membersAndOwners()).toEqual(before);

      await startAs([coordinator, storageNode], build);
      await expectServing('after the mistake');
    },
    LIMIT_MS,
  );

  it(
    'is upgraded by a full stop, also while a coordinator stays down',
    async () => {
      const { coordinators, storageNodes, gateways } = cluster;
      for (const role of [gateways, storageNodes, coordinators]) await Promise.all(role.map(stop));
      await startAs([...coordinators.slice(1), ...storageNodes, ...gateways], ROOT);
      expect(await featureLevelOf(gateway)).toBeGreaterThanOrEqual(OLDEST_FEATURE_LEVEL);
      await expectServing('after the upgrade');

      await startAs([coordinators[0]], ROOT);
      await eventually('the cluster has the current level', async () =>
        expect(await featureLevelOf(gateway)).toBe(FEATURE_LEVEL),
      );
    },
    LIMIT_MS,
  );
});

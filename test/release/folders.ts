// The check that every released data folder gets: the current build serves each item, and keeps new writes through a restart.
import { join } from 'node:path';
import { FEATURE_LEVEL, OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { withRaw } from '../client-cases/target.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { expectContents, expectRestorable, featureLevelOf, membersOf, run, storeDefinition, words } from './checks.js';
import {
  deploy,
  type Deployment,
  expectCheckpointAndLog,
  type Expected,
  FIXTURES,
  fixturesNamed,
  recordsOf,
  type Topology,
  unpack,
} from './fixture.js';
import { NEWEST_RELEASE } from './releases.js';

export const LIMIT_MS = 300_000;
const RESTARTED_IN_CI = ['standalone', 'cluster'].map((name) => `${NEWEST_RELEASE.version}/${name}.tar.gz`);
const NEW_KEY = 'written-after-upgrade';

/** A cluster that was held at a lower level must lose that setting before it is upgraded. */
function withoutLevel(topology: Topology): Topology {
  const settings = Object.entries(topology.environment).filter(([name]) => name !== 'HC_FEATURE_LEVEL');
  return { ...topology, environment: Object.fromEntries(settings) };
}

/** The expected replies after a new key is written to each database. Change feeds are left out, because they grow. */
function withNewKey(expected: Expected): Expected {
  const checks = expected.checks.flatMap((check) => {
    const { database, command, reply } = check;
    if (command[0] === 'XRANGE' && command[1].startsWith('__changes__:')) return [];
    if (command[0] !== 'DBSIZE') return [check];
    return [
      { database, command, reply: Number(reply) + 1 },
      { database, command: ['GET', NEW_KEY], reply: database },
    ];
  });
  return { ...expected, checks };
}

function expectNoOpenTransactions(node: ServiceProcess): Promise<void> {
  return eventually(`${node.id} has finished every transaction`, async () => {
    const { body } = await node.admin('/metrics');
    const samples = body.match(/^hypercache_transaction(?:s_open|_locks|s_torn_total)\b.*$/gm) ?? [];
    expect(samples.length).toBeGreaterThan(0);
    expect(samples.filter((sample) => !sample.endsWith(' 0'))).toEqual([]);
  });
}

/** The level has risen although the table still has these members. An operator then removes them. */
async function forgetDeadMembers(gateway: ServiceProcess, ids: readonly string[]): Promise<void> {
  expect(await featureLevelOf(gateway)).toBeGreaterThanOrEqual(OLDEST_FEATURE_LEVEL);
  for (const id of ids) {
    expect(await membersOf(gateway)).toMatchObject({ [id]: 'down' });
    const url = `http://127.0.0.1:${gateway.ports.httpPort}/api/v1/cluster/nodes/${id}`;
    const response = await fetch(url, { method: 'DELETE', headers: { connection: 'close' } });
    expect([response.ok, await response.text()]).toEqual([true, expect.any(String)]);
  }
}

/** Writes new keys, kills and starts every service, and then kills one storage node. */
async function expectRestartSurvived(deployment: Deployment, expected: Expected): Promise<void> {
  const { gateway, storageNodes } = deployment;
  await withRaw(gateway.ports.respPort, async (raw) => {
    // Every replica must have the write, because any of them may be the primary after the restart.
    expect(await raw.run('CONSISTENCY', 'ALL')).toBe('OK');
    for (const database of new Set(expected.checks.map((check) => check.database))) {
      expect(await run(raw, ['SELECT', ...words(database)])).toBe('OK');
      expect(await run(raw, ['SET', NEW_KEY, database])).toBe('OK');
    }
  });
  await deployment.kill();
  await deployment.start();
  const written = withNewKey(expected);
  await expectContents(gateway, written);
  const replicated = written.checks.filter(({ database }) =>
    expected.topology.isRaised ? /^\d+$/.test(database) : expected.replicatedStores?.includes(words(database)[0]),
  );
  if (replicated.length > 0) {
    // At the recorded level, ALL, a read needs every replica.
    for (const store of expected.replicatedStores ?? []) {
      const alter = ['STORE', 'ALTER', store, 'CONSISTENCY', 'quorum'];
      expect(await withRaw(gateway.ports.respPort, (raw) => run(raw, alter))).toBe('OK');
    }
    await storageNodes[0].kill();
    await expectContents(gateway, { ...expected, stores: {}, permissions: [], checks: replicated });
  }
}

/** Returns the clusters that were held at level 1, whose replication factor was raised, or that have dead members. */
export const clusterVariants = (): string[] =>
  ['level-1', 'raised', 'dead-members'].flatMap((variant) => fixturesNamed(`cluster-${variant}.tar.gz`));

/** Declares a test for each path in the folder of the fixtures. */
export function itOpensFolders(archives: readonly string[]): void {
  for (const archive of archives) {
    if (RESTARTED_IN_CI.includes(archive)) itRestarts(archive);
    else it(`${archive} opens`, () => expectFolderOpens(archive, false), LIMIT_MS);
  }
}

/** Declares the tests of `inspect`, writes and restarts that {@link itOpensFolders} omits. */
export function itRestartsOtherFolders(archives: readonly string[]): void {
  archives.filter((archive) => !RESTARTED_IN_CI.includes(archive)).forEach(itRestarts);
}

function itRestarts(archive: string): void {
  it(`${archive} opens, accepts writes and survives a restart`, () => expectFolderOpens(archive, true), LIMIT_MS);
}

async function expectFolderOpens(archive: string, restarts: boolean): Promise<void> {
  const { folder, expected } = unpack(join(FIXTURES, archive));
  const deployment = await deploy(ROOT, folder, withoutLevel(expected.topology));
  const { gateway, storageNodes } = deployment;
  try {
    storageNodes.forEach(expectCheckpointAndLog);
    if (restarts && expected.records !== undefined) expect(await recordsOf(storageNodes[0])).toEqual(expected.records);
    await deployment.start();
    await expectContents(gateway, expected);
    await Promise.all(storageNodes.map(expectNoOpenTransactions));
    // Only new clusters get the default prefix `bull:`.
    const together = expected.stores['default']?.['together'] ?? [];
    expect(await storeDefinition(gateway, 'default')).toMatchObject({ together });
    if (expected.topology.clustered) {
      await forgetDeadMembers(gateway, expected.deadMembers ?? []);
      await eventually('the cluster has the current level', async () =>
        expect(await featureLevelOf(gateway)).toBe(FEATURE_LEVEL),
      );
    }

    if (restarts) await expectRestartSurvived(deployment, expected);
    await expectRestorable(gateway, expected);
  } finally {
    await deployment.stop();
  }
}

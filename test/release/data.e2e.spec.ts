// The current build opens the data folders that each release wrote, serves every item, and keeps new writes.
// It also restores their backups and archives.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { ARCHIVE_FIXTURE, ARCHIVE_FOLDER, expectPointsRestored } from './archive.js';
import { expectContents, expectRestorable, featureLevelOf, restoreBackup, run, storeDefinition } from './checks.js';
import {
  BACKUP_ARCHIVE,
  BACKUP_FILE,
  deploy,
  expectCheckpointAndLog,
  FIXTURES,
  fixturesNamed,
  hypercache,
  recordsOf,
  RESTORE_TARGET,
  unpack,
  type Expected,
} from './fixture.js';
import { RELEASES } from './releases.js';

fileNeeds('nats-server');

const LIMIT_MS = 300_000;
const RECOVERY_LIMIT_MS = 60_000;
const NEW_KEY = 'written-after-upgrade';

const FOLDER_FILES = ['standalone.tar.gz', 'cluster.tar.gz', 'cluster-level-1.tar.gz', 'cluster-raised.tar.gz'];
/** From this level on, a storage node saves the whole cluster table. */
const FIRST_RECOVERABLE_LEVEL = 5;
const RECOVERABLE = RELEASES.filter(({ featureLevel }) => featureLevel >= FIRST_RECOVERABLE_LEVEL);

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

describe('released data', () => {
  beforeAll(ensureBuilt, LIMIT_MS);

  it.each(FOLDER_FILES.flatMap((file) => fixturesNamed(file)))(
    '%s opens, accepts writes and survives a restart',
    async (archive) => {
      const { folder, expected } = unpack(join(FIXTURES, archive));
      const deployment = await deploy(ROOT, folder, expected.topology);
      const { gateway, storageNodes } = deployment;
      try {
        storageNodes.forEach(expectCheckpointAndLog);
        if (expected.records !== undefined) expect(await recordsOf(storageNodes[0])).toEqual(expected.records);
        await deployment.start();
        await expectContents(gateway, expected);
        await Promise.all(storageNodes.map(expectNoOpenTransactions));
        // Only new clusters get the default prefix `bull:`.
        const together = expected.stores['default']?.['together'] ?? [];
        expect(await storeDefinition(gateway, 'default')).toMatchObject({ together });
        if ('HC_FEATURE_LEVEL' in expected.topology.environment) {
          expect(await featureLevelOf(gateway)).toBe(expected.featureLevel);
        } else if (expected.featureLevel !== null) {
          expect(await featureLevelOf(gateway)).toBeGreaterThanOrEqual(expected.featureLevel);
        }

        await withRaw(gateway.ports.respPort, async (raw) => {
          // Every replica must have the write, because any of them may be the primary after the restart.
          expect(await raw.run('CONSISTENCY', 'ALL')).toBe('OK');
          for (const database of new Set(expected.checks.map((check) => check.database))) {
            expect(await run(raw, ['SELECT', database])).toBe('OK');
            expect(await run(raw, ['SET', NEW_KEY, database])).toBe('OK');
          }
        });
        await deployment.kill();
        await deployment.start();
        await expectContents(gateway, withNewKey(expected));
        const replicated = withNewKey(expected).checks.filter(({ database }) =>
          expected.topology.isRaised ? /^\d+$/.test(database) : expected.replicatedStores?.includes(database),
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
        await expectRestorable(gateway, expected);
      } finally {
        await deployment.stop();
      }
    },
    LIMIT_MS,
  );

  for (const archive of fixturesNamed('cluster.tar.gz', RECOVERABLE)) {
    it(
      `recovers a lost coordinator from the storage nodes of ${archive}`,
      async () => {
        const { folder, expected } = unpack(join(FIXTURES, archive));
        rmSync(join(folder, 'coordinator-1'), { recursive: true });
        const deployment = await deploy(ROOT, folder, expected.topology);
        const recover = (...flags: string[]) =>
          hypercache(ROOT, 'recover', '--nats-servers', deployment.nats!.url, ...flags);
        try {
          for (const service of deployment.services) service.spawn();
          await eventually('there is a plan', () => recover(), RECOVERY_LIMIT_MS);
          expect(await recover('--yes')).toContain('The coordinators are recovered');
          await Promise.all(deployment.services.map((service) => service.whenReady()));
          await expectContents(deployment.gateway, expected);
        } finally {
          await deployment.stop();
        }
      },
      LIMIT_MS,
    );
  }

  it.each(fixturesNamed(BACKUP_ARCHIVE))(
    '%s is restored completely',
    async (archive) => {
      const { folder, expected } = unpack(join(FIXTURES, archive));
      const deployment = await deploy(ROOT, folder, { clustered: false, environment: RESTORE_TARGET });
      try {
        await deployment.start();
        await restoreBackup(deployment.gateway, join(folder, BACKUP_FILE));
        await expectContents(deployment.gateway, expected);
      } finally {
        await deployment.stop();
      }
    },
    LIMIT_MS,
  );

  it.each(fixturesNamed(ARCHIVE_FIXTURE))(
    '%s is restored to each of its points',
    async (archive) => {
      const { folder, expected } = unpack(join(FIXTURES, archive));
      const deployment = await deploy(ROOT, folder, { clustered: false, environment: RESTORE_TARGET });
      try {
        await deployment.start();
        await expectPointsRestored(deployment.gateway, join(folder, ARCHIVE_FOLDER), expected);
      } finally {
        await deployment.stop();
      }
    },
    LIMIT_MS,
  );

  it(
    'keeps its placement if the settings list other prefixes, also after the coordinator’s folder is lost',
    async () => {
      const { folder, expected } = unpack(join(FIXTURES, '0.1.0/standalone.tar.gz'));
      const deployment = await deploy(ROOT, folder, expected.topology);
      const { gateway } = deployment;
      const expectDefaultStore = async (warning: string): Promise<void> => {
        await deployment.start();
        const checks = expected.checks.filter(
          ({ database, command }) => /^\d+$/.test(database) && !['ACL', 'CONFIG'].includes(command[0]),
        );
        await expectContents(gateway, { ...expected, stores: { default: { together: [] } }, logins: [], checks });
        expect(gateway.log()).toContainEqual(
          expect.objectContaining({ level: 'WARN', message: expect.stringContaining(warning) }),
        );
      };
      try {
        // The empty prefix would move every key.
        gateway.configure({ HC_STORES: '[{"name": "default", "together": [""]}]' });
        await expectDefaultStore('has together [] and keeps it');
        await deployment.kill();
        rmSync(join(gateway.dataFolder, 'coordinator'), { recursive: true });
        gateway.configure({ HC_PERSISTENCE_ACCEPT_LOSS: 'yes' });
        await expectDefaultStore('keeps the together prefixes [] of the entries in the data folders');
      } finally {
        await deployment.stop();
      }
    },
    LIMIT_MS,
  );
});

// The current build opens the data folders that each release wrote, serves every item, and keeps new writes.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { ensureBuilt } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';
import { expectContents, featureLevelOf, run, storeDefinition } from './checks.js';
import { deploy, expectCheckpointAndLog, FIXTURES, releases, unpack, type Expected } from './fixture.js';

const LIMIT_MS = 180_000;
const NEW_KEY = 'written-after-upgrade';

const archives = releases().flatMap((release) =>
  readdirSync(join(FIXTURES, release))
    .filter((file) => file.endsWith('.tar.gz'))
    .map((file) => `${release}/${file}`),
);

/** What must hold once each database has one more key. A feed is checked only once, since new writes extend it. */
function withNewKey(expected: Expected): Expected {
  const checks = expected.checks.flatMap((check) => {
    const { database, command, reply } = check;
    if (command[0] === 'XRANGE') return [];
    if (command[0] !== 'DBSIZE') return [check];
    return [
      { database, command, reply: Number(reply) + 1 },
      { database, command: ['GET', NEW_KEY], reply: database },
    ];
  });
  return { ...expected, checks };
}

describe('released data', () => {
  beforeAll(ensureBuilt, LIMIT_MS);

  it.each(archives)(
    '%s opens, accepts writes and survives a restart',
    async (archive) => {
      const { folder, expected } = unpack(join(FIXTURES, archive));
      const deployment = await deploy(ROOT, folder, expected.topology);
      const { gateway, storageNodes } = deployment;
      try {
        storageNodes.forEach(expectCheckpointAndLog);
        await deployment.start();
        await expectContents(gateway, expected);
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
        await expectDefaultStore('was created with together [] and keeps it');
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

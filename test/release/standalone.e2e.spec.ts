// The current build opens the data folder of each release's standalone server.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { OLDEST_FEATURE_LEVEL } from '#libs/control/cluster';
import { ensureBuilt } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';
import { expectContents } from './checks.js';
import { deploy, FIXTURES, fixturesNamed, unpack } from './fixture.js';
import { itOpensFolders, LIMIT_MS } from './folders.js';

beforeAll(ensureBuilt, LIMIT_MS);

itOpensFolders(fixturesNamed('standalone.tar.gz'));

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

it('refuses a setting that holds the feature level below the oldest one, and gives the upgrade step', async () => {
  const { folder, expected } = unpack(join(FIXTURES, '0.1.0/standalone.tar.gz'));
  const { gateway, stop } = await deploy(ROOT, folder, expected.topology);
  try {
    gateway.configure({ HC_FEATURE_LEVEL: String(OLDEST_FEATURE_LEVEL - 1) });
    gateway.spawn();
    expect((await gateway.whenExited()).code).toBeGreaterThan(0);
    expect(gateway.stdout + gateway.stderr).toMatch(/feature_level.*stop all nodes/i);
  } finally {
    await stop();
  }
});

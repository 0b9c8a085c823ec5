// The current build restores the backups and archives of each release, with the settings that their stores had.
import { join } from 'node:path';
import { ensureBuilt } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';
import { ARCHIVE_FIXTURE, ARCHIVE_FOLDER, expectPointsRestored } from './archive.js';
import { expectContents, restoreBackup } from './checks.js';
import { BACKUP_ARCHIVE, BACKUP_FILE, deploy, FIXTURES, fixturesNamed, restoreTargetOf, unpack } from './fixture.js';
import { LIMIT_MS } from './folders.js';

beforeAll(ensureBuilt, LIMIT_MS);

it.each(fixturesNamed(BACKUP_ARCHIVE))(
  '%s is restored completely',
  async (archive) => {
    const { folder, expected } = unpack(join(FIXTURES, archive));
    const deployment = await deploy(ROOT, folder, restoreTargetOf(expected));
    try {
      await deployment.start();
      await restoreBackup(deployment.gateway, join(folder, BACKUP_FILE), '--allow-weaker');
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
    const deployment = await deploy(ROOT, folder, restoreTargetOf(expected));
    try {
      await deployment.start();
      await expectPointsRestored(deployment.gateway, join(folder, ARCHIVE_FOLDER), expected, '--allow-weaker');
    } finally {
      await deployment.stop();
    }
  },
  LIMIT_MS,
);

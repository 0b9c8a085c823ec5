// Every name that the user docs of the newest release show still exists, unless it was removed on purpose. Additions are allowed.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { readText, ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { FIXTURES } from './fixture.js';
import { readLibrary } from './library-surface.js';
import { NEWEST_RELEASE } from './releases.js';
import {
  COMMAND_IDS_FILE,
  readCli,
  readCommandIds,
  readEndpoints,
  readTables,
  startUsedCluster,
  SURFACE_FILE,
  type Surface,
} from './surface.js';

fileNeeds('nats-server');

const LIMIT_MS = 360_000;
/** The names that are gone since the newest release. A setting's variable goes with it. */
const REMOVED = ['scripts.busy_reply_threshold', '--scripts-busy-reply-threshold'];

const recorded = (file: string) => JSON.parse(readFileSync(join(FIXTURES, NEWEST_RELEASE.version, file), 'utf8'));

function expectNothingMissing(part: string, current: Surface): void {
  const released: Surface = recorded(SURFACE_FILE)[part];
  const missing = Object.entries(released).flatMap(([group, items]) =>
    group in current
      ? items
          .filter((item) => !current[group].includes(item) && !REMOVED.includes(item.split(' ')[0]))
          .map((item) => `${group}: ${item}`)
      : [group],
  );
  expect(Object.values(released).flat().length).toBeGreaterThan(0);
  expect(missing).toEqual([]);
}

describe('the released surface', () => {
  beforeAll(ensureBuilt, LIMIT_MS);

  it(
    'keeps its commands, settings, subjects and npm scripts',
    async () => {
      expectNothingMissing('tables', await readTables(ROOT));
    },
    LIMIT_MS,
  );

  it('has an upgrade step for each removed name', () => {
    const unreleased = readText('CHANGELOG.md').split(`\n## ${NEWEST_RELEASE.version}\n`)[0];
    expect(REMOVED.filter((name) => !unreleased.includes(name))).toEqual([]);
  });

  it('keeps the ids of its commands', async () => {
    expect(await readCommandIds(ROOT)).toMatchObject(recorded(COMMAND_IDS_FILE));
  });

  it(
    'keeps the subcommands and flags of the hypercache command',
    async () => expectNothingMissing('cli', await readCli(ROOT)),
    LIMIT_MS,
  );

  it(
    'keeps the exports, methods and options of the cache library and of startServer()',
    () => expectNothingMissing('library', readLibrary(ROOT)),
    LIMIT_MS,
  );

  it(
    'keeps its routes, and the types and labels of its metrics',
    async () => {
      const cluster = await startUsedCluster(ROOT);
      try {
        await eventually('every route and metric is served', async () =>
          expectNothingMissing('endpoints', await readEndpoints(cluster)),
        );
      } finally {
        await cluster.stop();
      }
    },
    LIMIT_MS,
  );
});

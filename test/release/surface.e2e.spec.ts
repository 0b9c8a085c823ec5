// Everything that a release offered still exists under the same name. Additions are allowed.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBuilt } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { FIXTURES, releases } from './fixture.js';
import { readEndpoints, readFlags, readTables, startUsedCluster, type Surface } from './surface.js';

const LIMIT_MS = 180_000;
/** Released items that were wrong, and what must exist in their place. */
const CORRECTED: Readonly<Record<string, string>> = {
  // `promtool check metrics` rejects a gauge with the label `quantile`. The name and the labels are unchanged.
  'storage-node hypercache_store_operation_seconds gauge': 'storage-node hypercache_store_operation_seconds untyped',
};

function expectNothingMissing(part: string, current: Surface): void {
  for (const release of releases()) {
    const released: Surface = JSON.parse(readFileSync(join(FIXTURES, release, 'surface.json'), 'utf8'))[part];
    const missing = Object.entries(released).flatMap(([group, items]) =>
      group in current
        ? items.filter((item) => !current[group].includes(CORRECTED[item] ?? item)).map((item) => `${group}: ${item}`)
        : [group],
    );
    expect(Object.values(released).flat().length).toBeGreaterThan(0);
    expect({ release, missing }).toEqual({ release, missing: [] });
  }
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

  it(
    'keeps the flags of its services, scripts and benchmark suites',
    async () => {
      expectNothingMissing('flags', await readFlags(ROOT));
    },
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

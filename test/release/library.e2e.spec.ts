// The current cache library reads the entries that the library of each release wrote.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBuilt } from '../support/hypercache.js';
import { describeWith } from '../support/prerequisites.js';
import { ROOT } from '../support/source-tree.js';
import { FIXTURES, fixturesNamed } from './fixture.js';
import { BACKENDS, expectEntries, LIBRARY_FILE, startBackend } from './library.js';

const LIMIT_MS = 180_000;

describeWith(['redis-server', 'memcached'], 'released cache entries', () => {
  beforeAll(ensureBuilt, LIMIT_MS);

  it.each(fixturesNamed(LIBRARY_FILE).flatMap((file) => BACKENDS.map((backend) => [file, backend] as const)))(
    '%s is read from %s',
    async (file, backend) => {
      const server = await startBackend(backend, ROOT);
      try {
        await server.load(JSON.parse(readFileSync(join(FIXTURES, file), 'utf8'))[backend]);
        await expectEntries(ROOT, server, !file.startsWith('0.2.0/'));
      } finally {
        await server.stop();
      }
    },
    LIMIT_MS,
  );
});

/** Measures `hypercache import` from a redis-server into a standalone server. */
import { strictEqual } from 'node:assert';
import { join } from 'node:path';
import { BenchProcess } from '../lib/child-process.js';
import { startHyperCache } from '../lib/migration-side.js';
import { LOOPBACK } from '../lib/ports.js';
import { residentBytes } from '../lib/process-usage.js';
import { startRedis } from '../lib/redis-server.js';
import { redisCli } from '../lib/redis-tools.js';
import type { Resources } from '../lib/resources.js';
import { inRoot } from '../lib/root.js';
import { secondsOf, waitFor } from './clients.js';
import type { Figures } from './round.js';

export async function measureImport(keys: number, resources: Resources): Promise<Figures> {
  const folder = resources.temporaryFolder('import');
  const source = await startRedis(resources, ['--enable-debug-command', 'local']);
  await redisCli(source.port, 'DEBUG', 'POPULATE', String(keys), 'key', '100');
  const target = await startHyperCache(false, folder, resources);
  const [from, to] = [source, target].map(({ port }) => `${LOOPBACK}:${port}`);
  const args = [inRoot('dist/apps/cli/src/main.js'), 'import', `redis://${from}`, '--gateways', to];
  args.push('--state-file', join(folder, 'import.json'));
  const logFile = join(folder, 'import.log');
  const importer = BenchProcess.start({ name: 'import', command: process.execPath, args, logFile }, resources);
  let peakBytes = 0;
  const seconds = await secondsOf(() =>
    waitFor('the import', () => {
      peakBytes = Math.max(peakBytes, residentBytes(importer.pid) ?? 0);
      return !importer.isRunning;
    }),
  );
  strictEqual(Number(await redisCli(target.port, 'DBSIZE')), keys);
  return { [`import of ${keys} keys: s`]: seconds, [`import of ${keys} keys: peak MiB`]: peakBytes / 2 ** 20 };
}

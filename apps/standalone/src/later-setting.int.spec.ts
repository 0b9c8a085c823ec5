/** Of a CONFIG SET and a start with another configuration, the later one wins. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '#libs/adapters/logger-pino';
import { loadConfig } from '#libs/server/config';
import { startService } from '#libs/server/service';
import { withRaw } from '../../../test/client-cases/target.js';
import { STANDALONE } from './definition.js';
import { TEST_SETTINGS } from './in-process.support.spec.js';

const logger = createLogger({ level: 'ERROR', bindings: { nodeId: 'test' } });
const folder = mkdtempSync(join(tmpdir(), 'hc-later-setting-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Starts a server, sets `appendfsync` if a value is given, and returns the one in effect. */
async function appendfsync(flag: string, value?: string): Promise<unknown> {
  const env = { ...TEST_SETTINGS, HC_DATA_DIR: folder, HC_PARTITIONS: '4' };
  const config = loadConfig({ argv: ['--appendfsync', flag], env, role: 'standalone' });
  const service = await startService(STANDALONE, config, logger);
  return withRaw(service.report.respPort, async (raw) => {
    await raw.run('SET', 'a', '1');
    if (value !== undefined) expect(await raw.run('CONFIG', 'SET', 'appendfsync', value)).toBe('OK');
    return (await raw.run('CONFIG', 'GET', 'appendfsync'))[1];
  }).finally(() => service.stop());
}

it('runs with the later of CONFIG SET and a changed flag', async () => {
  expect(await appendfsync('everysec', 'no')).toBe('no');
  expect(await appendfsync('everysec')).toBe('no');
  expect(await appendfsync('always')).toBe('always');
  expect(await appendfsync('always', 'no')).toBe('no');
  expect(await appendfsync('always')).toBe('no');
});

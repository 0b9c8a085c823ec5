/** What Prometheus learns about two teams: from the server's own metrics, and from a Redis exporter with a team's URL. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunningService } from '#libs/server/service';
import { Program } from '../../../test/programs/program.js';
import { freePort } from '../../../test/support/free-port.js';
import { describeWith } from '../../../test/support/prerequisites.js';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { eventually } from '../../../test/support/until.js';
import { startInProcess } from './in-process.support.spec.js';

const EXPORTER = 'prometheus-redis-exporter';
const LIMIT_MS = 60_000;
const WRITES = 48;
const folder = mkdtempSync(join(tmpdir(), 'hc-teams-'));
let service: RunningService;
let busy: RawConnection;

async function scrape(port: number): Promise<Record<string, number>> {
  const page = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const samples = page.replaceAll(/,?(node|role)="[^"]*"/g, '').matchAll(/^(\w.*) (\S+)$/gm);
  return Object.fromEntries([...samples].map(([, series, value]) => [series, Number(value)]));
}

async function exported(team: string): Promise<Record<string, number>> {
  const port = await freePort();
  const exporter = new Program([EXPORTER], {
    REDIS_ADDR: `redis://${team}:pw@127.0.0.1:${service.report.respPort}`,
    REDIS_EXPORTER_WEB_LISTEN_ADDRESS: `127.0.0.1:${port}`,
  });
  try {
    await eventually('the exporter listens', () => scrape(port), LIMIT_MS / 4);
    return await scrape(port);
  } finally {
    await exporter.stop();
  }
}

beforeAll(async () => {
  service = await startInProcess({ HC_DATA_DIR: folder });
  busy = await RawConnection.open(service.report.respPort);
  for (const team of ['idle', 'busy']) {
    expect(await busy.run('STORE', 'CREATE', team, 'MAXMEMORY', '1mb', 'POLICY', 'lru')).toBe('OK');
    expect(await busy.run('ACL', 'SETUSER', team, 'on', '>pw', `store=${team}`, '~*', '+@all')).toBe('OK');
  }
  await busy.run('AUTH', 'busy', 'pw');
  for (let i = 0; i < WRITES; i++) {
    await busy.run('SET', `k${i}`, randomBytes(40_000).toString('base64'));
    await busy.run('STRLEN', `k${i}`);
  }
  await busy.run('INCR', `k${WRITES - 1}`);
}, LIMIT_MS);
afterAll(async () => {
  busy.close();
  await service.stop();
  rmSync(folder, { recursive: true });
});

it('labels requests, errors and connections with their store, unless it is default', async () => {
  expect(await scrape(service.report.adminPort)).toMatchObject({
    'hypercache_requests_total{operation="STORE CREATE"}': 2,
    'hypercache_requests_total{operation="SET",store="busy"}': WRITES,
    'hypercache_request_errors_total{operation="INCR",store="busy"}': 1,
    'hypercache_connections{store="busy"}': 1,
    'hypercache_connections{}': 0,
  });
});

describeWith([EXPORTER], 'a Redis exporter', () => {
  it(
    'reports the hits, evictions and commands of a busy team to that team only',
    async () => {
      const [ofIdle, ofBusy] = [await exported('idle'), await exported('busy')];
      expect(ofBusy).toMatchObject({ redis_keyspace_hits_total: WRITES, 'redis_commands_total{cmd="set"}': WRITES });
      expect(ofBusy['redis_evicted_keys_total']).toBeGreaterThan(0);
      expect(ofIdle).toMatchObject({ redis_up: 1, redis_keyspace_hits_total: 0, redis_evicted_keys_total: 0 });
      expect(Object.keys(ofIdle).filter((series) => /cmd="(set|strlen|incr)"/.test(series))).toEqual([]);
      expect(ofIdle['redis_commands_processed_total']).toBeLessThan(WRITES / 2);
    },
    LIMIT_MS,
  );
});

import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { loadConfig } from '#libs/server/config';
import { createLogger } from '#libs/adapters/logger-pino';
import { setUpRest } from '#libs/server/rest';
import { inProcessBuses, startService, type RunningService } from '#libs/server/service';
import { makeApi } from './api.js';
import { greeting } from './greeting.js';
import { StandaloneAppModule } from './standalone.module.js';
import { TEST_SETTINGS } from './in-process.support.spec.js';

let folder: string;
let service: RunningService;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hc-standalone-'));
  const env = { ...TEST_SETTINGS, HC_DATA_DIR: folder, HC_PARTITIONS: '16' };
  const config = loadConfig({ argv: [], env, role: 'standalone' });
  const logger = createLogger({ level: 'ERROR', bindings: { nodeId: 'test' } });
  service = await startService(
    {
      role: 'standalone',
      connectBuses: inProcessBuses,
      modules: [StandaloneAppModule],
      hasBusControllers: true,
      api: makeApi,
      setUpApi: setUpRest,
    },
    config,
    logger,
  );
});
afterAll(async () => {
  await service.stop();
  rmSync(folder, { recursive: true });
});

/** Sends commands and returns everything received until the server closes the connection. */
function talk(lines: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const socket = connect(service.report.respPort, '127.0.0.1', () => socket.end(lines));
    socket.setEncoding('utf8').on('data', (chunk) => (text += chunk));
    socket.on('end', () => resolve(text)).on('error', reject);
  });
}

describe('standalone', () => {
  it('serves Redis clients as soon as they can connect', async () => {
    expect(await talk('SET hello world\r\nGET hello\r\nQUIT\r\n')).toBe('+OK\r\n$5\r\nworld\r\n+OK\r\n');
  });

  it('accepts changes of users as soon as it is ready', async () => {
    await service.whenReady();
    expect(await talk('ACL SETUSER early on >secret\r\nACL DELUSER early\r\nQUIT\r\n')).toBe('+OK\r\n:1\r\n+OK\r\n');
  });

  it('reports the resource usage of its process', async () => {
    let text = '';
    while (!/used_memory_rss:[1-9]/.test(text)) text = await talk('INFO memory\r\nQUIT\r\n');
    expect(Number(/used_memory_rss:(\d+)/.exec(text)?.[1])).toBeGreaterThan(2 ** 24);
    expect(await talk('INFO cpu\r\nQUIT\r\n')).toMatch(/storage_cpu_ms:[1-9]/);
  });

  it('names a script that has held it for a second, with its user', async () => {
    const { clock, logger } = service.context;
    const now = clock.monotonicMs.bind(clock);
    let skippedMs = 0;
    clock.monotonicMs = () => now() + skippedMs;
    const named = async (script: string) => {
      expect(await talk(`AUTH ann pw\r\nEVAL "${script}" 0\r\nQUIT\r\n`)).not.toContain('-');
      return /long_scripts:(.*)/.exec(await talk('INFO hypercache\r\nQUIT\r\n'))?.[1];
    };
    await talk('ACL SETUSER ann on >pw +@all\r\nQUIT\r\n');
    expect(await named('return 1')).toBe('');
    const log = mock.method(logger, 'isEnabled', (level, component) => {
      if (level === 'WARN' && component === 'STORAGE_ENGINE') skippedMs += 1_000;
      return false;
    });
    const slow = await named("redis.log(redis.LOG_WARNING, 'takes a second') return 1").finally(() =>
      log.mock.restore(),
    );
    expect(slow).toMatch(/^standalone-[^=]+=[0-9a-f]{40}%20ann$/);
  });

  it('counts commands in its metrics', async () => {
    await talk('GET hello\r\nQUIT\r\n');
    let text = '';
    // On a busy machine a member may be suspected for a moment.
    while (!/hypercache_members\{state="up",[^}]*\} 3/.test(text)) {
      text = await (await fetch(`http://127.0.0.1:${service.report.adminPort}/metrics`)).text();
    }
    expect(text).toMatch(
      /hypercache_requests_total\{operation="GET",node="standalone-[^"]+",role="standalone"\} [1-9]/,
    );
    expect(text).toMatch(/hypercache_entries\{store="default",[^}]*\} 1/);
  });

  it('serves REST over the same entries', async () => {
    const api = `http://127.0.0.1:${service.report.httpPort}/api/v1`;
    const key = `${api}/stores/default/keys/%00%ff`;
    const put = await fetch(`${key}?ttl=60`, { method: 'PUT', body: Uint8Array.of(0, 1, 255) });
    expect(put.status).toBe(201);
    const got = await fetch(key);
    expect(new Uint8Array(await got.arrayBuffer())).toEqual(Uint8Array.of(0, 1, 255));
    expect(got.headers.get('etag')).toBe(put.headers.get('etag'));
    expect(Number(got.headers.get('x-ttl-ms'))).toBeGreaterThan(50_000);
    expect((await fetch(key, { method: 'PUT', body: 'v', headers: { 'If-None-Match': '*' } })).status).toBe(412);
    expect((await fetch(key, { method: 'DELETE' })).status).toBe(204);
    expect((await fetch(key)).status).toBe(404);
    expect((await fetch(`${api}/stores/default`)).status).toBe(200);
    expect(await (await fetch(`${api}/cluster`)).json()).toMatchObject({ state: 'ok', partitions: { served: 16 } });
    expect((await fetch(`http://127.0.0.1:${service.report.httpPort}/docs-json`)).status).toBe(200);
    expect((await fetch(`http://127.0.0.1:${service.report.httpPort}/readyz`)).status).toBe(200);
  });

  it('prints the addresses to connect to', () => {
    const { respPort, httpPort, adminPort } = service.report;
    expect(greeting(service, 640)).toBe(
      `HyperCache standalone ready in 0.6 s: RESP 127.0.0.1:${respPort}, HTTP http://127.0.0.1:${httpPort}, ` +
        `admin http://127.0.0.1:${adminPort}\nConsole: http://127.0.0.1:${httpPort}/console\n` +
        `Try: redis-cli -p ${respPort} set hello world\nReady to accept connections tcp\n`,
    );
  });
});

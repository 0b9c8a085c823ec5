// `startServer()`. package.e2e.spec.ts runs it from the packed install.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { type EmbeddedServer, type ServerOptions, startServer } from '#libs/server/embedded';
import { withRaw } from '../client-cases/target.js';
import { temporaryFolder } from '../support/hypercache.js';
import { RUN_LIMIT_MS } from '../support/installed-package.js';
import { keyPath } from '../support/rest-client.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';

const HOUR_MS = 3_600_000;
const servers: EmbeddedServer[] = [];
let folder: string;

async function start(options?: ServerOptions): Promise<EmbeddedServer> {
  const server = await startServer(options);
  servers.push(server);
  return server;
}

const run = ({ port }: EmbeddedServer, line: string) => withRaw(port, (raw) => raw.run(...line.split(' ')));
const slowly = (name: string, test: () => Promise<void>) => it(name, test, RUN_LIMIT_MS);

beforeEach(() => void (folder = temporaryFolder()));
afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => server.stop()));
  rmSync(folder, { recursive: true, force: true });
});

slowly('runs several servers with their own data, settings and clocks', async () => {
  const [one, two] = await Promise.all([
    start(),
    start({ settings: { stores: [{ name: 'jobs' }], cluster: { databases: 64 } } }),
  ]);
  expect(await run(two, 'SELECT 63')).toBe('OK');
  expect(await run(one, 'SELECT 63')).toContain('DB index is out of range');
  expect(one.url).toBe(`redis://127.0.0.1:${one.port}`);
  expect(await run(two, 'SELECT jobs')).toBe('OK');
  expect(await run(two, 'SET a 1 EX 3600')).toBe('OK');
  expect(await run(one, 'GET a')).toBeNull();
  await one.advanceTime(2 * HOUR_MS);
  await one[Symbol.asyncDispose]();
  expect(() => process.kill(one.pid, 0)).toThrow('ESRCH');
  await expect(one.advanceTime(1)).rejects.toThrow('has stopped');
  expect(await run(two, 'GET a')).toBe('1');
});

slowly('replaces a damaged cache of its compiled code', async () => {
  const cache = join(ROOT, `.cache/embedded-${process.version}-${process.platform}-${process.arch}`);
  await start();
  const damaged = readFileSync(cache).fill(7, 1_000, 100_000);
  writeFileSync(cache, damaged);
  expect(await run(await start(), 'EVAL return(1) 0')).toBe(1);
  expect(readFileSync(cache).equals(damaged)).toBe(false);
});

slowly('expires keys and fields when the clock moves, but times out no client', async () => {
  const server = await start();
  const lines = ['SET a 1 EX 3600', 'SET unread 1 EX 36000', 'HSET h f 1 g 2', 'HEXPIRE h 3600 FIELDS 1 f'];
  for (const line of lines) await run(server, line);
  expect(await run(server, 'CONFIG SET timeout 600')).toBe('OK');
  await withRaw(server.port, async (idle) => {
    await idle.run('PING');
    const popped = run(server, 'BLPOP list 600');
    await eventually('the client waits', async () => expect(await run(server, 'INFO')).toContain('blocked_clients:1'));
    await Promise.all([server.advanceTime(HOUR_MS), server.advanceTime(1)]);
    expect(await run(server, 'GET a')).toBeNull();
    expect(await run(server, 'HKEYS h')).toEqual(['g']);
    await server.advanceTime(19 * 365 * 24 * HOUR_MS);
    await eventually('the unread key is removed', async () => expect(await run(server, 'DBSIZE')).toBe(1));
    await run(server, 'RPUSH list x');
    expect(await run(server, 'LLEN list')).toBe(0);
    expect(await popped).toEqual(['list', 'x']);
    expect(await idle.run('SET', 'b', '1', 'EX', '3600')).toBe('OK');
    expect(await idle.run('GET', 'b')).toBe('1');
  });
  for (const ms of [-1, 0.5, NaN, '5', 2 ** 40])
    await expect(server.advanceTime(ms)).rejects.toThrow('whole milliseconds');
});

slowly('serves the HTTP connections that arrive while REST is loading', async () => {
  const { httpUrl, host } = await start();
  const dial = () => connect(Number(new URL(httpUrl).port), host);
  const body = randomBytes(400_000).toString('hex');
  const headers = { connection: 'close' };
  const [put, silent] = await Promise.all([
    fetch(`${httpUrl}/api/v1/${keyPath('large')}`, { method: 'PUT', body, headers }),
    text(dial().end()),
  ]);
  expect([put.ok, silent]).toEqual([true, '']);
  expect(await (await fetch(`${httpUrl}/api/v1/${keyPath('large')}`, { headers })).text()).toBe(body);
});

slowly('keeps its data in a folder, and then refuses to move the clock', async () => {
  const first = await start({ dataDir: folder });
  await run(first, 'SET a 1');
  await expect(first.advanceTime(1)).rejects.toThrow('without a data folder');
  await expect(start({ dataDir: folder })).rejects.toThrow('is in use by the process');
  await expect(start({ port: first.port })).rejects.toThrow(`port ${first.port} is in use`);
  await first.stop();
  expect(await run(await start({ dataDir: folder }), 'GET a')).toBe('1');
});

it.each([
  [6379, 'must be an object'],
  [{ prot: 1 }, 'Unknown option "prot"'],
  [{ dataDir: '' }, 'must not be empty'],
  [{ dataDir: new URL('file:///data') }, 'must be a string'],
  [{ dataDir: null }, 'must be a string'],
  [{ port: NaN }, '"NaN" is not allowed'],
  [{ settings: { limits: { max_clients: Infinity } } }, '"Infinity" is not allowed'],
  [{ settings: { persistence: false } }, 'must be an object'],
  [{ settings: { limits: { max_client: 1 } } }, 'limits.max_client: no such setting'],
  [{ settings: { persistence: { enabled: true } } }, 'needs the option dataDir'],
])('rejects the options %j', (options, reason) => expect(start(options)).rejects.toThrow(reason), RUN_LIMIT_MS);

it.each([
  ['process.exitCode = 7', [7, null]],
  ["process.kill(process.pid, 'SIGINT'); setInterval(() => {}, 1000)", [null, 'SIGINT']],
  ["process.kill(process.pid, 'SIGKILL')", [null, 'SIGKILL']],
])(
  'ignores the configuration of its parent, and ends with it after %s',
  async (ending, exit) => {
    mkdirSync(join(folder, 'configs'));
    writeFileSync(join(folder, 'configs/hypercache.yaml'), 'unknown: 1');
    const script = `import { startServer } from '${pathToFileURL(join(ROOT, 'dist/libs/server/embedded/src/index.js'))}';
      await startServer({ log: true, settings: { logging: { level: 'INFO' } } });
      ${ending}`;
    const env = { ...process.env, HC_RESP_PORT: 'none', HC_READY_FILE: 'ready.json' };
    const parent = spawn(process.execPath, ['--input-type=module', '-e', script], { cwd: folder, env });
    // The server shares the parent's output, which therefore ends only when both processes have ended.
    const [log, result] = await Promise.all([text(parent.stdout), once(parent, 'exit')]);
    expect(result).toEqual(exit);
    expect(log).toContain('"message":"stopped"');
    expect(readdirSync(folder)).toEqual(['configs']);
  },
  RUN_LIMIT_MS,
);

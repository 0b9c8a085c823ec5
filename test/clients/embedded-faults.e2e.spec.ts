// The failures that a test can ask of `startServer()`, and cluster clients against it. All cases share one server.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';
import { type EmbeddedServer, startServer } from '#libs/server/embedded';
import { withRaw } from '../client-cases/target.js';
import { Program } from '../programs/program.js';
import { temporaryFolder } from '../support/hypercache.js';
import { RUN_LIMIT_MS } from '../support/installed-package.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually } from '../support/until.js';

const PYTHON = '/usr/bin/python3';
fileNeeds({ name: 'redis-py', isPresent: spawnSync(PYTHON, ['-c', 'import redis']).status === 0 });

let server: EmbeddedServer;

const slowly = (name: string, test: () => Promise<void>) => it(name, test, RUN_LIMIT_MS);
const overHttp = async (path: string) =>
  (await fetch(server.upstashUrl + path, { headers: { authorization: 'Bearer any' } })).json();
const pipeline = (...lines: string[]) =>
  withRaw(server.port, async (raw) => {
    raw.write(lines.map((line) => `${line}\r\n`).join(''));
    const replies = [];
    while (replies.length < lines.length) replies.push(await raw.next());
    return replies;
  });

beforeAll(async () => {
  server = await startServer({ settings: { protocols: { redis_mode: 'cluster' } } });
}, RUN_LIMIT_MS);
afterEach(() => server.clearFaults());
afterAll(() => server.stop());

slowly('goes offline, and comes back on the same ports with its data', async () => {
  await withRaw(server.port, async (raw) => {
    await raw.run('SET', 'kept', 'v');
    await Promise.all([server.goOffline(), server.goOffline()]);
    expect(await raw.untilEnd()).toBe('');
  });
  await expect(pipeline('PING')).rejects.toThrow('ECONNREFUSED');
  await expect(overHttp('/ping')).rejects.toThrow('fetch failed');
  const other = createServer().listen(server.port, server.host);
  await once(other, 'listening');
  await expect(server.goOnline().finally(() => other.close())).rejects.toThrow('in use');
  await Promise.all([server.goOnline(), server.goOnline()]);
  expect([await pipeline('GET kept'), await overHttp('/get/kept')]).toEqual([['v'], { result: 'v' }]);
});

slowly('fails the next or all calls of a command without running them', async () => {
  await server.failNext('incr', 'OOM one');
  await server.failNext('INCR', 'OOM two');
  expect(await pipeline('GET n', 'INCR n', 'INCR n', 'INCR n')).toEqual([null, '-OOM one', '-OOM two', 1]);
  await server.failAll('INCR', 'ERR größer');
  expect(await overHttp('/incr/n')).toEqual({ error: 'ERR größer' });
  expect((await pipeline('MULTI', 'INCR n', 'EXEC'))[2]).toMatch(/^-EXECABORT/);
  await server.failAll('*', 'LOADING wait');
  await server.failNext('CONFIG GET', 'ERR no');
  expect(await pipeline('PING', 'CONFIG GET port')).toEqual(['-LOADING wait', '-ERR no']);
  await server.clearFaults();
  expect(await pipeline('INCR n')).toEqual([2]);
});

slowly('holds replies back, and keeps their order', async () => {
  await server.delayReplies(3_600_000);
  let isAnswered = false;
  const replies = pipeline('INCR d', 'INCR d', 'QUIT').finally(() => (isAnswered = true));
  // Each call is a round trip to the server, in which an undelayed reply could arrive.
  for (let i = 0; i < 100; i++) await server.advanceTime(0);
  expect(isAnswered).toBe(false);
  await server.delayReplies(5);
  expect(await replies).toEqual([1, 2, 'OK']);
  expect(await overHttp('/get/d')).toEqual({ result: '2' });
  const [, ...values] = await pipeline('SETRANGE big 999999 x', ...Array(40).fill('GET big'));
  expect(values.map(({ length }) => length)).toEqual(Array(40).fill(1_000_000));
});

it('rejects wrong arguments', async () => {
  await expect(server.failNext('GETT', 'ERR x')).rejects.toThrow('Unknown command "GETT"');
  await expect(server.failAll('GET', 'a\r\n+OK')).rejects.toThrow('one line');
  await expect(server.delayReplies(-1)).rejects.toThrow('whole milliseconds');
});

slowly('serves the cluster clients of ioredis and node-redis', async () => {
  const io = new Cluster([{ host: server.host, port: server.port }]);
  const node = await createCluster({ rootNodes: [{ url: server.url }] }).connect();
  try {
    for (const key of ['a', 'b', 'c']) expect([await io.set(key, key), await node.get(key)]).toEqual(['OK', key]);
  } finally {
    io.disconnect();
    await node.close();
  }
});

slowly('serves the cluster client of redis-py', async () => {
  const folder = temporaryFolder();
  const stopFile = join(folder, 'stop');
  const python = new Program([PYTHON, 'cluster_app.py'], { PORT: String(server.port), STOP_FILE: stopFile });
  try {
    await python.untilPrinted(/connected/);
    await eventually('it has written', async () => expect(await pipeline('EXISTS py:19')).toEqual([1]));
    writeFileSync(stopFile, '');
    expect(await python.result()).toEqual({ values: [...Array(20).keys()], primaries: 1 });
  } finally {
    await python.stop();
    rmSync(folder, { recursive: true });
  }
});

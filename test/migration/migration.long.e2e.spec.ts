// The commands import, export, backup and restore with clusters, with interruptions, and with Redis 7.0 and Valkey as peers.
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Redis } from 'ioredis';
import { freePort } from '../support/free-port.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { describePeer, fill } from './peer-cases.js';

fileNeeds('nats-server', 'redis-cli', 'redis-server');

/** Enough elements for collections that are both read and written in pieces. */
const LARGE = 11_000;
const servers = migrationServers();
const { folder, launch, start, succeed, clientOf, startRedis, standalone, cluster } = servers;

/** Returns the data that Redis's digest omits: expiry times, groups and functions. */
async function contentOf(client: Redis) {
  const streams = ['small', 'large'].map(async (size) => [
    await client.xpending(`${size}:stream`, 'readers'),
    await client.xinfo('GROUPS', `${size}:stream`),
  ]);
  return {
    digest: await client.call('DEBUG', 'DIGEST'),
    expiries: [await client.pexpiretime('large:list'), await client.pexpiretime('small:list')],
    streams: await Promise.all(streams),
    greeting: await client.call('FCALL', 'greet', 0),
  };
}

const loadIntoRedis = async (file: string) =>
  (await startRedis('redis-server', '--dir', folder, '--dbfilename', file)).client;

timed('copies every type from Redis into a cluster and back', async () => {
  const source = await startRedis();
  await fill(source.client, LARGE);
  const { respPort } = (await cluster(3)).gateways[0].ports;
  expect(await succeed(respPort, 'import', source.url, '--verify')).toContain('Verified 3,019 keys.');
  await succeed(respPort, 'export', 'export.rdb');
  const expected = await contentOf(source.client);
  expect(await contentOf(await loadIntoRedis('export.rdb'))).toEqual(expected);

  expect(await launch('redis-cli', ['-p', String(respPort), '--rdb', 'sync.rdb']).result).toMatchObject({ code: 0 });
  expect(await contentOf(await loadIntoRedis('sync.rdb'))).toEqual(expected);
});

describePeer('redis-server', servers);
describePeer('valkey-server', servers);

timed('imports all primaries of a Redis Cluster', async () => {
  const nodes = [];
  for (const [from, to] of [
    [0, 8000],
    [8001, 16_383],
  ]) {
    const busPort = await freePort();
    const node = await startRedis('redis-server', '--cluster-enabled', 'yes', '--cluster-port', String(busPort));
    await node.client.call('CLUSTER', 'ADDSLOTSRANGE', from, to);
    nodes.push({ ...node, busPort });
  }
  const [first, second] = nodes;
  await first.client.call('CLUSTER', 'MEET', '127.0.0.1', second.port, second.busPort);
  await eventually('the cluster is up', () => Promise.all([first.client.set('b', '1'), second.client.set('a', '2')]));
  await second.client.save();
  const port = await standalone();
  await succeed(port, 'import', first.url, '--verify');
  expect(await clientOf(port).mget('b', 'a')).toEqual(['1', '2']);
  expect(await succeed(port, 'import', second.file, '--merge')).toContain('Imported 1 key ');
});

timed('resumes after an interruption, and reports a source that dies', async () => {
  const source = await startRedis();
  await source.client.call('DEBUG', 'POPULATE', 60_000);
  const port = await standalone();
  const target = clientOf(port);
  const stateFile = join(folder, 'hypercache-import.json');
  const interrupted = start(port, 'import', source.url);
  await until('a position is saved', () => existsSync(stateFile), 60_000);
  interrupted.child.kill('SIGINT');
  expect((await interrupted.result).output).toMatch(
    /interrupted by SIGINT\. Imported [\d,]+ keys before that.*--resume/,
  );
  expect(await succeed(port, 'import', source.url, '--resume')).toMatch(/^Importing: [1-9][^]*Imported 60,000 keys/);
  expect([await target.dbsize(), existsSync(stateFile)]).toEqual([60_000, false]);

  const orphaned = start(port, 'import', source.url, '--overwrite', '--retry-seconds', '1');
  await until('a position is saved', () => existsSync(stateFile), 60_000);
  source.child.kill('SIGKILL');
  const output = expect.stringMatching(new RegExp(`import: 127.0.0.1:${source.port}: .*Imported [\\d,]+ keys before`));
  expect(await orphaned.result).toEqual({ code: 1, output });
  rmSync(stateFile);
});

async function expectRestoredInto(startTarget: () => Promise<number>): Promise<void> {
  const source = await startRedis();
  await fill(source.client, 2_100);
  const three = await cluster(3);
  const { respPort } = three.gateways[0].ports;
  await succeed(respPort, 'import', source.url);
  const writer = clientOf(respPort);
  await writer.call('ACL', 'SETUSER', 'shop', 'on', '>secret', '~shop:*', '+@all', '(%R~* +get)');
  await writer.call('STORE', 'CREATE', 'jobs', 'REPLICAS', 2, 'TOGETHER', 'mail:', 'POLICY', 'noeviction');
  await writer.call('SELECT', 'jobs');
  let acknowledged = 0;
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) {
      const next = acknowledged + 1;
      const written = writer.call('CONSISTENCY', 'QUORUM', 'MSET', 'mail:count', next, `mail:${next}`, next);
      acknowledged += await written.then(() => 1).catch(() => 0);
    }
  })();
  await until('there are writes', () => acknowledged > 100, 60_000);
  const before = acknowledged;
  await succeed(respPort, 'backup', 'all.backup').finally(() => (isWriting = false));
  await writing;
  expect(acknowledged).toBeGreaterThan(before);
  expect(statSync(join(folder, 'all.backup')).mode & 0o777).toBe(0o600);
  expect(readFileSync(join(folder, 'all.backup'), 'latin1')).not.toContain('secret');
  const users = await writer.call('ACL', 'LIST');
  await three.stop();

  const port = await startTarget();
  await succeed(port, 'restore', 'all.backup', '--replicas', 'jobs=3', '--verify');
  await succeed(port, 'import', source.url, '--verify-only');
  const target = clientOf(port);
  expect([await target.call('ACL', 'LIST'), await target.call('FCALL', 'greet', 0)]).toEqual([users, 'hello']);
  expect(JSON.stringify(await target.call('STORE', 'INFO', 'jobs'))).toMatch(/"replicas",3,.*"together",\["mail:"\]/);
  await target.call('SELECT', 'jobs');
  expect(Number(await target.get('mail:count'))).toBeGreaterThanOrEqual(before);
  expect(await target.exists(Array.from({ length: before }, (_, i) => `mail:${i + 1}`))).toBe(before);
}

describe('a backup of three nodes under writes', () => {
  timed('is restored into a standalone server', () => expectRestoredInto(standalone));
  timed('is restored into five nodes', () =>
    expectRestoredInto(async () => (await cluster(5)).gateways[0].ports.respPort),
  );
});

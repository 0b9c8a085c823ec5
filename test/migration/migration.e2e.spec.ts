// The commands import, export, backup and restore, and `redis-cli --rdb`, with real servers on both sides.
import { once } from 'node:events';
import { rmSync, existsSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { freePort } from '../support/free-port.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { describePeer } from './peer-cases.js';

fileNeeds('nats-server', 'redis-cli', 'redis-server', 'memcached');

const servers = migrationServers();
const { folder, start, succeed, clientOf, background, startRedis, standalone } = servers;

describePeer('redis-server-8', servers);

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

timed('imports from Memcached', async () => {
  const memcachedPort = await freePort();
  background('memcached', ['-l', '127.0.0.1', '-p', String(memcachedPort), '-u', 'nobody']);
  const items = Array.from({ length: 2_500 }, (_, i) => `set item%${i} 0 0 4 noreply\r\na\r\nb\r\n`);
  await eventually('Memcached has the items', async () => {
    const socket = connect(memcachedPort, '127.0.0.1');
    socket.write(`${items.join('')}set brief 5 600 1\r\nx\r\n`);
    await once(socket, 'data').finally(() => socket.destroy());
  });
  const port = await standalone();
  const output = await succeed(port, 'import', `memcached://127.0.0.1:${memcachedPort}`, '--verify');
  expect(output).toMatch(/1 item had client flags[^]*Verified 2,501 keys/);
  const target = clientOf(port);
  expect([await target.get('item%20'), await target.ttl('item%20')]).toEqual(['a\r\nb', -1]);
  expect(await target.ttl('brief')).toBeGreaterThan(300);
});

timed("uses a confined user's store, with all its databases", async () => {
  const port = await standalone();
  const admin = clientOf(port);
  await admin.call('CONFIG', 'SET', 'databases', 250);
  await admin.call('STORE', 'CREATE', 'billing', 'POLICY', 'noeviction');
  await admin.call('ACL', 'SETUSER', 'billing', 'on', '>secret', 'store=billing', '~*', '+@all', '-@admin');
  const team = clientOf(port, { username: 'billing', password: 'secret', db: 249 });
  const asTeam = (...args: string[]) => succeed(port, ...args, '--user', 'billing', '--password', 'secret');
  try {
    await Promise.all([team.set('invoice:1', 'due'), admin.set('other', 1)]);
    expect(await asTeam('backup', 'team.backup', '--key-by-key')).toContain('Backed up 1 key, 1 store');
    expect(await asTeam('export', 'team.rdb', '--key-by-key')).toContain('Exported 1 key');
    expect(JSON.parse(await asTeam('stores', '--json'))).toMatchObject({ stores: [{ name: 'billing', keys: 1 }] });
    expect(JSON.parse(await asTeam('memory', '--json', '--db', '249'))).toMatchObject({ store: 'billing', keys: 1 });
    for (const args of [
      ['restore', 'team.backup'],
      ['restore', 'team.backup', '--store', 'billing'],
      ['import', 'team.rdb', '--database', '249'],
    ]) {
      await team.set('invoice:1', 'changed');
      await asTeam(...args, '--overwrite');
      expect([await team.get('invoice:1'), await admin.keys('*')]).toEqual(['due', ['other']]);
    }
  } finally {
    await admin.call('ACL', 'DELUSER', 'billing');
    await admin.call('STORE', 'DROP', 'billing');
  }
});

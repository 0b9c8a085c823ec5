// The commands import, export, backup and restore, and `redis-cli --rdb`, with real servers on both sides.
import { once } from 'node:events';
import { connect } from 'node:net';
import { freePort } from '../support/free-port.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { describePeer } from './peer-cases.js';

fileNeeds('nats-server', 'redis-cli', 'redis-server', 'memcached');

const servers = migrationServers();
const { start, succeed, clientOf, background, standalone } = servers;

describePeer('redis-server-8', servers);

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
  const command = ['import', `memcached://127.0.0.1:${memcachedPort}`, '--verify'];
  expect(await start(port, ...command).result).toEqual({ code: 1, output: expect.stringContaining('--drop-flags') });
  const output = await succeed(port, ...command, '--drop-flags');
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

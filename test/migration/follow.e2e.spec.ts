// `hypercache import --follow`, with real servers on both sides.
import type { Redis } from 'ioredis';
import { makeCertificate } from '../support/certificates.js';
import { followingServers, WAIT_MS } from '../support/following-servers.js';
import { freePort } from '../support/free-port.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { dumpKeys } from '../support/mixed-load.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { until } from '../support/until.js';
import { describeRefusedFailover, describeResharding, reachTarget } from './follow-cases.js';

fileNeeds('redis-server', 'openssl');

const servers = migrationServers();
const { folder, start, succeed, clientOf, standalone } = servers;
const { startSource, startRedisCluster, startFollower } = followingServers(servers);

const follow = (port: number, url: string, ...flags: string[]) => startFollower(port, 'import', url, ...flags);

describeWith(['valkey-server'], 'Valkey', () => {
  timed('is followed and copied with the latest expiries that it accepts', async () => {
    const { client, url } = await startSource('valkey-server');
    const port = await standalone();
    const write = async (key: string, bytes: number): Promise<void> => {
      await client.hset(key, 'field', 'x'.repeat(bytes));
      await client.call('HPEXPIREAT', key, '9223372036854775807', 'FIELDS', 1, 'field');
      await client.pexpireat(key, '9223372036854775807');
    };
    await write('large', 600_000);
    const follower = follow(port, url, '--verify');
    await follower.prints('Loaded 1 key');
    await write('small', 1);
    expect(await follower.stop()).toContain('Verified 2 keys');
    expect(await succeed(port, 'import', url, '--overwrite', '--verify')).toContain('Verified 2 keys');
  });

  timed('passes on CLUSTER FLUSHSLOT', async () => {
    const [{ client, url }] = await startRedisCluster('valkey-server', 1, 0, '--cluster-databases', '2');
    const port = await standalone();
    await client.pipeline().set('a', 1).set('b', 1).select(1).set('b', 1).exec();
    const follower = follow(port, url, '--verify');
    await follower.prints('Loaded 3 keys');
    await client.call('CLUSTER', 'FLUSHSLOT', 3_300);
    await client.set('{b}later', 1);
    expect(await follower.stop()).toContain('Verified 2 keys');
    expect([await clientOf(port).keys('*'), await clientOf(port, { db: 1 }).keys('*')]).toEqual([['a'], ['{b}later']]);
  });

  timed('is followed from the middle of a slot migration, until all slots have left a node', async () => {
    const [from, to] = await startRedisCluster('valkey-server', 2);
    const port = await standalone();
    await from.client.rpush('b', 1);
    await from.client.call('DEBUG', 'SLOTMIGRATION', 'PREVENT-PAUSE', 1);
    await from.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 8_191, 'NODE', to.id);
    await until('the key has arrived', async () => (await to.client.cluster('COUNTKEYSINSLOT', 3_300)) === 1, WAIT_MS);
    await to.client.save();
    const refusal = { code: 1, output: expect.stringContaining('saved during a slot migration') };
    expect(await start(port, 'import', to.file).result).toEqual(refusal);
    const follower = follow(port, from.url, '--verify');
    await follower.prints('Lag: 0 bytes');
    await from.client.rpush('b', 2);
    await reachTarget(from.client);
    await until(
      'the push is passed on',
      async () => (await to.client.info('commandstats')).includes('rpush:calls=2'),
      WAIT_MS,
    );
    await to.client.set('a', 1);
    await reachTarget(to.client);
    const target = clientOf(port);
    expect(await target.lrange('b', 0, -1)).toEqual(['1', '2']);
    await from.client.call('DEBUG', 'SLOTMIGRATION', 'PREVENT-PAUSE', 0);
    await follower.prints('The source has moved slots');
    await follower.prints('Loaded 2 keys');
    expect(await follower.stop()).toContain('Verified 2 keys');
  });
});

timed('follows a failover in a Redis Cluster, and refuses the cutover while a slot is moving', async () => {
  const [first, second, replica] = await startRedisCluster('redis-server', 2, 1);
  await replica.client.call('CLUSTER', 'REPLICATE', first.id);
  await until('the replica is online', async () => (await replica.client.info()).includes('link_status:up'), WAIT_MS);
  const port = await standalone();
  const target = clientOf(port);
  const follower = follow(port, first.url);
  await follower.prints('Lag: 0 bytes');
  await first.client.incr('b');
  expect(await first.client.wait(2, WAIT_MS)).toBe(2);
  first.child.kill('SIGKILL');
  await replica.client.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
  await follower.prints(`127.0.0.1:${replica.port}: resumed after offset`);
  await replica.client.incr('b');
  await reachTarget(replica.client);
  expect(await target.get('b')).toBe('2');

  // The slot stays open, so its keys are at neither owner of the copy.
  const slot = await replica.client.cluster('KEYSLOT', 'b');
  await second.client.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', replica.id);
  await replica.client.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', second.id);
  await replica.client.call('MIGRATE', '127.0.0.1', second.port, 'b', 0, WAIT_MS);
  await follower.prints('Lag: unknown, because the source is moving slots');
  await expect(follower.stop()).rejects.toThrow('interrupted by SIGINT while the source is moving slots');
});

describeResharding('redis-server-8', servers);
describeRefusedFailover('valkey-server', servers);

timed('follows several databases over TLS as a user with few rights, and verifies while it follows', async () => {
  const ca = makeCertificate(folder, 'ca');
  const [server, own] = ['server', 'client'].map((name) => makeCertificate(folder, name, { issuer: ca }));
  const tlsPort = await freePort();
  const tls = ['--tls-cert-file', server.cert, '--tls-key-file', server.key, '--tls-ca-cert-file', ca.cert];
  const { client, url: plainUrl } = await startSource('redis-server', '--tls-port', String(tlsPort), ...tls);
  const rights = ['~*', '+@read', '+@connection', '+info', '+cluster|slots', '+function|list'];
  await client.call('ACL', 'SETUSER', 'mover', 'on', '>secret', ...rights);
  await client.pipeline().select(3).set('early', 1, 'EX', 3_600).select(15).set('last', 1).exec();
  const port = await standalone();
  const url = `rediss://mover:secret@127.0.0.1:${tlsPort}`;
  const flags = ['--source-cacert', ca.cert, '--source-cert', own.cert, '--source-key', own.key];
  const failure = (text: RegExp) => ({ code: 1, output: expect.stringMatching(text) });
  expect(await follow(port, url.replace('secret', 'wrong'), ...flags).result).toEqual(failure(/AUTH: WRONGPASS/));
  expect(await follow(port, url, ...flags).result).toEqual(failure(/NOPERM.*as a replica\. No keys were imported/));
  await client.call('ACL', 'SETUSER', 'mover', '+psync', '+replconf');

  const follower = follow(port, url, ...flags);
  await follower.prints('Loaded 2 keys');
  const subscriber = clientOf(port);
  await subscriber.subscribe('news');
  const message = new Promise((resolve) => subscriber.on('message', (_, text) => resolve(text)));
  await client.multi().select(3).copy('early', 'copied', 'DB', 4).move('early', 5).select(6).set('gone', 1).exec();
  await client.pipeline().flushdb().set('kept', 1).swapdb(15, 0).publish('news', 'hello').exec();
  await reachTarget(client);
  expect(await message).toBe('hello');
  expect(await succeed(port, 'import', url, '--follow', '--verify-only', ...flags)).toContain('Verified 4 keys');
  const target = clientOf(port);
  await target.set('stray', 1);
  expect(await follow(port, url, '--verify-only', ...flags).result).toEqual(
    failure(/"stray" in database 0 is not in the source[^]*failed for 1 of 5 keys/),
  );
  await target.del('stray');
  await client.config('SET', 'tls-replication', 'yes');
  await client.call('FAILOVER');
  await follower.prints('Refused a FAILOVER');
  await follower.prints('resumed after offset');
  await follower.stop();
  for (let database = 0; database < 16; database++) {
    await Promise.all([client.select(database), target.select(database)]);
    expect(await dumpKeys([target])).toEqual(await dumpKeys([client]));
  }

  // Without a certificate, the import cannot answer the source.
  const unreachable = follow(port, plainUrl, '--overwrite');
  await unreachable.prints('Following its writes');
  await client.call('FAILOVER');
  await unreachable.prints('send it FAILOVER ABORT');
  await client.call('FAILOVER', 'ABORT');
  await unreachable.prints('resumed after offset');
  await unreachable.stop();
});

timed('restores the expiries after Ctrl-C has also ended the reader of its messages', async () => {
  const { client, url } = await startSource();
  const port = await standalone();
  await client.set('session', 1, 'EX', 230);
  const follower = follow(port, url, '--verify');
  await follower.prints('Loaded 1 key');
  follower.child.stdout?.destroy();
  follower.child.stderr?.destroy();
  follower.child.kill('SIGINT');
  const { code } = await follower.result;
  expect([code, await clientOf(port).pexpiretime('session')]).toEqual([0, await client.pexpiretime('session')]);
});

describeWith(['redis-server-8'], 'Redis 8', () => {
  timed('passes on its idempotent producers, so that a retry after the cutover adds nothing', async () => {
    const { client, url } = await startSource('redis-server-8');
    const port = await standalone();
    const add = (server: Redis, option: string) => server.call('XADD', 's', ...option.split(' '), '*', 'f', 'v');
    const options = ['IDMP p early', 'IDMP p late', 'IDMPAUTO q', 'IDMP p late', 'IDMPAUTO q'];
    await add(client, 'KEEPREF');
    await client.call('XCFGSET', 's', 'IDMP-DURATION', 3_600);
    const ids = [await add(client, options[0])];
    const follower = follow(port, url, '--verify');
    await follower.prints('Following its writes');
    for (const option of options.slice(1)) ids.push(await add(client, option));
    await follower.stop();
    const target = clientOf(port);
    expect(await Promise.all(options.map((option) => add(target, option)))).toEqual(ids);
    expect(await target.xlen('s')).toBe(await client.xlen('s'));
  });
});

// `hypercache import --follow` under a mixed load, through outages and from each kind of source, and the import of append-only files.
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Cluster } from 'ioredis';
import { encodeCommand } from '#libs/protocol/resp';
import { TcpProxy } from '../cache/tcp-proxy.js';
import { followingServers, WAIT_MS } from '../support/following-servers.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { dumpKeys, MixedLoad } from '../support/mixed-load.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { until } from '../support/until.js';
import { describeRefusedFailover, describeResharding, proxyTo, reachTarget } from './follow-cases.js';

fileNeeds('nats-server', 'redis-server');

const servers = migrationServers();
const { folder, cleanups, start, succeed, clientOf, standalone, cluster } = servers;
const { startSource, startRedisCluster, startFollower } = followingServers(servers);

const follow = (port: number, url: string, ...flags: string[]) => startFollower(port, 'import', url, ...flags);
const portOf = ({ address }: TcpProxy): number => Number(address.split(':')[1]);

describeWith(['valkey-server'], 'Valkey', () => {
  timed('is cut over under a mixed load, although both links break', async () => {
    const source = await startSource('valkey-server');
    const port = await standalone();
    const [sourceLink, targetLink] = [await proxyTo(servers, source.port), await proxyTo(servers, port)];
    const load = await MixedLoad.start(source.client, [source.client], true);
    cleanups.push(() => load.stop());
    await load.run(3_000);
    const follower = follow(portOf(targetLink), `redis://${sourceLink.address}`, '--verify');
    await follower.prints('Following its writes');
    await load.run(2_000);

    sourceLink.cut();
    await follower.prints('Reconnecting');
    await load.run(1_500);
    sourceLink.restore();
    await follower.prints('resumed after offset');

    // The target commits a batch, and its reply is lost.
    await targetLink.holdReply('+OK\r\n:');
    targetLink.cut();
    await follower.prints('no command will be applied twice');
    await load.run(1_500);
    targetLink.restore();
    await load.run(2_000);

    await load.stop();
    await source.client.call('CLIENT', 'PAUSE', WAIT_MS, 'WRITE');
    await follower.prints('Lag: 0 bytes');
    const output = await follower.stop();
    expect(output).toMatch(/All writes up to the signal were applied\.\nVerified \d+ keys/);
    expect(output).not.toContain('Starting again');
    await source.client.call('CLIENT', 'UNPAUSE');
    const expected = await dumpKeys([source.client], true);
    expect(Object.keys(expected).length).toBeGreaterThan(500);
    const target = clientOf(port);
    expect(await dumpKeys([target], true)).toEqual(expected);
    expect(await target.info('keyspace')).not.toContain('db15');
    expect(await target.call('FCALL', 'bump', 1, 'new')).toBe(3);
  });
});

timed(
  'cuts over from a Redis Cluster of three primaries to a cluster, under a mixed load with a cut link and a kill',
  async () => {
    const nodes = await startRedisCluster('redis-server', 3, 0, '--repl-backlog-size', '64mb');
    const primaries = nodes.map(({ client }) => client);
    const port = (await cluster(3)).gateways[0].ports.respPort;
    const client = new Cluster([{ host: '127.0.0.1', port: nodes[0].port }], { redisOptions: { protocol: 2 } });
    cleanups.push(() => client.disconnect());
    const load = await MixedLoad.start(client, primaries, false);
    cleanups.push(() => load.stop());
    await load.run(2_000);
    let follower = follow(port, nodes[1].url, '--verify');
    for (let left = nodes.length; left > 0; left--) await follower.prints('Following its writes');
    await load.run(1_500);
    expect(await primaries[2].call('CLIENT', 'KILL', 'TYPE', 'replica')).toBe(1);
    await follower.prints('resumed after offset');
    await primaries[0].flushall();
    await reachTarget(primaries[0]);
    await load.run(1_000);
    follower.child.kill('SIGKILL');
    await load.run(500);
    await load.stop();
    expect((await start(port, 'doctor').result).output).toContain('1,700 years late');
    follower = follow(port, nodes[1].url, '--verify');
    for (let left = nodes.length; left > 0; left--) await follower.prints('Resumed the copy');
    await follower.prints('Lag: 0 bytes');
    expect(await follower.stop()).toMatch(/Verified \d+ keys/);
    const expected = await dumpKeys(primaries);
    expect(Object.keys(expected).length).toBeGreaterThan(400);
    const target = clientOf(port);
    expect(await dumpKeys([target])).toEqual(expected);

    // A file of RedisJSON 2, whose deletions run as scripts in a transaction across partitions.
    const keys = Array.from({ length: 50 }, (_, i) => `document:${i}`);
    const commands = keys.flatMap((key) => [
      `JSON.SET ${key} $ [1]`,
      `JSON.DEL ${key} $[0]`,
      `JSON.ARRAPPEND ${key} $ 2`,
    ]);
    const file = join(folder, 'documents.aof');
    writeFileSync(file, Buffer.concat(commands.map((words) => encodeCommand(words.split(' ')))));
    await succeed(port, 'import', file, '--overwrite');
    expect(await target.call('JSON.MGET', ...keys, '.')).toEqual(keys.map(() => '[2]'));
  },
);

describeResharding('valkey-server', servers);
describeRefusedFailover('redis-server', servers);
describeRefusedFailover('redis-server-8', servers);

for (const program of ['redis-server', 'redis-server-8', 'valkey-server']) {
  const hasFieldExpiry = program !== 'redis-server';
  describeWith([program], program, () => {
    timed('is followed from a snapshot on disk, and its append-only files are imported', async () => {
      const settings = ['--repl-diskless-sync', 'no', '--appendonly', 'yes', '--aof-timestamp-enabled', 'yes'];
      const { client, url, file } = await startSource(program, ...settings);
      const port = await standalone();
      const target = clientOf(port);
      const rewrite = async (usesRdb: string): Promise<void> => {
        await client.config('SET', 'aof-use-rdb-preamble', usesRdb);
        await client.bgrewriteaof();
        await until('the rewrite ends', async () => !/aof_rewrite_(in_progress|scheduled):1/.test(await client.info()));
      };
      const load = await MixedLoad.start(client, [client], hasFieldExpiry);
      cleanups.push(() => load.stop());
      await load.run(1_500);
      const follower = follow(port, url, '--verify');
      await follower.prints('Following its writes');
      await rewrite('yes');
      await load.run(3_000);
      if (hasFieldExpiry) {
        await client.call('HSETEX', 'expiring', 'EX', 3_600, 'FIELDS', 1, 'field', 5);
        await client.restore('restored', 3_600_000, (await client.dumpBuffer('expiring'))!);
      }
      await load.stop();
      await follower.stop();
      const expected = await dumpKeys([client], hasFieldExpiry);
      expect(await dumpKeys([target], hasFieldExpiry)).toEqual(expected);

      const aofFolder = join(dirname(file), 'appendonlydir');
      expect(await succeed(port, 'import', aofFolder, '--overwrite')).toMatch(/Imported \d+ keys and [\d,]{5,} later/);
      expect(await dumpKeys([target], hasFieldExpiry)).toEqual(expected);
      await rewrite('no');
      // A base of commands lacks the pending entries that a trim has deleted.
      await client.call('DEBUG', 'LOADAOF');
      await target.call('FUNCTION', 'FLUSH');
      expect(await succeed(port, 'import', aofFolder, '--overwrite')).toContain('Imported 0 keys and');
      await succeed(port, 'import', url, '--follow', '--verify-only');
      expect(await target.call('FCALL', 'bump', 1, 'new')).toBe(3);
    });
  });
}

timed('keeps keys whose expiry passes during an outage, and starts again if the source cannot continue', async () => {
  const source = await startSource('redis-server', '--repl-backlog-size', '16kb');
  const { client } = source;
  const port = await standalone();
  const target = clientOf(port);
  const link = await proxyTo(servers, source.port);
  const follower = follow(port, `redis://${link.address}`, '--retry-seconds', '90');
  await follower.prints('Loaded 0 keys');
  await client
    .multi()
    .set('saved', 'a', 'PX', 10_000)
    .set('extended', 1, 'PX', 10_000)
    .set('over', 1, 'PX', 10_000)
    .exec();
  await client.call('FUNCTION', 'LOAD', "#!lua name=old\nredis.register_function('old', function() return 1 end)");
  await reachTarget(client);
  link.cut();
  await client.multi().append('saved', 'b').persist('saved').expire('extended', 3_600).exec();
  await follower.prints('Lag: unknown');
  await until('the key has expired', async () => (await client.exists('over')) === 0);
  link.restore();
  await reachTarget(client);
  expect(await target.mget('saved', 'extended', 'over')).toEqual(['ab', '1', null]);

  link.cut();
  await client.multi().del('saved').set('large', 'x'.repeat(200_000)).call('FUNCTION', 'DELETE', 'old').exec();
  await client.set('after', 1);
  link.restore();
  await follower.prints('Starting again from a new snapshot');
  await follower.prints('Loaded 3 keys');
  expect([await target.exists('saved'), await target.call('FUNCTION', 'LIST')]).toEqual([0, []]);

  await target.flushall();
  await client.incr('after');
  await follower.prints('has lost imported writes. Starting again');
  await follower.prints('Loaded 3 keys');
  await follower.stop();
  expect(await dumpKeys([target])).toEqual(await dumpKeys([client]));
});

timed('continues when a replica takes over, and can follow a replica', async () => {
  const primary = await startSource();
  const replica = await startSource('redis-server', '--replicaof', '127.0.0.1', String(primary.port));
  await until('the replica is online', async () => (await replica.client.info()).includes('link_status:up'), WAIT_MS);
  await primary.client.pipeline().select(2).incr('count').wait(1, WAIT_MS).exec();
  const port = await standalone();
  const follower = follow(port, replica.url);
  await follower.prints('Loaded 1 key');
  // A replica passes the stream on as it is, without a SELECT after the snapshot.
  await primary.client.pipeline().incr('count').wait(1, WAIT_MS).exec();
  await replica.client.replicaof('NO', 'ONE');
  await follower.prints('resumed after offset');
  await replica.client.pipeline().select(2).incr('count').exec();
  await follower.stop();
  expect(await clientOf(port, { db: 2 }).get('count')).toBe('3');
});

describeWith(['redis-server-8'], 'Redis 8', () => {
  timed('stops the import at a command that cannot be applied; expiries are restored even after a kill', async () => {
    const { client, url } = await startSource('redis-server-8');
    const port = await standalone();
    const target = clientOf(port);
    await client.set('session', 1, 'EX', 230);
    const expiry = await client.pexpiretime('session');
    const failing = follow(port, url);
    await failing.prints('Loaded 1 key');
    await client.pipeline().set('before', 1).call('ARSET', 'array', 0, 'a').set('after', 1).exec();
    const problem = 'cannot apply ARSET to the key "array" in database 0: ERR unknown command';
    expect(await failing.result).toEqual({ code: 1, output: expect.stringContaining(problem) });
    expect([await target.mget('before', 'after'), await target.pexpiretime('session')]).toEqual([['1', null], expiry]);
    expect(await follow(port, url).result).toEqual({ code: 1, output: expect.stringContaining('--overwrite deletes') });

    const killed = follow(port, url, '--overwrite', '--skip-unsupported');
    await killed.prints('Loaded 3 keys (without 1 unsupported key)');
    await client.call('ARSET', 'array', 1, 'b');
    await killed.prints('Skipping all ARSET commands');
    killed.child.kill('SIGKILL');
    await killed.result;
    expect(await target.pexpiretime('session')).toBeGreaterThan(expiry);
    await succeed(port, 'import', url, '--restore-expiries');
    expect(await target.pexpiretime('session')).toBe(expiry);
    expect(await target.info('keyspace')).not.toContain('db15');
    expect(await start(port, 'import', url, '--overwrite', '--merge').result).toMatchObject({ code: 2 });
  });
});

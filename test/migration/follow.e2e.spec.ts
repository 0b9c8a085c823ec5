// `hypercache import --follow` and the import of append-only files, with real servers on both sides.
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Cluster, type Redis } from 'ioredis';
import { encodeCommand } from '#libs/protocol/resp';
import { TcpProxy } from '../cache/tcp-proxy.js';
import { makeCertificate } from '../support/certificates.js';
import { followingServers, WAIT_MS } from '../support/following-servers.js';
import { freePort } from '../support/free-port.js';
import { explorationSize } from '../support/long-run.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { dumpKeys, MixedLoad } from '../support/mixed-load.js';
import { describeWith, fileNeeds, findProgram } from '../support/prerequisites.js';
import { rotated, takeTurns } from '../support/rotation.js';
import { until } from '../support/until.js';

fileNeeds('nats-server', 'redis-server', 'openssl');

const inTurn = takeTurns('imports under a mixed load', ['Valkey', 'Redis Cluster', 'append-only files']);

const servers = migrationServers();
const { folder, cleanups, start, succeed, clientOf, background, standalone, cluster } = servers;
const { startSource, startRedisCluster, startFollower } = followingServers(servers);

const follow = (port: number, url: string, ...flags: string[]) => startFollower(port, 'import', url, ...flags);
const portOf = ({ address }: TcpProxy): number => Number(address.split(':')[1]);

async function proxyTo(port: number): Promise<TcpProxy> {
  const proxy = await TcpProxy.start(port);
  cleanups.push(() => proxy.stop());
  return proxy;
}

/** Returns once the target has the client's writes. */
async function reachTarget(source: Redis): Promise<void> {
  expect(await source.wait(1, WAIT_MS)).toBe(1);
}

describeWith(['valkey-server'], 'Valkey', () => {
  inTurn('Valkey', timed)('is cut over under a mixed load, although both links break', async () => {
    const source = await startSource('valkey-server');
    const port = await standalone();
    const [sourceLink, targetLink] = [await proxyTo(source.port), await proxyTo(port)];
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

inTurn('Redis Cluster', timed)(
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

type ClusterNode = Awaited<ReturnType<typeof startRedisCluster>>[number];

/** Moves a slot as `redis-cli --cluster reshard` does. */
async function moveKeyByKey(slot: number, from: ClusterNode, to: ClusterNode): Promise<void> {
  await to.client.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', from.id);
  await from.client.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', to.id);
  for (let keys; (keys = await from.client.cluster('GETKEYSINSLOT', slot, 10)).length > 0;) {
    await from.client.call('MIGRATE', '127.0.0.1', to.port, '', 0, WAIT_MS, 'KEYS', ...keys);
  }
  for (const { client } of [to, from]) await client.call('CLUSTER', 'SETSLOT', slot, 'NODE', to.id);
}

async function moveAtomically(program: string, slot: number, from: ClusterNode, to: ClusterNode): Promise<void> {
  if (program === 'redis-server-8') await to.client.call('CLUSTER', 'MIGRATION', 'IMPORT', slot, slot);
  else await from.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', to.id);
  await until('the slot has left', async () => (await from.client.cluster('COUNTKEYSINSLOT', slot)) === 0, WAIT_MS);
}

for (const program of rotated('resharded clusters', ['redis-server-8', 'valkey-server'], { turns: 2 })) {
  describeWith([program], `a cluster of ${program}`, () => {
    timed('is followed through a resharding under a load, and its files are imported together', async () => {
      const nodes = await startRedisCluster(program, 2, 1, '--appendonly', 'yes');
      const [first, second, added] = nodes;
      const primaries = nodes.map(({ client }) => client);
      const port = await standalone();
      const client = new Cluster([{ host: '127.0.0.1', port: first.port }], { redisOptions: { protocol: 2 } });
      cleanups.push(() => client.disconnect());
      const load = await MixedLoad.start(client, primaries, false);
      cleanups.push(() => load.stop());
      await load.run(1_000);
      const follower = follow(port, first.url, '--verify');
      for (let left = 2; left > 0; left--) await follower.prints('Following its writes');
      // The slots of the load's hash tags {2} and {0}.
      await moveKeyByKey(5_649, first, second);
      await moveAtomically(program, 13_907, second, first);
      // The slot of the key b. The load stays out of it, because ioredis mishandles ASK to a node without slots.
      await first.client.set('b', 1, 'EX', 3_600);
      await moveKeyByKey(3_300, first, added);
      await load.run(500);
      await follower.prints('The source has moved slots');
      await follower.prints(`from 127.0.0.1:${added.port}. Following its writes`);
      await load.run(500);
      await load.stop();
      await follower.prints('Lag: 0 bytes');
      expect(await follower.stop()).toMatch(/Verified \d+ keys/);
      const expected = await dumpKeys(primaries);
      expect(await added.client.dbsize()).toBe(1);
      const target = clientOf(port);
      expect(await dumpKeys([target])).toEqual(expected);
      expect(await target.info('keyspace')).not.toContain('db15');

      const folders = nodes.map(({ file }) => join(dirname(file), 'appendonlydir'));
      await succeed(port, 'import', ...folders, '--overwrite');
      expect(await dumpKeys([target])).toEqual(expected);
      await second.client.bgrewriteaof();
      await until(
        'the rewrite ends',
        async () => !/aof_rewrite_(in_progress|scheduled):1/.test(await second.client.info()),
      );
      await succeed(port, 'import', ...folders.toReversed(), '--overwrite');
      expect(await dumpKeys([target])).toEqual(expected);
      expect(await start(port, 'import', first.url, second.url).result).toMatchObject({ code: 2 });
    });
  });
}

const SOURCES = ['redis-server', 'redis-server-8', 'valkey-server'];

for (const program of explorationSize({ short: ['valkey-server'], long: SOURCES })) {
  describeWith([program], program, () => {
    timed('never fails over to the import, by FAILOVER or by Sentinel', async () => {
      const { client, url, port: sourcePort } = await startSource(program);
      const port = await standalone();
      const follower = follow(port, url, '--verify');
      await follower.prints('Following its writes');
      await client.incr('count');
      await reachTarget(client);
      await client.call('FAILOVER');
      await follower.prints('Refused a FAILOVER');
      await follower.prints('resumed after offset');
      await client.incr('count');
      await reachTarget(client);

      const sentinelPort = await freePort();
      const file = join(folder, `sentinel-${sentinelPort}.conf`);
      writeFileSync(file, `bind 127.0.0.1\nport ${sentinelPort}\nsentinel monitor main 127.0.0.1 ${sourcePort} 2\n`);
      const watcher = background(findProgram(program).path, [file, '--sentinel']);
      const sentinel = clientOf(sentinelPort, { maxRetriesPerRequest: 100 });
      await sentinel.call('SENTINEL', 'SET', 'main', 'down-after-milliseconds', 1_000);
      const isDown = async (): Promise<boolean> => {
        await expect(sentinel.call('SENTINEL', 'FAILOVER', 'main')).rejects.toThrow('NOGOODSLAVE');
        return String(await sentinel.call('SENTINEL', 'REPLICAS', 'main')).includes('s_down');
      };
      await until('Sentinel regards the import as down', isDown, WAIT_MS);
      sentinel.disconnect();
      watcher.kill('SIGKILL');

      const replica = await startSource(program, '--replicaof', '127.0.0.1', String(sourcePort));
      await client.incr('count');
      expect(await client.wait(2, WAIT_MS)).toBe(2);
      await client.call('FAILOVER', 'TO', '127.0.0.1', replica.port);
      await follower.prints('resumed after offset');
      await replica.client.pipeline().incr('count').wait(1, WAIT_MS).exec();
      await follower.stop();
      expect(await clientOf(port).get('count')).toBe('4');
    });
  });
}

for (const program of explorationSize({ short: ['redis-server-8'], long: SOURCES })) {
  const hasFieldExpiry = program !== 'redis-server';
  describeWith([program], program, () => {
    inTurn('append-only files', timed)(
      'is followed from a snapshot on disk, and its append-only files are imported',
      async () => {
        const settings = ['--repl-diskless-sync', 'no', '--appendonly', 'yes', '--aof-timestamp-enabled', 'yes'];
        const { client, url, file } = await startSource(program, ...settings);
        const port = await standalone();
        const target = clientOf(port);
        const rewrite = async (usesRdb: string): Promise<void> => {
          await client.config('SET', 'aof-use-rdb-preamble', usesRdb);
          await client.bgrewriteaof();
          await until(
            'the rewrite ends',
            async () => !/aof_rewrite_(in_progress|scheduled):1/.test(await client.info()),
          );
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
        expect(await succeed(port, 'import', aofFolder, '--overwrite')).toMatch(
          /Imported \d+ keys and [\d,]{5,} later/,
        );
        expect(await dumpKeys([target], hasFieldExpiry)).toEqual(expected);
        await rewrite('no');
        // A base of commands lacks the pending entries that a trim has deleted.
        await client.call('DEBUG', 'LOADAOF');
        await target.call('FUNCTION', 'FLUSH');
        expect(await succeed(port, 'import', aofFolder, '--overwrite')).toContain('Imported 0 keys and');
        await succeed(port, 'import', url, '--follow', '--verify-only');
        expect(await target.call('FCALL', 'bump', 1, 'new')).toBe(3);
      },
    );
  });
}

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

timed('keeps keys whose expiry passes during an outage, and starts again if the source cannot continue', async () => {
  const source = await startSource('redis-server', '--repl-backlog-size', '16kb');
  const { client } = source;
  const port = await standalone();
  const target = clientOf(port);
  const link = await proxyTo(source.port);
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

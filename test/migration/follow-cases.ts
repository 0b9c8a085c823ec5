// What the specs of `import --follow` share.
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Cluster, type Redis } from 'ioredis';
import { TcpProxy } from '../cache/tcp-proxy.js';
import { followingServers, WAIT_MS } from '../support/following-servers.js';
import { freePort } from '../support/free-port.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { dumpKeys, MixedLoad } from '../support/mixed-load.js';
import { describeWith, findProgram } from '../support/prerequisites.js';
import { until } from '../support/until.js';

type Servers = ReturnType<typeof migrationServers>;

export async function proxyTo({ cleanups }: Servers, port: number): Promise<TcpProxy> {
  const proxy = await TcpProxy.start(port);
  cleanups.push(() => proxy.stop());
  return proxy;
}

/** Returns once the target has the client's writes. */
export async function reachTarget(source: Redis): Promise<void> {
  expect(await source.wait(1, WAIT_MS)).toBe(1);
}

export function describeRefusedFailover(program: string, servers: Servers): void {
  const { folder, clientOf, background, standalone } = servers;
  const { startSource, startFollower } = followingServers(servers);

  describeWith([program], program, () => {
    timed('never fails over to the import, by FAILOVER or by Sentinel', async () => {
      const { client, url, port: sourcePort } = await startSource(program);
      const port = await standalone();
      const follower = startFollower(port, 'import', url, '--verify');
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

type ClusterNode = Awaited<ReturnType<ReturnType<typeof followingServers>['startRedisCluster']>>[number];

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

export function describeResharding(program: string, servers: Servers): void {
  const { cleanups, start, succeed, clientOf, standalone } = servers;
  const { startRedisCluster, startFollower } = followingServers(servers);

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
      const follower = startFollower(port, 'import', first.url, '--verify');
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

// `export --follow` to a Valkey cluster that loses writes and moves slots.
import { followingServers, WAIT_MS } from '../support/following-servers.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { dumpKeys, MixedLoad } from '../support/mixed-load.js';
import { describeWith } from '../support/prerequisites.js';
import { until } from '../support/until.js';
import { catchUp } from './catch-up.js';

const WRITES_PER_STEP = 500;
const servers = migrationServers();
const { cleanups, clientOf, standalone } = servers;
const { startRedisCluster, startFollower } = followingServers(servers);

describeWith(['valkey-server'], 'a Valkey cluster', () => {
  timed('gets the writes again that one slot has lost while the connection stayed open', async () => {
    const [[{ url, client: target }], port] = await Promise.all([startRedisCluster('valkey-server', 2), standalone()]);
    const source = clientOf(port);
    const push = async (key: string): Promise<void> => {
      const length = await source.rpush(key, 'element');
      await until('the push has arrived', async () => (await target.llen(key)) === length, WAIT_MS);
    };
    const exporter = startFollower(port, 'export', url, '--verify');
    await exporter.prints('Copied');
    await push('b');
    const keys = await target.cluster('GETKEYSINSLOT', await target.cluster('KEYSLOT', 'b'), 10);
    const earlier = await Promise.all(
      keys.map(async (key) => ['restore', key, 0, await target.dumpBuffer(key), 'REPLACE']),
    );
    for (const key of ['b', 'f', 'f']) await push(key);
    await target.multi(earlier).exec();
    await source.rpush('b', 'element');
    await exporter.prints('Continuing from the position');
    await exporter.stop();
    expect([await target.llen('b'), await target.llen('f')]).toEqual([3, 2]);
  });

  timed('gets a copy under writes, and catches up after it has lost writes and moved a slot', async () => {
    const [[from, to], port] = await Promise.all([startRedisCluster('valkey-server', 2), standalone()]);
    const source = clientOf(port);
    const load = await MixedLoad.start(source, [source], true);
    cleanups.push(() => load.stop());
    await load.run(1_000);
    const exporter = startFollower(port, 'export', from.url, '--verify');
    await exporter.prints('Copied');

    // One primary goes back to an earlier state, as after a failover.
    await from.client.save();
    await source.rpush('b', 1);
    await until('the push has arrived', async () => (await from.client.llen('b')) === 1, WAIT_MS);
    await from.client.call('DEBUG', 'RELOAD', 'NOSAVE');
    await exporter.prints('Continuing from the position');

    // Valkey's MIGRATESLOTS drops the pending entries whose messages have been trimmed. XAUTOCLAIM removes them beforehand.
    load.paused = ['xadd', 'xtrim'];
    for (const key of await source.keys('*stream:*')) {
      for (const [, group] of await source.xinfo('GROUPS', key))
        await source.xautoclaim(key, group, 'm0', 0, 0, 'COUNT', 10_000);
    }
    await source.rpush('b', 2);
    await until('the claims have arrived', async () => (await from.client.llen('b')) === 2, WAIT_MS);
    await load.run(WRITES_PER_STEP);
    await from.client.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 4_000, 'NODE', to.id);
    await exporter.prints('Slots of the target have moved');
    await exporter.prints('Continuing from the position');
    load.paused = [];
    await load.run(WRITES_PER_STEP);
    await load.stop();
    await catchUp(source, to.client);
    expect(await exporter.stop()).not.toContain('again');
    expect(await dumpKeys([from.client, to.client], true)).toEqual(await dumpKeys([source], true));
  });
});

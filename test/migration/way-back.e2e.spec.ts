// From Redis to a replicated cluster and back, with `import --follow` and `export --follow`.
import { mock } from 'node:test';
import { Queue, Worker } from 'bullmq';
import { Cluster, type Redis } from 'ioredis';
import { followingServers, WAIT_MS } from '../support/following-servers.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { isLongRun } from '../support/long-run.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { dumpKeys, MixedLoad } from '../support/mixed-load.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { rest } from '../support/rest-client.js';
import { takeTurns } from '../support/rotation.js';
import { until } from '../support/until.js';

fileNeeds('nats-server', 'redis-server');

/** The round trip is the costliest case, and the others have found bugs. */
const inTurn = takeTurns('turns of the round trip', ['run', 'rest']);

const QUEUE = { prefix: '{jobs}' };
const JOBS_PER_STEP = 20;
const WRITES_PER_STEP = 500;
const servers = migrationServers();
const { cleanups, clientOf, standalone } = servers;
const { startSource, startRedisCluster, startFollower } = followingServers(servers);

/** A mixed load and a BullMQ queue, which move from one server to another. */
class Application {
  added = 0;
  readonly runs: number[] = [];
  private current: { load: MixedLoad; queue: Queue; worker: Worker } | undefined;

  async start(client: Redis | Cluster, primaries: readonly Redis[]): Promise<void> {
    const options = { ...QUEUE, connection: client };
    const worker = new Worker('work', async ({ data }) => void this.runs.push(data), { ...options, concurrency: 4 });
    this.current = { worker, queue: new Queue('work', options), load: await MixedLoad.start(client, primaries, false) };
  }

  async work(): Promise<void> {
    await Promise.all([this.addJobs(), this.current!.load.run(WRITES_PER_STEP)]);
  }

  /** Drains the worker, and leaves waiting and delayed jobs for the next server. */
  async pause(): Promise<void> {
    await this.current!.worker.close();
    await this.addJobs();
    await this.close();
  }

  async close(): Promise<void> {
    await Promise.all([this.current?.worker.close(), this.current?.queue.close(), this.current?.load.stop()]);
  }

  private async addJobs(): Promise<void> {
    for (let i = 0; i < JOBS_PER_STEP; i++)
      await this.current!.queue.add('job', this.added++, { delay: i % 4 === 0 ? 200 : 0 });
  }
}

async function primaryOfQueue({ gateways, storageNodes }: HyperCacheCluster, client: Redis) {
  const slot = await client.cluster('KEYSLOT', QUEUE.prefix);
  const { partitions } = JSON.parse((await rest(gateways[0].ports.httpPort, 'GET', 'cluster/partitions')).body);
  return storageNodes.find(({ id }) => id === partitions[Math.floor((slot * partitions.length) / 16_384)].primary)!;
}

/** BullMQ's key for the check of stalled jobs can expire between two dumps. */
async function lastingKeys(primaries: readonly Redis[]) {
  return { ...(await dumpKeys(primaries)), '{jobs}:work:stalled-check': undefined };
}

async function catchUp(source: Redis, target: Redis | Cluster): Promise<void> {
  await source.set('{a}last', 1);
  await until('the last write has arrived', async () => (await target.exists('{a}last')) === 1, WAIT_MS);
}

async function roundTrip(url: string, redis: Redis | Cluster, primaries: readonly Redis[]): Promise<void> {
  // BullMQ warns that the store `default` evicts keys.
  const warn = mock.method(console, 'warn', () => undefined);
  const cluster = await startCluster({
    environment: { HC_CLUSTER_REPLICATION_FACTOR: '3' },
  });
  cleanups.push(
    () => warn.mock.restore(),
    () => cluster.stop(),
  );
  await cluster.whenReady();
  const port = cluster.gateways[0].ports.respPort;
  const hypercache = clientOf(port, { maxRetriesPerRequest: null });
  await hypercache.call('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum', 'FAILOVER', 'safe');
  const application = new Application();
  cleanups.push(() => application.close());

  await application.start(redis, primaries);
  await application.work();
  const importer = startFollower(port, 'import', url, '--verify');
  for (let left = primaries.length; left > 0; left--) await importer.prints('Following its writes');
  await application.work();
  await application.pause();
  for (const primary of primaries) await primary.pipeline().ping().wait(1, WAIT_MS).exec();
  expect(await importer.stop()).toContain('Verified');

  await application.start(hypercache, [hypercache]);
  await application.work();
  const killed = startFollower(port, 'export', url, '--from-cutover', '--verify');
  await killed.prints('Continuing from the cutover');
  await Promise.all([application.work(), (await primaryOfQueue(cluster, hypercache)).kill()]);
  await application.work();
  expect(killed.child.kill('SIGKILL')).toBe(true);
  const exporter = startFollower(port, 'export', url, '--from-cutover', '--verify');
  await exporter.prints('Continuing from the position');
  await application.work();
  await application.pause();
  await catchUp(hypercache, redis);
  const output = (await killed.result).output + (await exporter.stop());
  expect(output).toContain('Verified');
  expect(output).not.toContain('Copying');
  const expected = await lastingKeys([hypercache]);
  expect(Object.keys(expected).length).toBeGreaterThan(500);
  expect(await lastingKeys(primaries)).toEqual(expected);

  await application.start(redis, primaries);
  const isDone = async () => (await redis.zcard('{jobs}:work:completed')) === application.added;
  await until('all jobs are completed', isDone, WAIT_MS);
  expect(application.runs.toSorted((a, b) => a - b)).toEqual(Array.from({ length: application.added }, (_, i) => i));
}

inTurn('run', describe)(
  'a round trip keeps every key and runs every job once, although a storage node and the export are killed',
  () => {
    if (isLongRun()) {
      timed('with one Redis', async () => {
        const { url, port, client } = await startSource();
        await roundTrip(url, clientOf(port, { maxRetriesPerRequest: null }), [client]);
      });
    }

    timed('with a Redis Cluster', async () => {
      const nodes = await startRedisCluster('redis-server', 3);
      const client = new Cluster([{ host: '127.0.0.1', port: nodes[0].port }], {
        redisOptions: { protocol: 2, maxRetriesPerRequest: null },
      });
      cleanups.push(() => client.disconnect());
      await roundTrip(
        nodes[1].url,
        client,
        nodes.map((node) => node.client),
      );
    });
  },
);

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

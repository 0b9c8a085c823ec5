// From Redis to a replicated cluster and back, with `import --follow` and `export --follow`.
import { mock } from 'node:test';
import { Queue, Worker } from 'bullmq';
import { Cluster, type Redis } from 'ioredis';
import { followingServers, WAIT_MS } from '../support/following-servers.js';
import { type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { migrationServers, timed } from '../support/migration-servers.js';
import { dumpKeys, MixedLoad } from '../support/mixed-load.js';
import { fileNeeds } from '../support/prerequisites.js';
import { rest } from '../support/rest-client.js';
import { until } from '../support/until.js';
import { catchUp } from './catch-up.js';

fileNeeds('nats-server', 'redis-server');

const QUEUE = { prefix: '{jobs}' };
const JOBS_PER_STEP = 20;
const WRITES_PER_STEP = 500;
const servers = migrationServers();
const { cleanups, clientOf } = servers;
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

describe('a round trip keeps every key and runs every job once, although a storage node and the export are killed', () => {
  timed('with one Redis', async () => {
    const { url, port, client } = await startSource();
    await roundTrip(url, clientOf(port, { maxRetriesPerRequest: null }), [client]);
  });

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
});

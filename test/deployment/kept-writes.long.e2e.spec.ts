// With no option set, no shipped deployment loses an acknowledged write to a crash or to a lack of memory.
// network-split.e2e.spec.ts covers the network.
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { type NatsServer, startNatsServer } from '../support/nats-server.js';
import { fileNeeds } from '../support/prerequisites.js';
import type { Printable } from '../support/raw-connection.js';
import { firstServed } from '../support/read-values.js';
import { until } from '../support/until.js';
import { isError, type Send, ShippedCluster } from './shipped-cluster.js';
import { chartServices, composeServices, launcherServices, type ShippedService } from './shipped-settings.js';
import { noise } from '../support/values.js';

fileNeeds('nats-server', 'helm');

const MIB = 1024 * 1024;
/** Longer than `cluster.lost_after_ms`, after which a lone node would take over a store that is not `safe`. */
const ALONE_MS = 20_000;
const KILLS = 6;
const LIMIT_MS = 600_000;

const named = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix}:${i}`);

let cluster: ShippedCluster;
let nats: NatsServer;

async function start(shipped: readonly ShippedService[], environment: Record<string, string> = {}): Promise<Send> {
  cluster = new ShippedCluster(shipped);
  nats = await startNatsServer({ config: cluster.natsConfig });
  for (const service of cluster.services) service.configure({ NATS_URL: nats.url, ...environment });
  await Promise.all(cluster.services.map((service) => service.start()));
  await cluster.whenHealthy();
  return cluster.connect();
}

afterEach(async () => {
  await cluster?.stop();
  await nats?.stop();
});

async function setAll(send: Send, keys: readonly string[], value: string): Promise<void> {
  await Promise.all(keys.map((key) => firstServed(() => send('SET', key, value))));
}

async function keysWithout(send: Send, keys: readonly string[], value: string): Promise<string[]> {
  const values = await Promise.all(keys.map((key) => firstServed(() => send('GET', key))));
  return keys.filter((_, at) => values[at] !== value);
}

describe.each([
  { name: 'hypercache cluster', read: launcherServices },
  { name: 'Compose', read: composeServices },
  { name: 'the chart', read: chartServices },
])('the settings of $name', ({ read }) => {
  let shipped: ShippedService[];
  beforeAll(async () => {
    shipped = await read();
  });

  it(
    'serve no old data from a node that missed writes and returns alone',
    async () => {
      const send = await start(shipped);
      const [stale, ...others] = cluster.all('storage-node');
      const keys = named('key', 4_000);
      await setAll(send, keys, 'old');
      await stale.kill();
      await setAll(send, keys, 'new');
      await Promise.all(others.map((node) => node.kill()));
      stale.spawn();
      await until('the node has read its log', () => stale.log().some(({ message }) => message === 'the log was read'));
      // Each read has its own connection, because it may wait for the other nodes.
      const reads: Promise<Printable>[] = [];
      for (const key of keys.slice(0, 100)) {
        reads.push((await cluster.connect())('GET', key));
        await sleep(ALONE_MS / 100);
      }
      await Promise.all([stale.whenReady(), ...others.map((node) => node.start())]);
      expect((await Promise.all(reads)).filter((reply) => !isError(reply) && reply !== 'new')).toEqual([]);
      await cluster.whenHealthy();
      expect(await keysWithout(send, keys, 'new')).toEqual([]);
    },
    LIMIT_MS,
  );

  it(
    'lose no write when nodes are killed beside writes of 16 MB',
    async () => {
      const send = await start(shipped);
      const small = named('small', 16).map((key) => ({ key, acknowledged: [] as string[] }));
      const [largeWriter, ...smallWriters] = await Promise.all([0, ...small].map(() => cluster.connect()));
      const valueOf = (key: string): string => key.padEnd(16 * MIB, '.');
      let sent = 0;
      for (let kill = 0; kill < KILLS; kill++) {
        const node = cluster.all('storage-node')[kill % 3];
        const large: string[] = [];
        const load = { isOver: false };
        const writeLarge = async (): Promise<void> => {
          while (!load.isOver) {
            const key = `large:${sent++}`;
            if ((await largeWriter('SET', key, Buffer.from(valueOf(key)))) === 'OK') large.push(key);
          }
        };
        const writeSmall = async ({ key, acknowledged }: (typeof small)[number], at: number): Promise<void> => {
          for (let item = 0; !load.isOver; item++) {
            if (!isError(await smallWriters[at]('RPUSH', key, `${kill}:${item}`))) acknowledged.push(`${kill}:${item}`);
            await sleep(10);
          }
        };
        const killInTime = async (): Promise<void> => {
          await until('large values are acknowledged', () => large.length >= 2);
          await node.kill();
        };
        await Promise.all([writeLarge(), ...small.map(writeSmall), killInTime().finally(() => (load.isOver = true))]);
        for (const key of large) expect(await keysWithout(send, [key], valueOf(key))).toEqual([]);
        await firstServed(() => send('DEL', ...large));
        await node.start();
        await cluster.whenHealthy();
      }
      for (const { key, acknowledged } of small) {
        const items = new Set((await firstServed(() => send('LRANGE', key, '0', '-1'))) as string[]);
        expect(acknowledged).not.toEqual([]);
        expect(acknowledged.filter((item) => !items.has(item))).toEqual([]);
      }
    },
    LIMIT_MS,
  );

  it(
    'refuse the writes of a cache at the limit, and keep the jobs of a queue',
    async () => {
      // The limit that applies is made small: that of the store if the deployment has one, or else that of the node.
      const hasStoreLimit = shipped.some(({ environment }) => environment['HC_MEMORY_LIMIT']);
      const send = await start(shipped, { [hasStoreLimit ? 'HC_MEMORY_LIMIT' : 'HC_NODE_MEMORY_LIMIT']: '32mb' });
      const { respPort: port } = cluster.all('gateway')[0].ports;
      const connection = { host: '127.0.0.1', port, password: cluster.password };
      const [jobs, pages, page] = [named('job', 1_000), named('page', 7_500), noise(10_000)];
      const done = new Set<string>();
      const queue = new Queue('mail', { connection });
      const worker = new Worker('mail', async ({ name }) => void done.add(name), { connection, autorun: false });
      try {
        await queue.addBulk(jobs.map((name) => ({ name, data: { name } })));
        const replies = await Promise.all(pages.map((key) => send('SET', key, page, 'EX', '3600')));
        expect(replies).toContainEqual(expect.stringMatching(/^-OOM /));
        const cached = pages.filter((_, at) => replies[at] === 'OK');
        expect(cached.length).toBeGreaterThan(1_000);
        expect(await keysWithout(send, cached, page)).toEqual([]);
        await firstServed(() => send('DEL', ...pages));
        void worker.run();
        await until('every job has run', () => done.size === jobs.length, 120_000);
        expect(done).toEqual(new Set(jobs));
      } finally {
        await Promise.all([queue.close(), worker.close()]);
      }
    },
    LIMIT_MS,
  );

  it(
    'keep every key through a restart with too little memory',
    async () => {
      const [keys, value] = [named('key', 400), noise(50_000)];
      await setAll(await start(shipped), keys, value);
      const nodes = cluster.all('storage-node');
      await Promise.all(nodes.map((node) => node.terminate()));
      for (const node of nodes) node.configure({ HC_NODE_MEMORY_LIMIT: '8mb' });
      await Promise.all(nodes.map((node) => expect(node.start()).rejects.toThrow(/does not fit.*at least \d+mb/)));
      for (const node of nodes) node.configure({ HC_NODE_MEMORY_LIMIT: '' });
      await Promise.all(nodes.map((node) => node.start()));
      await cluster.whenHealthy();
      expect(await keysWithout(await cluster.connect(), keys, value)).toEqual([]);
    },
    LIMIT_MS,
  );
});

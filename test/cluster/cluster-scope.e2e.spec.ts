// One view from any gateway, with real programs, under the shipped NATS users.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createAdapter, createShardedAdapter } from '@socket.io/redis-adapter';
import { createAdapter as createStreamsAdapter } from '@socket.io/redis-streams-adapter';
import { Cluster, Redis } from 'ioredis';
import { createClient } from 'redis';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';
import { withRaw } from '../client-cases/target.js';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { logIn, rejections, usersConfig } from '../support/nats-users.js';
import { fileNeeds } from '../support/prerequisites.js';
import { RawConnection } from '../support/raw-connection.js';
import { eventually } from '../support/until.js';

fileNeeds('nats-server');

const host = '127.0.0.1';
const CLIENTS = {
  'node-redis': (port: number) => createClient({ socket: { host, port } }).connect(),
  ioredis: async (port: number) => new Redis({ host, port }),
  'ioredis in cluster mode': async (port: number) => {
    const client = new Cluster([{ host, port }], { shardedSubscribers: true });
    await once(client, 'ready');
    expect(client.nodes()).toHaveLength(2);
    return client;
  },
};
const ADAPTERS = {
  'the Pub/Sub adapter': async (connect) => createAdapter(await connect(), await connect()),
  'the sharded adapter': async (connect) => createShardedAdapter(await connect(), await connect()),
  'the streams adapter': async (connect) => createStreamsAdapter(await connect(), { blockTimeInMs: 100 }),
};

describe('a new cluster with two gateways', () => {
  let cluster: HyperCacheCluster;
  const cleanups: (() => unknown)[] = [];
  const portOf = (gateway: number) => cluster.gateways[gateway].ports.respPort;
  const run = (...words: string[]) => withRaw(portOf(0), (raw) => raw.run(...words));

  beforeAll(async () => {
    ensureBuilt();
    const nats = await startNatsServer({ config: usersConfig() });
    const environment = { HC_CLUSTER_REPLICATION_FACTOR: '1' };
    const size = { coordinators: 1, storageNodes: 2, gateways: 2, environment };
    cluster = new HyperCacheCluster(nats, temporaryFolder(), size);
    for (const service of cluster.services) logIn(service);
    await cluster.start();
    await cluster.whenReady();
  }, 90_000);

  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
  });

  afterAll(() => cluster.stop());

  /** Starts a Socket.IO server at a gateway, and connects one browser to it. */
  async function startApp(gateway: number, adapterName: string, clientName: string) {
    const connect = async () => {
      const client = await CLIENTS[clientName](portOf(gateway));
      cleanups.push(() => (clientName === 'node-redis' ? client.close() : client.quit()));
      return client;
    };
    const http = createServer().listen(0, host);
    await once(http, 'listening');
    const server = new Server(http, { adapter: await ADAPTERS[adapterName](connect) });
    server.on('ask', (reply) => reply(gateway));
    const browser = io(`http://${host}:${(http.address() as AddressInfo).port}`, { transports: ['websocket'] });
    cleanups.push(
      () => server.close(),
      () => browser.close(),
    );
    await new Promise((resolve) => browser.once('connect', resolve));
    return { server, browser };
  }

  describe.each(Object.keys(ADAPTERS))('Socket.IO with %s', (adapterName) => {
    it.each(Object.keys(CLIENTS))(
      'finds the sockets of all servers through %s',
      async (clientName) => {
        const apps = [await startApp(0, adapterName, clientName), await startApp(1, adapterName, clientName)];
        for (const [gateway, { server }] of apps.entries()) {
          await eventually('both servers are counted', async () =>
            expect(await server.sockets.adapter.serverCount()).toBe(2),
          );
          const found = (await server.fetchSockets()).map(({ id }) => id);
          expect(found.toSorted()).toEqual(apps.map(({ browser }) => browser.id).toSorted());
          expect(await server.serverSideEmitWithAck('ask')).toEqual([1 - gateway]);
        }
      },
      30_000,
    );
  });

  async function subscriber(...channels: string[]) {
    const raw = await RawConnection.open(portOf(1));
    cleanups.push(() => raw.close());
    raw.send('SUBSCRIBE', ...channels);
    await raw.replies(channels.length);
    return raw;
  }

  const countsOf = async (channel: string) => [
    (await run('PUBSUB', 'NUMSUB', channel))[1],
    await run('PUBLISH', channel, 'm'),
    await run('EVAL', "return redis.call('PUBLISH', ARGV[1], 'm')", '1', 'key', channel),
  ];
  const untilCounted = (channel: string, count: number) =>
    eventually(
      `${channel} has ${count} subscribers`,
      async () => expect(await countsOf(channel)).toEqual([count, count, count]),
      30_000,
    );

  it('counts 100,000 channels of the other gateway', async () => {
    for (const half of ['a', 'b']) await subscriber(...Array.from({ length: 50_000 }, (_, i) => `many:${half}:${i}`));
    await untilCounted('many:b:49999', 1);
    expect(await run('PUBSUB', 'CHANNELS', 'many:*')).toHaveLength(100_000);
  }, 60_000);

  it('follows a change of the scope', async () => {
    await subscriber('scoped');
    expect(await run('CONFIG', 'SET', 'cluster.client_scope', 'gateway')).toBe('OK');
    await untilCounted('scoped', 0);
    expect(await run('CLIENT', 'LIST')).not.toContain('cmd=subscribe');
    expect(await run('CONFIG', 'SET', 'cluster.client_scope', 'cluster')).toBe('OK');
    await untilCounted('scoped', 1);
    expect(await run('CLIENT', 'LIST')).toContain('cmd=subscribe');
  }, 60_000);

  it('pauses the writes of the other gateway, and syncs them for WAITAOF', () =>
    withRaw(portOf(1), async (raw) => {
      expect(await run('CLIENT', 'PAUSE', '60000', 'WRITE')).toBe('OK');
      raw.send('SET', 'paused', 'v');
      await eventually('the write is held', async () => expect(await run('CLIENT', 'LIST', 'FLAGS', 'b')).not.toBe(''));
      expect([await run('GET', 'paused'), await run('CLIENT', 'UNPAUSE'), await raw.next()]).toEqual([
        null,
        'OK',
        'OK',
      ]);
      expect(await raw.run('WAITAOF', '1', '0', '10000')).toEqual([1, 0]);
    }));

  it.each([
    ['in one partition', ['{n}count']],
    ['across partitions', ['history', 'meta', 'count']],
  ])('delivers the messages that scripts number %s in order', async (_, keys) => {
    const script = `local n; for _, key in ipairs(KEYS) do n = redis.call('INCR', key) end; return redis.call('PUBLISH', 'n', n)`;
    const publishAt = (gateway: number) =>
      withRaw(portOf(gateway), async (raw) => {
        for (let i = 0; i < 75; i++) expect(await raw.run('EVAL', script, String(keys.length), ...keys)).toBe(1);
      });
    await untilCounted('n', 0);
    await withRaw(portOf(1), async (raw) => {
      await raw.run('SUBSCRIBE', 'n');
      await Promise.all([publishAt(0), publishAt(1)]);
      for (let n = 1; n <= 150; n++) expect(await raw.next()).toEqual(['message', 'n', String(n)]);
    });
  });

  it('redirects invalidations to the other gateway', () =>
    withRaw(portOf(1), (target) =>
      withRaw(portOf(0), async (reader) => {
        const id = String(await target.run('CLIENT', 'ID'));
        await target.run('SUBSCRIBE', '__redis__:invalidate');
        expect(await reader.run('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id)).toBe('OK');
        await reader.run('GET', 'cached');
        await run('SET', 'cached', 'v');
        expect(await target.next()).toEqual(['message', '__redis__:invalidate', ['cached']]);
      }),
    ));

  it('removes the former copies after a change of prefixes', async () => {
    const keys = Array.from({ length: 50 }, (_, index) => `jobs:mail:${index}`);
    expect(await run('MSET', ...keys.flatMap((key) => [key, key]))).toBe('OK');
    expect(await run('STORE', 'ALTER', 'default', 'TOGETHER', 'jobs:')).toBe('OK');
    // A further change is refused until the copies of the previous one are gone.
    await eventually('the next change is accepted', async () =>
      expect(await run('STORE', 'ALTER', 'default', 'NOTOGETHER')).toBe('OK'),
    );
    expect(await run('MGET', ...keys)).toEqual(keys);
  }, 60_000);

  it('has needed no other NATS permission', () => {
    expect(rejections(cluster)).toEqual([]);
    expect(cluster.nats.log()).not.toContain('Violation');
  });

  it('closes the subscribers when NATS stops and when it returns, and refuses to publish meanwhile', async () => {
    const before = await subscriber('before');
    await cluster.nats.stop();
    await before.untilEnd();
    expect(await withRaw(portOf(1), (raw) => raw.run('PUBLISH', 'before', 'm'))).toMatch(/^-CLUSTERDOWN/);
    const during = await subscriber('during');
    await cluster.nats.restart();
    await during.untilEnd();
    await untilCounted('during', 0);
    await untilCounted('before', 0);
  }, 90_000);

  it('forgets the subscribers of a killed gateway, and counts those of its next process', async () => {
    await subscriber('killed');
    await untilCounted('killed', 1);
    await cluster.gateways[1].kill();
    await untilCounted('killed', 0);
    await cluster.gateways[1].start();
    await cluster.whenReady();
    await subscriber('restarted');
    await untilCounted('restarted', 1);
  }, 90_000);
});

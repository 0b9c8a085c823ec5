import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { Queue, Worker } from 'bullmq';
import { startServer } from 'hypercache';
import { Redis } from 'ioredis';

const server = await startServer();
const redis = new Redis(server.url, { maxRetriesPerRequest: null });

after(async () => {
  await redis.quit();
  await server.stop();
});

test('a worker totals an order', async (t) => {
  const queue = new Queue('orders', { connection: redis });
  const worker = new Worker('orders', async ({ data }) => data.price * data.count, { connection: redis });
  t.after(() => Promise.all([worker.close(), queue.close()]));
  const completed = once(worker, 'completed');
  await queue.add('total', { price: 7, count: 6 });
  const [, total] = await completed;
  assert.equal(total, 42);
});

test('a session expires after an hour', async () => {
  await redis.set('session', 'ada', 'EX', 3600);
  await server.advanceTime(50 * 60_000);
  assert.equal(await redis.get('session'), 'ada');
  await server.advanceTime(11 * 60_000);
  assert.equal(await redis.get('session'), null);
});

test('a price comes from the database while the cache is down', async (t) => {
  // Without these options, ioredis would hold commands until the server is back.
  const cache = new Redis(server.url, { enableOfflineQueue: false, maxRetriesPerRequest: 0 });
  for (const client of [cache, redis]) client.on('error', () => {});
  t.after(() => {
    cache.disconnect();
    return server.clearFaults();
  });
  const connected = () => new Promise((resolve) => cache.once('ready', resolve));
  const priceOf = async (item) => (await cache.get(item).catch(() => null)) ?? 'from the database';
  await connected();
  await cache.set('kettle', 'from the cache');

  await server.goOffline();
  assert.equal(await priceOf('kettle'), 'from the database');

  await Promise.all([connected(), server.goOnline()]);
  assert.equal(await priceOf('kettle'), 'from the cache');
});

// An Express API that caches database reads in Redis, and keeps serving them while Redis is down.
import { createCache } from '@hypercache/cache';
import { registerMetrics } from '@hypercache/cache/prometheus';
import express from 'express';
import { register } from 'prom-client';
import { findProduct, updatePrice } from './database.js';

const { CACHE_URL = 'redis://127.0.0.1:6379', PORT = '3000' } = process.env;

const logError = (error) => console.error(`cache: ${error.message}`);
const cache = createCache(CACHE_URL, { namespace: 'express-example', ttl: 60_000, jitter: 0.1, onError: logError });
registerMetrics(cache);

const app = express().use(express.json());

// Concurrent requests for one product share one query. An unknown product is cached too, as null.
app.get('/products/:id', async ({ params: { id } }, response) => {
  const product = await cache.getOrSet(`product:${id}`, () => findProduct(id));
  if (product === null) return response.sendStatus(404);
  response.json(product);
});

app.put('/products/:id', async ({ params: { id }, body }, response) => {
  if (!Number.isFinite(body?.price)) return response.status(400).json({ error: 'price must be a number' });
  const product = await updatePrice(id, body.price);
  if (product === null) return response.sendStatus(404);
  // The update is committed. If the delete fails, the old price is served until its TTL ends.
  await cache.delete(`product:${id}`).catch(logError);
  response.json(product);
});

app.get('/health', async (_request, response) => {
  const { status } = await cache.health();
  response.json({ cache: status });
});

app.get('/metrics', async (_request, response) => {
  response.type(register.contentType).send(await register.metrics());
});

const server = app.listen(Number(PORT), '127.0.0.1', (error) => {
  if (error) throw error;
  console.log(`Listening on http://127.0.0.1:${server.address().port}`);
});

// Running requests finish before the cache closes.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => server.close(() => cache.close()));

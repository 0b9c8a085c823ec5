// Takes 100 sessions through the phases of a migration. In production, each phase is a deployment or a feature flag.
import { createCache } from '@hypercache/cache';
import { Redis } from 'ioredis';
import { MigratingCache } from './migrating-cache.js';

const { REDIS_URL = 'redis://127.0.0.1:6390', HYPERCACHE_URL = 'hypercache://127.0.0.1:6379' } = process.env;
const HOUR_MS = 3_600_000;

const redis = new Redis(REDIS_URL, { maxRetriesPerRequest: 1 });
const cache = createCache(HYPERCACHE_URL, { namespace: 'migration-example', readErrors: 'throw' });
const sessions = new MigratingCache({ redis, prefix: 'migration-example:', cache });

try {
  // Removes the entries of an earlier run.
  await cache.clear();
  for (let id = 1; id <= 100; id++) await sessions.set(`session:${id}`, { visits: 1 }, HOUR_MS);
  console.log(`redis: ${(await sessions.differences()).length} keys differ`);

  sessions.enter('dual-write');
  const [{ failed }] = await Promise.all([
    sessions.backfill(),
    sessions.set('session:1', { visits: 2 }, HOUR_MS),
    sessions.delete('session:2'),
  ]);
  const differences = await sessions.differences();
  console.log(`dual-write: ${differences.length} keys differ after the backfill`);
  if (failed > 0 || differences.length > 0) throw new Error('The copy is incomplete, so reads stay on Redis');

  sessions.enter('read-new');
  console.log('read-new:', await sessions.get('session:1'), await sessions.get('session:2'));

  sessions.enter('done');
  await sessions.set('session:1', { visits: 3 }, HOUR_MS);
  console.log('done:', await sessions.get('session:1'));
} finally {
  redis.disconnect();
  await cache.close();
}

/**
 * The caches that the suite compares. All have the same capacity and TTL. Only ours copies a hit by default. A
 * subject imports its library when it is opened, so each worker loads only its own.
 */
import { LOOPBACK } from '../lib/ports.js';

export const CAPACITY = 10_000;
/** Longer than any run, so nothing expires. */
const TTL_MS = 3_600_000;

export interface Subject {
  get(key: string): Promise<unknown>;
  set(key: string, value: object): Promise<unknown>;
  /** Only the L1 subjects have it. */
  getOrSet?(key: string, load: () => object): Promise<unknown>;
}

export const OURS = 'hypercache';
export const OURS_BY_REFERENCE = "hypercache, values: 'reference'";

export const SUBJECTS = {
  memory: {
    [OURS]: () => openMemory('copy'),
    [OURS_BY_REFERENCE]: () => openMemory('reference'),
    'lru-cache': openLruCache,
  },
  l1: { [OURS]: openTiers, bentocache: openBentocache, 'cache-manager': openCacheManager },
} satisfies Record<string, Record<string, (redisPort: number) => Promise<Subject>>>;

export type Group = keyof typeof SUBJECTS;

async function openMemory(values: 'copy' | 'reference'): Promise<Subject> {
  const { createCache } = await import('#libs/cache');
  const cache = createCache('memory', { maxItems: CAPACITY, ttl: TTL_MS, values });
  return { get: (key) => cache.get(key), set: (key, value) => cache.set(key, value) };
}

async function openLruCache(): Promise<Subject> {
  const { LRUCache } = await import('lru-cache');
  const cache = new LRUCache<string, object>({ max: CAPACITY, ttl: TTL_MS });
  return { get: async (key) => cache.get(key), set: async (key, value) => void cache.set(key, value) };
}

async function openTiers(port: number): Promise<Subject> {
  const { createCache } = await import('#libs/cache');
  const cache = createCache(`redis://${LOOPBACK}:${port}`, { ttl: TTL_MS, l1: { maxItems: CAPACITY, ttl: TTL_MS } });
  return {
    get: (key) => cache.get(key),
    set: (key, value) => cache.set(key, value),
    getOrSet: (key, load) => cache.getOrSet(key, load),
  };
}

/** `serialize: false` is bentocache's setting for the fastest L1. */
async function openBentocache(port: number): Promise<Subject> {
  const { BentoCache, bentostore } = await import('bentocache');
  const { memoryDriver } = await import('bentocache/drivers/memory');
  const { redisBusDriver, redisDriver } = await import('bentocache/drivers/redis');
  const connection = { host: LOOPBACK, port };
  const tiers = bentostore()
    .useL1Layer(memoryDriver({ maxItems: CAPACITY, serialize: false }))
    .useL2Layer(redisDriver({ connection }))
    .useBus(redisBusDriver({ connection }));
  const cache = new BentoCache({ default: 'tiers', stores: { tiers }, ttl: TTL_MS }).use('tiers');
  return {
    get: (key) => cache.get({ key }),
    set: (key, value) => cache.set({ key, value }),
    getOrSet: (key, factory) => cache.getOrSet({ key, factory }),
  };
}

/** The two stores of cache-manager's README. Its L1 neither serializes nor clones, and gets no invalidations. */
async function openCacheManager(port: number): Promise<Subject> {
  const { createCache } = await import('cache-manager');
  const { createKeyv: createMemory } = await import('cacheable');
  const { createKeyv: createRedis } = await import('@keyv/redis');
  const stores = [createMemory({ lruSize: CAPACITY, useClone: false }), createRedis(`redis://${LOOPBACK}:${port}`)];
  const cache = createCache({ stores, ttl: TTL_MS });
  return {
    get: (key) => cache.get(key),
    set: (key, value) => cache.set(key, value),
    getOrSet: (key, load) => cache.wrap(key, load),
  };
}

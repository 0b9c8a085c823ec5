// Moves JSON values from plain Redis keys to a cache while the application runs. Concurrent writes of one key can reach the two
// servers in different orders, and a write can fail on one server only. `differences` finds such keys.
import { isDeepStrictEqual } from 'node:util';

const PHASES = {
  redis: { reads: 'redis', writes: ['redis'] },
  'dual-write': { reads: 'redis', writes: ['redis', 'cache'] },
  'read-new': { reads: 'cache', writes: ['redis', 'cache'] },
  done: { reads: 'cache', writes: ['cache'] },
};

export class MigratingCache {
  #redis;
  #prefix;
  #stores;
  #phase = PHASES.redis;

  /** `prefix` starts the application's keys in Redis. It must not contain glob characters. */
  constructor({ redis, prefix, cache }) {
    this.#redis = redis;
    this.#prefix = prefix;
    this.#stores = { redis: redisStore(redis, prefix), cache };
  }

  /** Every instance must be in one phase before any enters the next. */
  enter(phase) {
    if (!Object.hasOwn(PHASES, phase)) throw new Error(`The phase must be one of ${Object.keys(PHASES).join(', ')}`);
    this.#phase = PHASES[phase];
  }

  get(key) {
    return this.#stores[this.#phase.reads].get(key);
  }

  // Redis is written first, so that a concurrent backfill reads the new value or is overridden by it.
  async set(key, value, ttl) {
    for (const name of this.#phase.writes) await this.#stores[name].set(key, value, ttl);
  }

  async delete(key) {
    for (const name of this.#phase.writes) await this.#stores[name].delete(key);
  }

  /** Copies the keys that the cache lacks, with their remaining TTLs. */
  backfill() {
    return this.#stores.cache.warm(this.#loaders(), { concurrency: 16 });
  }

  /** Returns the Redis keys whose value in the cache is different or missing. */
  async differences() {
    const keys = [];
    for await (const key of this.#keys()) {
      const [old, current] = await Promise.all([this.#stores.redis.get(key), this.#stores.cache.get(key)]);
      if (!isDeepStrictEqual(old, current)) keys.push(key);
    }
    return keys;
  }

  /** Yields loaders instead of values, because a loader never overwrites a newer `set` or `delete`. */
  async *#loaders() {
    for await (const key of this.#keys()) {
      const ttl = await this.#redis.pttl(this.#prefix + key);
      if (ttl > 0 || ttl === -1) yield [key, () => this.#stores.redis.get(key), ttl > 0 ? ttl : Infinity];
    }
  }

  async *#keys() {
    for await (const page of this.#redis.scanStream({ match: `${this.#prefix}*`, count: 500 })) {
      yield* page.map((key) => key.slice(this.#prefix.length));
    }
  }
}

/** How the application used Redis before the migration. */
function redisStore(redis, prefix) {
  return {
    async get(key) {
      const text = await redis.get(prefix + key);
      return text === null ? undefined : JSON.parse(text);
    },
    set: (key, value, ttl) => redis.set(prefix + key, JSON.stringify(value), ...(ttl ? ['PX', ttl] : [])),
    delete: (key) => redis.del(prefix + key),
  };
}

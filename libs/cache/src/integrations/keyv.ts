/** A Keyv 5 store over a cache. cache-manager 7 and Nest's `CacheModule` use it through Keyv. */
import type { KeyvStoreAdapter, StoredData } from 'keyv';
import type { Cache } from '../cache.js';
import { checkOptions } from '../rules.js';
import { BOOLEAN, checkCache } from './checks.js';

const DEFAULT_NAMESPACE = 'keyv';

export interface KeyvStoreOptions {
  /** Whether Keyv's `disconnect` closes the cache. Turn it off if other code uses the cache too. Default: `true`. */
  closeOnDisconnect?: boolean | undefined;
}

/**
 * Returns a store for `new Keyv({ store })`. Create one store per Keyv instance, because Keyv writes its namespace into
 * the store; the stores can share a cache.
 *
 * Entries are kept in `cache.namespace(<Keyv's namespace>)`, so `clear` removes nothing else. An entry without a TTL
 * gets the cache's default TTL. Keyv passes strings, which the cache's codec must accept. The errors that go to the
 * cache's `onError` are also emitted as Keyv's `error` event. `iterator` has the limits of `cache.entries`.
 */
export function createKeyvStore<V>(cache: Cache<V>, options?: KeyvStoreOptions): KeyvStoreAdapter {
  checkCache(cache);
  checkOptions(options, { closeOnDisconnect: BOOLEAN });
  return new KeyvStore(cache as Cache, options?.closeOnDisconnect ?? true);
}

class KeyvStore implements KeyvStoreAdapter {
  /** Keyv offers `iterator` only for the dialects on its own list, so every backend uses this one. */
  readonly opts = { dialect: 'redis' };
  readonly #root: Cache;
  readonly #closesCache: boolean;
  readonly #detachers: (() => void)[] = [];
  #namespace: string | undefined;
  #cache: Cache;

  constructor(root: Cache, closesCache: boolean) {
    this.#root = root;
    this.#closesCache = closesCache;
    this.#cache = root.namespace(DEFAULT_NAMESPACE);
  }

  get namespace(): string | undefined {
    return this.#namespace;
  }

  set namespace(name: string | undefined) {
    this.#cache = this.#root.namespace(name || DEFAULT_NAMESPACE);
    this.#namespace = name;
  }

  get<T>(key: string): Promise<StoredData<T> | undefined> {
    return this.#cache.get(key);
  }

  getMany<T>(keys: string[]): Promise<StoredData<T | undefined>[]> {
    return this.#cache.getMany(keys);
  }

  has(key: string): Promise<boolean> {
    return this.#cache.has(key);
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return (await this.#cache.getMany(keys)).map((value) => value !== undefined);
  }

  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    await (isExpired(ttl) ? this.#cache.delete(key) : this.#cache.set(key, value, ttl || undefined));
    return true;
  }

  /** Keyv declares no result for this method, but returns it to its caller as one boolean per entry. */
  async setMany(entries: { key: string; value: unknown; ttl?: number }[]): Promise<void> {
    const cache = this.#cache;
    const latest = [...new Map(entries.map((entry) => [entry.key, entry])).values()];
    const expired = latest.filter(({ ttl }) => isExpired(ttl)).map(({ key }) => key);
    const live = latest.filter(({ ttl }) => !isExpired(ttl));
    await cache.setMany(live.map(({ key, value, ttl }) => [key, value, { ttl: ttl || undefined }]));
    if (expired.length > 0) await cache.deleteMany(expired);
    return entries.map(() => true) as never;
  }

  delete(key: string): Promise<boolean> {
    return this.#cache.delete(key);
  }

  /** Returns whether all keys existed, as Keyv does for a store without this method. */
  async deleteMany(keys: string[]): Promise<boolean> {
    return (await this.#cache.deleteMany(keys)) === new Set(keys).size;
  }

  clear(): Promise<void> {
    return this.#cache.clear();
  }

  iterator<T>(): AsyncGenerator<(string | Awaited<T>)[], void> {
    return this.#cache.entries<Awaited<T>>();
  }

  on(event: string, listener: (error: unknown) => void): this {
    if (event === 'error') this.#detachers.push(this.#root.observe({ onError: listener }));
    return this;
  }

  async disconnect(): Promise<void> {
    if (this.#closesCache) await this.#root.close();
    for (const detach of this.#detachers.splice(0)) detach();
  }
}

/** Keyv accepts a negative TTL and treats the entry as expired. */
function isExpired(ttl: number | undefined): boolean {
  return ttl !== undefined && ttl < 0;
}

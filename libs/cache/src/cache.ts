/** The public interface of the cache. It validates calls, serves memory hits, and passes the rest to its store. */
import type { Duration } from './duration.js';
import { CacheClosedError, InvalidArgumentError } from './errors.js';
import { Encoded, Tree } from './held-value.js';
import type { Loading } from './loading.js';
import { isPast } from './memory/clock.js';
import type { MemoryEntry } from './memory/entry.js';
import { type Lru, NO_ENTRIES } from './memory/lru.js';
import { MemoryStore } from './memory/memory-store.js';
import { Namespace } from './namespace.js';
import type { CacheHealth, CacheObserver, CacheStats, Monitor, Operation, OperationName } from './observer.js';
import type {
  CacheEntry,
  CallOptions,
  GetOrSetOptions,
  Loader,
  MemoryLimits,
  SetOptions,
  WarmOptions,
  WarmProgress,
} from './options.js';
import { type Policy, policyOf } from './policy.js';
import {
  CALL_RULES,
  checkName,
  checkOptions,
  FUNCTION,
  integer,
  isObject,
  LIMIT_RULES,
  listOf,
  WRITE_RULES,
} from './rules.js';
import type { Found, Store, Write } from './store.js';
import { warm } from './warm.js';

const DONE = Promise.resolve();
const WARM_RULES = { ...WRITE_RULES, concurrency: integer(1, 10_000), onProgress: FUNCTION };

/** The parts that a cache shares with its nested namespaces. */
export interface CacheParts {
  readonly store: Store;
  readonly lru: Lru | undefined;
  readonly loading: Loading;
  readonly monitor: Monitor;
  readonly policy: Policy;
  readonly throwsReadErrors: boolean;
  closing: Promise<void> | undefined;
}

/**
 * A cache of values of type `V`, made by `createCache`. Keys, tags and namespace names are any well-formed strings of 1
 * to 8,192 bytes. Methods that return a promise reject instead of throwing: with `InvalidArgumentError` for bad input,
 * and with `CacheClosedError` after `close`. If the backend fails, reads report a miss (see `readErrors`), `getOrSet`
 * calls its loader, and writes reject with a `BackendError`.
 */
export class Cache<V = unknown> {
  readonly #parts: CacheParts;
  readonly #monitor: Monitor;
  readonly #namespace: Namespace;
  #entries = NO_ENTRIES;

  /** Use `createCache` instead. */
  constructor(parts: CacheParts, namespace: Namespace) {
    this.#parts = parts;
    this.#monitor = parts.monitor;
    this.#namespace = namespace;
  }

  /** `'memory'`, `'redis'`, `'memcached'`, `'hypercache'`, or the name of a custom backend. */
  get backend(): string {
    return this.#monitor.backend;
  }

  /** The name of the namespace. Nested names are joined with `:`. */
  get name(): string {
    return this.#namespace.name;
  }

  /** Returns the value, or `undefined` if the key is missing or expired. A stored `null` is returned as `null`. */
  get<T extends V = V>(key: string, options?: CallOptions): Promise<T | undefined> {
    return ((options === undefined && this.#hit(key)) || this.#get(key, options)) as Promise<T | undefined>;
  }

  /** Returns one element per key, in the same order. */
  getMany<T extends V = V>(keys: Iterable<string>, options?: CallOptions): Promise<(T | undefined)[]> {
    return this.#run('getMany', undefined, async (operation) => {
      const entries = await this.#read(listOf('keys', keys), options, operation);
      return entries.map((found) => found?.read() as T | undefined);
    });
  }

  /** Returns whether `get` would return a value. It costs as much as `get`. */
  has(key: string, options?: CallOptions): Promise<boolean> {
    return this.#run('has', key, async (operation) => (await this.#read([key], options, operation))[0] !== undefined);
  }

  /**
   * Stores a value. The third argument is a TTL, such as `60_000` or `'1m'`, or options. Rejects with `InvalidArgumentError` for
   * `undefined`, with `CodecError` or with `ValueTooLargeError`. The previous value then stays, except that Memcached
   * drops it when the server itself finds the new one too large.
   */
  set(key: string, value: V, options?: Duration | SetOptions): Promise<void> {
    const { store, policy, closing } = this.#parts;
    if (!(store instanceof MemoryStore) || this.#monitor.isWrapping || closing !== undefined) {
      return this.#set(key, value, options);
    }
    try {
      const entry = this.#entries.get(key) ?? this.#findAgain(key);
      store.set(this.#namespace, key, value, options === undefined ? policy : policyOf(policy, options), entry);
      this.#monitor.sets++;
      return DONE;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Stores `[key, value]` or `[key, value, options]` entries, such as those of a `Map`. Invalid input stores nothing.
   * The write is not atomic: if the backend fails, some entries may have been stored.
   */
  setMany(entries: Iterable<CacheEntry<V>>, options?: Duration | SetOptions): Promise<void> {
    return this.#run('setMany', undefined, () => this.#write(listOf('entries', entries), options));
  }

  /**
   * Returns the cached value, or calls `loader` and stores its result. Concurrent callers of a key in this process share
   * one loader call, which uses the options of the first. That caller gets the loader's own result, and the others get copies, as from a hit. A caller that
   * joined a running loader reads or loads again if another process changed the key during that load.
   *
   * The result is returned but not stored if a `set`, `delete`, `deleteByTag` or `clear` of any process affected the key
   * during the load, or if the key was evicted meanwhile. The same holds if the result cannot be encoded or
   * the backend fails; that error goes to `onError`. Redis needs `EVAL` to make this check atomic. Without it, a `set`
   * of another process within one round trip of the end of the load can be overwritten.
   *
   * A memory hit does not validate `options`.
   */
  getOrSet<T extends V | undefined = V>(
    key: string,
    loader: Loader<T>,
    options?: Duration | GetOrSetOptions,
  ): Promise<T> {
    const mayHit = typeof options !== 'object' || options?.consistency === undefined;
    return ((mayHit && this.#hit(key)) || this.#getOrSet(key, loader, options)) as Promise<T>;
  }

  /**
   * Removes a key, including its stale value. Returns whether the backend held something for it. On a remote backend
   * that includes an entry that was invalidated but not yet dropped, and the placeholder of a running load.
   */
  delete(key: string, options?: CallOptions): Promise<boolean> {
    return this.#run('delete', key, async () => (await this.#delete([key], options)) > 0);
  }

  /** Removes keys and returns how many the backend held, counted as by `delete`. */
  deleteMany(keys: Iterable<string>, options?: CallOptions): Promise<number> {
    return this.#run('deleteMany', undefined, () => this.#delete(listOf('keys', keys), options));
  }

  /**
   * Invalidates the entries of this namespace that have any of the tags; nested namespaces have their own tags. On a
   * remote backend this deletes one marker per tag, and the entries take space until they expire or are evicted. If the
   * server evicts a marker, the tag's entries are invalidated too.
   */
  deleteByTag(tags: string | Iterable<string>, options?: CallOptions): Promise<void> {
    return this.#run('deleteByTag', undefined, () => {
      const names = typeof tags === 'string' ? [tags] : listOf('tags', tags);
      return this.#parts.store.deleteTags(this.#namespace, checked('tag', names, options), options ?? {});
    });
  }

  /**
   * Removes the entries of this namespace and of those nested in it, and nothing else. Redis and HyperCache scan the
   * database, so entries written during the call may remain. Memcached invalidates the entries and evicts them later.
   */
  clear(options?: CallOptions): Promise<void> {
    return this.#run('clear', undefined, () => {
      checkOptions(options, CALL_RULES);
      return this.#parts.store.clear(this.#namespace, options ?? {});
    });
  }

  /**
   * Lists the fresh entries of this namespace, without nested ones, in no order. It reads them with `getMany`. Redis and
   * HyperCache scan the database, so an entry may appear twice, and one written meanwhile may be missing. A backend that
   * cannot list keys, such as Memcached, fails with `InvalidArgumentError`.
   */
  async *entries<T extends V = V>(): AsyncGenerator<[key: string, value: T], void> {
    if (this.#parts.closing !== undefined) throw new CacheClosedError();
    for await (const keys of this.#parts.store.keys(this.#namespace)) {
      const values = await this.getMany<T>(keys);
      for (const [at, value] of values.entries()) if (value !== undefined) yield [keys[at], value];
    }
  }

  /** Returns a cache with its own keys and tags. It shares connections, memory, options, statistics and `close`. */
  namespace<T = V>(name: string): Cache<T> {
    checkName('namespace', name);
    return new Cache(this.#parts, new Namespace(name, this.#namespace));
  }

  /**
   * Stores the entries of `source`, which is read only as fast as they are stored. A function in place of a value is
   * a loader for `getOrSet`, so it runs only for a missing key. An entry that fails is counted and goes to `onError`.
   * Rejects if the source throws or the cache is closed.
   */
  async warm(
    source: Iterable<CacheEntry<V | Loader<V>>> | AsyncIterable<CacheEntry<V | Loader<V>>>,
    options?: WarmOptions,
  ): Promise<WarmProgress> {
    if (this.#parts.closing !== undefined) throw new CacheClosedError();
    checkOptions(options, WARM_RULES);
    const { concurrency, onProgress, ...shared } = options ?? {};
    const store = (entry: CacheEntry<V | Loader<V>>): Promise<unknown> => {
      const [key, value, own] = checkedEntry(entry);
      const merged = { ...shared, ...(own === undefined || isObject(own) ? own : { ttl: own as Duration }) };
      return typeof value === 'function'
        ? this.getOrSet(key, value as Loader<V>, merged)
        : this.set(key, value, merged);
    };
    return warm(source, { concurrency, onProgress, store, report: this.#monitor.report });
  }

  /**
   * Changes the limits of the memory backend or of L1, and evicts at once. A number sets `maxItems`. Throws
   * `InvalidArgumentError` if the cache has neither.
   */
  setMaxSize(limits: number | MemoryLimits): void {
    const { lru } = this.#parts;
    if (lru === undefined) throw new InvalidArgumentError('setMaxSize needs the memory backend or an L1');
    const options = isObject(limits) ? limits : { maxItems: (limits as number) ?? NaN };
    checkOptions(options, LIMIT_RULES);
    lru.resize(options);
  }

  /** Attaches an observer to this cache and all that share its connections. Returns a function that detaches it. */
  observe(observer: CacheObserver): () => void {
    if (!isObject(observer)) throw new InvalidArgumentError('The observer must be an object');
    return this.#monitor.observe(observer);
  }

  /** Returns the current counters, without a request to the backend. */
  stats(): CacheStats {
    const { memoryHits, backendHits, staleHits, misses, sets, deletes, loads, loadErrors, backendErrors, l1Resets } =
      this.#monitor;
    const { items = 0, bytes = 0, evictions = 0, expirations = 0 } = this.#parts.lru ?? {};
    const hits = memoryHits + backendHits;
    const reads = { hits, misses, hitRate: hits === 0 ? 0 : hits / (hits + misses), memoryHits, staleHits };
    const memory = { items, bytes, evictions, expirations, l1Resets };
    return { ...reads, sets, deletes, loads, loadErrors, backendErrors, ...memory, circuit: this.#parts.store.circuit };
  }

  /** Pings the backend, even while the circuit is open, and closes the circuit if it replies. Never rejects. */
  async health(): Promise<CacheHealth> {
    const { backend } = this;
    if (this.#parts.closing !== undefined) return { status: 'closed', backend, latencyMs: 0 };
    const start = performance.now();
    try {
      return { status: await this.#parts.store.check(), backend, latencyMs: performance.now() - start };
    } catch (error) {
      return { status: 'down', backend, latencyMs: performance.now() - start, error: error as Error };
    }
  }

  /**
   * Lets running reads and writes finish, for at most `timeout`, and closes the connections, which otherwise keep the
   * process alive. Running loaders are aborted, and their callers get a stale value or `CacheClosedError`. It closes
   * the outermost cache with all its namespaces. It never rejects and may be called again.
   */
  close(): Promise<void> {
    const parts = this.#parts;
    parts.loading.close();
    return (parts.closing ??= parts.store.close());
  }

  /** The short path: returns the value of a fresh memory entry. Invalid keys are never stored, so they miss here. */
  #hit(key: string): Promise<unknown> | undefined {
    const entry = this.#entries.get(key) ?? this.#findAgain(key);
    if (entry === undefined || this.#monitor.isWrapping) return undefined;
    const hitUntil = Math.min(entry.refreshAt, entry.keepUntil);
    if (hitUntil !== Infinity && isPast(hitUntil)) return undefined;
    if (entry.promise === undefined && entry.value instanceof Encoded) return undefined;
    this.#parts.lru!.touch(entry);
    this.#monitor.memoryHits++;
    if (entry.promise !== undefined) return entry.promise;
    const { value } = entry;
    return value instanceof Tree ? Promise.resolve(value.copy()) : (entry.promise = Promise.resolve(value));
  }

  /** Memory discards the map of a namespace when it becomes empty, and creates another on the next write. */
  #findAgain(key: string): MemoryEntry | undefined {
    if (this.#entries.size > 0) return undefined;
    this.#entries = this.#parts.lru?.entriesOf(this.#namespace.prefix) ?? NO_ENTRIES;
    return this.#entries.get(key);
  }

  // The next three methods keep closures out of the public ones, whose short paths would otherwise allocate a context.

  #get(key: string, options: CallOptions | undefined): Promise<unknown> {
    return this.#run('get', key, async (operation) => (await this.#read([key], options, operation))[0]?.read());
  }

  #set(key: string, value: V, options: Duration | SetOptions | undefined): Promise<void> {
    return this.#run('set', key, () => this.#write([[key, value]], options));
  }

  #getOrSet(key: string, loader: Loader<unknown>, options: Duration | GetOrSetOptions | undefined): Promise<unknown> {
    return this.#run('getOrSet', key, (operation) => {
      checkName('key', key);
      if (typeof loader !== 'function') throw new InvalidArgumentError('The loader must be a function');
      const policy = policyOf(this.#parts.policy, options);
      return this.#parts.loading.getOrSet({ namespace: this.#namespace, key, loader, policy }, operation);
    });
  }

  #run<T>(name: OperationName, key: string | undefined, work: (operation: Operation) => Promise<T>): Promise<T> {
    if (this.#parts.closing !== undefined) return Promise.reject(new CacheClosedError());
    return this.#monitor.run(name, this.#namespace.name, key, work);
  }

  async #read(keys: string[], options: CallOptions | undefined, operation: Operation): Promise<(Found | undefined)[]> {
    const { store, monitor, throwsReadErrors } = this.#parts;
    const lookups = await store.read(this.#namespace, checked('key', keys, options), options ?? {}, 'expiresAt');
    let reported: unknown;
    const now = Date.now();
    return lookups.map(({ found, error }) => {
      if (error !== undefined && throwsReadErrors) throw error;
      if (error !== undefined && error !== reported) monitor.report((reported = error));
      if (found === undefined || found.expiresAt <= now) return void monitor.miss(operation);
      monitor.hit(operation, found.isInMemory);
      return found;
    });
  }

  async #write(entries: CacheEntry<V>[], options: Duration | SetOptions | undefined): Promise<void> {
    const policy = policyOf(this.#parts.policy, options);
    const writes = new Map<string, Write>();
    for (const entry of entries) {
      const [key, value, own] = checkedEntry(entry);
      writes.set(key, { key, value, policy: policyOf(policy, own) });
    }
    await this.#parts.store.write(this.#namespace, [...writes.values()]);
    this.#monitor.sets += writes.size;
  }

  async #delete(keys: string[], options: CallOptions | undefined): Promise<number> {
    const unique = [...new Set(checked('key', keys, options))];
    const count = await this.#parts.store.delete(this.#namespace, unique, options ?? {});
    this.#monitor.deletes += count;
    return count;
  }
}

function checked(what: string, names: string[], options: CallOptions | undefined): string[] {
  for (const name of names) checkName(what, name);
  checkOptions(options, CALL_RULES);
  return names;
}

function checkedEntry<T>(entry: CacheEntry<T>): CacheEntry<T> {
  if (!Array.isArray(entry)) throw new InvalidArgumentError('An entry must be an array of a key and a value');
  checkName('key', entry[0]);
  return entry;
}

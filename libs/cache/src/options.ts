/** The options of the cache. A duration is a number of milliseconds, or text such as `'5m'`. An unknown option is an error. */
import type { ConnectionOptions as TlsOptions } from 'node:tls';
import type { Codec } from './codecs.js';
import type { Duration } from './duration.js';

/** How many HyperCache replicas must have a change before the reply. */
export type Consistency = 'one' | 'quorum' | 'all';

export interface CallOptions {
  /**
   * The HyperCache consistency level of this call; other backends ignore it. A read that names a level skips L1.
   * Default: the cache's `consistency`, or else the store's.
   */
  consistency?: Consistency | undefined;
}

/** How long an entry is kept. Each option defaults to the one given to `createCache`. */
export interface LifetimeOptions {
  /**
   * How long the entry is fresh: a positive number, or `Infinity`. Default: `Infinity`. On a remote backend the expiry
   * is stored as a time, so a reader whose clock is ahead sees the entry expire early.
   */
  ttl?: Duration | undefined;
  /** Shortens each TTL by a random fraction up to this one (0 to below 1), to spread expiries. Default: 0. */
  jitter?: number | undefined;
  /**
   * For this long after the TTL, `getOrSet` returns the stale value at once and reloads it in the background. `get`
   * and `has` never see stale values, and a deleted entry is never served. The entry must have been written with a
   * stale period too, or it is gone by then. Default: 0.
   */
  staleWhileRevalidate?: Duration | undefined;
  /** For this long after the TTL, `getOrSet` returns the stale value if the loader fails or times out. Default: 0. */
  staleIfError?: Duration | undefined;
  /** After this fraction of the TTL (above 0, up to 1), a `getOrSet` hit reloads in the background. Default: 1 (off). */
  earlyRefresh?: number | undefined;
}

/** How a loader runs. Each option defaults to the one given to `createCache`. */
export interface LoadOptions {
  /**
   * If a stale value within `staleIfError` exists, `getOrSet` returns it after waiting this long for the loader. The
   * loader continues and its result is stored. Default: `Infinity`.
   */
  softTimeout?: Duration | undefined;
  /**
   * A load, including the wait for a lease, fails with `LoaderTimeoutError` after this long. The loader's signal is
   * aborted and its result is discarded. Default: 30,000.
   */
  hardTimeout?: Duration | undefined;
  /**
   * Runs one loader per key across processes; the others wait for its result. The holder renews the lease while it
   * loads. If it dies, another process takes over after the lease time: the duration given here (at least 100 ms), or 5,000
   * for `true`. While the backend is down, each process loads for itself. Default: `false`.
   */
  lease?: boolean | Duration | undefined;
}

export interface SetOptions extends LifetimeOptions, CallOptions {
  /** Labels for `deleteByTag`, at most 64. On a remote backend, reading a tagged entry takes a second round trip. */
  tags?: readonly string[] | undefined;
}

export interface GetOrSetOptions extends SetOptions, LoadOptions {}

export interface LoaderContext {
  readonly key: string;
  /** Aborted at `hardTimeout` and by `close`. */
  readonly signal: AbortSignal;
}

/** Produces the value of a missing key. A result of `undefined` is returned but not stored; `null` is stored. */
export type Loader<T> = (context: LoaderContext) => T | PromiseLike<T>;

/** A key, a value, and optionally a TTL or options that override those of the call. */
export type CacheEntry<T> = readonly [key: string, value: T, options?: Duration | SetOptions];

export interface WarmProgress {
  /** The entries stored so far. */
  readonly stored: number;
  /** The entries that failed so far. Each error goes to `onError`. */
  readonly failed: number;
}

export interface WarmOptions extends GetOrSetOptions {
  /** How many entries are in progress at once, up to 10,000. Default: 8. */
  concurrency?: number | undefined;
  /** Called after each entry. If it throws, `warm` stops and rejects with that error. */
  onProgress?: ((progress: WarmProgress) => void) | undefined;
}

export interface MemoryLimits {
  /** The least recently used entries are evicted beyond this number. Default: 10,000. */
  maxItems?: number | undefined;
  /** The same for the bytes of keys and encoded values, without the overhead of objects. Default: `Infinity`. */
  maxBytes?: number | undefined;
}

export interface MemoryOptions extends MemoryLimits {
  /**
   * What a hit returns. Default: `'copy'`.
   * - `'copy'`: every hit is the caller's own, and reads back as from any other backend.
   * - `'reference'`: hits share the very object that was written, and must not modify it. This is fastest, because the memory backend runs
   *   the codec only if `maxBytes` or `maxValueBytes` needs the size. Otherwise the value counts as 0 bytes.
   */
  values?: 'copy' | 'reference' | undefined;
  /** How often expired entries are removed in the background. The timer does not keep the process alive. Default: 1,000. */
  cleanupInterval?: Duration | undefined;
}

/**
 * A memory tier in front of a remote backend. Writes by other processes invalidate it:
 * - HyperCache store with a change feed: pub/sub gives low latency, and the feed guarantees delivery. During a
 *   disconnect L1 keeps serving. It then resumes from its position, and is dropped only if that was trimmed.
 * - Redis, or HyperCache without a feed: pub/sub. L1 is dropped when the subscription ends and when it returns.
 * - Memcached: there are no invalidations, so `unsyncedTtl` bounds staleness.
 */
export interface L1Options extends MemoryOptions {
  /** The longest time in L1. It bounds staleness when an invalidation is late or lost. Default: 60,000. */
  ttl?: Duration | undefined;
  /** The longest time in L1 without invalidations: with Memcached, or while the backend is down. Default: 1,000. */
  unsyncedTtl?: Duration | undefined;
}

export interface CircuitBreakerOptions {
  /** The circuit opens after this many consecutive requests found the backend unavailable. Default: 5. */
  failures?: number | undefined;
  /** How long requests fail at once, before a single one probes the backend. Default: 1,000. */
  resetAfter?: Duration | undefined;
}

/** The options of every backend. */
export interface CacheOptions<V = unknown> extends LifetimeOptions, LoadOptions {
  /** Separates this cache from others on the same server. Keys are stored as `hc:<namespace>::<key>`. Default: `'cache'`. */
  namespace?: string | undefined;
  /**
   * How values are stored. The default, `'lossless'`, keeps dates, maps, buffers and more, and also reads the entries of
   * `'json'`. It stores only the data of a class instance, with a process warning for the first one. `'json'` does not warn.
   */
  codec?: 'json' | 'lossless' | 'bytes' | Codec<V> | undefined;
  /** A larger encoded value fails with `ValueTooLargeError`. Default: only the backend's own limit. */
  maxValueBytes?: number | undefined;
  /**
   * Receives the errors that no caller sees, because a fallback applied or they happened in the background. Without it,
   * the first error of each cause becomes a process warning.
   */
  onError?: ((error: unknown) => void) | undefined;
}

export interface MemoryConfig<V = unknown> extends CacheOptions<V>, MemoryOptions {}

/** The options of every remote backend, including your own. */
export interface RemoteOptions<V = unknown> extends CacheOptions<V> {
  /** Adds a memory tier. Default: `false`. */
  l1?: boolean | L1Options | undefined;
  /** The limit of each backend request, including the time to connect. Default: 2,000. */
  timeout?: Duration | undefined;
  /** `false` turns the circuit breaker off. */
  circuitBreaker?: boolean | CircuitBreakerOptions | undefined;
  /**
   * What `get`, `getMany` and `has` do if the backend fails or a value cannot be decoded: report a miss, or reject.
   * `getOrSet` always falls back to its loader, and writes always reject. Default: `'miss'`.
   */
  readErrors?: 'miss' | 'throw' | undefined;
  /** Publishes each write for the L1 of other processes. Turn it off if no process has an L1. Default: `true`. */
  publish?: boolean | undefined;
}

export interface ServerOptions {
  /** A URL as for `createCache(url)`. Options given beside it take precedence. */
  url?: string | undefined;
  /** Addresses as `host` or `host:port`. Default: `127.0.0.1` on the backend's standard port. */
  servers?: readonly string[] | undefined;
  username?: string | undefined;
  password?: string | undefined;
  /** `true`, or options for `tls.connect` such as `ca`. `rediss:`, `memcacheds:` and `hypercaches:` imply it. */
  tls?: boolean | TlsOptions | undefined;
}

export interface RespOptions extends ServerOptions {
  /** The number of pipelined connections, up to 64. A key always uses the same one. Default: 1. */
  poolSize?: number | undefined;
}

/** Needs `ioredis` 5 or 6. */
export interface RedisConfig<V = unknown> extends RemoteOptions<V>, RespOptions {
  /** The database number; also the path of the URL. Default: 0. */
  db?: number | undefined;
  /** Connects to a Redis Cluster, with `servers` as seed nodes. Without it, only one server is allowed. Default: `false`. */
  cluster?: boolean | undefined;
}

/** Needs `ioredis` 5 or 6. `servers` lists gateways: the cache uses the first, and moves to the next when one fails. */
export interface HyperCacheConfig<V = unknown> extends RemoteOptions<V>, RespOptions {
  /** An existing store; also the path of the URL. Default: `'default'`, or the store that confines the user. */
  store?: string | undefined;
  /** The level of calls that name none. Default: the store's. */
  consistency?: Consistency | undefined;
  /**
   * Whether L1 follows the store's change feed, which needs read access to all keys. If the server refuses that, L1
   * uses pub/sub alone. `false` does so without asking. Default: `true`.
   */
  changeFeed?: boolean | undefined;
}

/**
 * Needs no other package. Keys are spread over `servers` by rendezvous hashing, so all processes must use the same addresses, in
 * any order. The keys of a server that is down fail; they do not move, because moved keys would be stale later. Keys
 * that Memcached does not allow (spaces, non-ASCII, over 250 bytes) are hashed, and TTLs over 30 days are converted.
 * `username` and `password` work with SASL and with `--auth-file`. The cache finds the server's protocol by itself.
 */
export interface MemcachedConfig<V = unknown> extends RemoteOptions<V>, ServerOptions {}

/** Builds a cache from its configuration. */
import type { Backend } from './backend.js';
import { HyperCacheBackend } from './backends/hypercache.js';
import { MemcachedBackend } from './backends/memcached.js';
import { RedisBackend } from './backends/redis.js';
import type { TraceSource } from './backends/trace-prefix.js';
import { Cache } from './cache.js';
import { bytesCodec, type Codec, jsonCodec, Serializer } from './codecs.js';
import { type Config, readConfig } from './config.js';
import { Loading } from './loading.js';
import { losslessCodec } from './lossless-codec.js';
import { Lru } from './memory/lru.js';
import { MemoryStore } from './memory/memory-store.js';
import { Namespace } from './namespace.js';
import { Monitor } from './observer.js';
import type { HyperCacheConfig, MemcachedConfig, MemoryConfig, RedisConfig, RemoteOptions } from './options.js';
import { DEFAULT_POLICY, mergePolicy } from './policy.js';
import { GuardedBackend } from './remote/guarded-backend.js';
import { Markers } from './remote/markers.js';
import { RemoteStore } from './remote/remote-store.js';
import { Tier } from './remote/tier.js';
import { Watches } from './watches.js';

const DEFAULT_TIMEOUT_MS = 2000;
const CODECS = { json: jsonCodec, lossless: losslessCodec, bytes: bytesCodec };
const BACKENDS = { redis: RedisBackend, memcached: MemcachedBackend, hypercache: HyperCacheBackend };

/** The options of any backend. The URL decides which of them have an effect. */
export type CacheConfig<V = unknown> = MemoryConfig<V> & RedisConfig<V> & HyperCacheConfig<V>;

/**
 * Creates a cache from a backend type, a URL or your own {@link Backend}. It does not wait for the server, and it
 * reconnects by itself. Throws `ConfigError` for invalid options, and `MissingDependencyError` if the backend's client
 * package is not installed.
 *
 * | URL | Backend |
 * |---|---|
 * | `memory://` | This process |
 * | `redis://user:password@host:6379/0` | Redis; `rediss://` for TLS |
 * | `redis://a:7000,b:7000?cluster=true` | Redis Cluster |
 * | `memcached://a:11211,b:11211` | Memcached; `memcacheds://` for TLS |
 * | `hypercache://user:password@a:6379,b:6379/store` | HyperCache gateways; `hypercaches://` for TLS |
 *
 * Any option with a text, number or boolean value can be a query parameter: `?namespace=shop&ttl=5m&l1=true`.
 */
export function createCache<V = unknown>(type: 'memory', config?: CacheConfig<V>): Cache<V>;
export function createCache<V = unknown>(type: 'redis', config?: RedisConfig<V>): Cache<V>;
export function createCache<V = unknown>(type: 'memcached', config?: MemcachedConfig<V>): Cache<V>;
export function createCache<V = unknown>(type: 'hypercache', config?: HyperCacheConfig<V>): Cache<V>;
export function createCache<V = unknown>(backend: Backend, options?: RemoteOptions<V>): Cache<V>;
export function createCache<V = unknown>(typeOrUrl: string, config?: CacheConfig<V>): Cache<V>;
export function createCache(target: string | Backend, options?: unknown): Cache {
  const { type, config } = readConfig(target, options);
  const timeoutMs = config.timeout ?? DEFAULT_TIMEOUT_MS;
  const traceSource: TraceSource = () => monitor.traceparent();
  const builtIn =
    type === 'custom' || type === 'memory' ? undefined : new BACKENDS[type](config, timeoutMs, traceSource);
  const backend = type === 'custom' ? (target as Backend) : builtIn;
  const namespace = new Namespace(config.namespace ?? 'cache');
  const serializer = new Serializer(codecOf(config), config.maxValueBytes ?? Infinity);
  const watches = new Watches();
  const monitor = new Monitor(backend?.name ?? type);
  if (config.onError !== undefined) monitor.observe({ onError: config.onError });

  let lru: Lru | undefined;
  let store: MemoryStore | RemoteStore;
  if (backend === undefined) {
    lru = new Lru(config, serializer);
    store = new MemoryStore(lru, watches);
  } else {
    const l1 = config.l1 === true ? {} : config.l1 || undefined;
    lru = l1 && new Lru(l1, serializer);
    const guarded = new GuardedBackend(backend, monitor, {
      timeoutMs,
      circuitBreaker: config.circuitBreaker,
      pingKey: namespace.pingKey,
    });
    const tier = new Tier({
      backend: guarded,
      namespace,
      lru,
      l1,
      watches,
      monitor,
      publishes: config.publish ?? true,
    });
    store = new RemoteStore({ backend: guarded, markers: new Markers(guarded), tier, watches, serializer, monitor });
  }
  // The backend applies the default consistency. In a policy, a level means that the call named it and skips L1.
  const policy = mergePolicy(DEFAULT_POLICY, { ...config, consistency: undefined });
  const loading = new Loading(store, watches, monitor, lru?.keepsReferences === true ? undefined : serializer);
  const throwsReadErrors = config.readErrors === 'throw';
  return new Cache({ store, lru, loading, monitor, policy, throwsReadErrors, closing: undefined }, namespace);
}

function codecOf({ codec = 'lossless' }: Config): Codec {
  return typeof codec === 'string' ? CODECS[codec] : codec;
}

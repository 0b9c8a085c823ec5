/** prom-client metrics of a cache. Counters and gauges are read from `stats` during a scrape, so calls pay nothing. */
import { Counter, Gauge, Histogram, register, type Registry, type RegistryContentType } from 'prom-client';
import type { Cache } from '../cache.js';
import { InvalidArgumentError } from '../errors.js';
import type { CacheObserver, CacheStats } from '../observer.js';
import { checkOptions, NAME, rule } from '../rules.js';
import { BOOLEAN, checkCache, objectWith } from './checks.js';

type AnyRegistry = Registry<RegistryContentType>;
type Labels = { readonly cache: string; readonly backend: string };
type Sources = Map<string, { readonly labels: Labels; stats(): CacheStats }>;

export interface MetricsOptions {
  /** Default: prom-client's global registry. */
  registry?: AnyRegistry | undefined;
  /** The start of each metric name. Default: `'hypercache_client_'`. */
  prefix?: string | undefined;
  /** The value of the label `cache`, which must be unique in the registry. Default: the cache's namespace. */
  name?: string | undefined;
  /**
   * Adds the histogram `operation_duration_seconds`, with the labels `operation` and `outcome` (`ok` or `error`). The
   * operation `load` is a run of a loader. Timing makes memory hits several times slower. Default: `false`.
   */
  durations?: boolean | undefined;
}

const RULES = {
  registry: objectWith('registerMetric', 'a prom-client registry'),
  prefix: rule('the start of a metric name', (value) => typeof value === 'string' && /^([a-z_]\w*)?$/i.test(value)),
  name: NAME,
  durations: BOOLEAN,
};
const LABEL_NAMES = ['cache', 'backend'];
const DURATION_NAME = 'operation_duration_seconds';
const DURATION_BUCKETS = [0.0001, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

/** A name that ends in `_total` is a counter; the others are gauges. */
const METRICS: readonly [name: string, help: string, read: (stats: CacheStats) => number][] = [
  ['hits_total', 'Keys for which a read found a usable value.', (stats) => stats.hits],
  ['misses_total', 'Keys for which a read found no usable value.', (stats) => stats.misses],
  ['memory_hits_total', 'Hits that L1 or the memory backend served.', (stats) => stats.memoryHits],
  ['stale_hits_total', 'Hits that were past their TTL.', (stats) => stats.staleHits],
  ['sets_total', 'Entries stored, including loaded ones.', (stats) => stats.sets],
  ['deletes_total', 'Entries deleted by key.', (stats) => stats.deletes],
  ['loads_total', 'Loader calls.', (stats) => stats.loads],
  ['load_errors_total', 'Loads that threw or timed out.', (stats) => stats.loadErrors],
  ['backend_errors_total', 'Backend requests that failed or that the circuit refused.', (stats) => stats.backendErrors],
  ['evictions_total', 'Entries that left memory because of a size limit.', (stats) => stats.evictions],
  ['expirations_total', 'Entries that left memory because they expired.', (stats) => stats.expirations],
  ['l1_resets_total', 'Times L1 was dropped because invalidations may have been missed.', (stats) => stats.l1Resets],
  ['memory_items', 'Entries in memory.', (stats) => stats.items],
  ['memory_bytes', 'Bytes of keys and encoded values in memory.', (stats) => stats.bytes],
  ['circuit_open', '1 while the circuit breaker is open or half-open.', (stats) => Number(stats.circuit !== 'closed')],
];

/** The metrics with one prefix in one registry, and the caches that they report. */
interface Family {
  readonly sources: Sources;
  readonly durations: Histogram;
}

/** Keyed by the family's histogram, so that a family is forgotten when its registry is cleared. */
const families = new WeakMap<object, Family>();

/**
 * Reports the statistics of a cache, which include all its namespaces, with the labels `cache` and `backend`. Keys, tags
 * and nested namespaces never become labels. Several caches can share a registry. Returns a function that removes this
 * cache's series.
 */
export function registerMetrics<V>(cache: Cache<V>, options?: MetricsOptions): () => void {
  checkCache(cache);
  checkOptions(options, RULES);
  const { registry = register, prefix = 'hypercache_client_', name = cache.name, durations = false } = options ?? {};
  const family = families.get(registry.getSingleMetric(prefix + DURATION_NAME) ?? {}) ?? createFamily(registry, prefix);
  if (family.sources.has(name)) {
    throw new InvalidArgumentError(`The registry already has a cache named "${name}"; pass another "name"`);
  }
  const source = { labels: { cache: name, backend: cache.backend }, stats: () => cache.stats() };
  family.sources.set(name, source);
  const stopTiming = durations ? timeOperations(cache, family.durations, source.labels) : undefined;
  return () => {
    if (family.sources.get(name) !== source) return;
    family.sources.delete(name);
    stopTiming?.();
  };
}

function createFamily(registry: AnyRegistry, prefix: string): Family {
  const names = [DURATION_NAME, ...METRICS.map(([name]) => name)].map((name) => prefix + name);
  const taken = names.find((name) => registry.getSingleMetric(name) !== undefined);
  if (taken !== undefined) {
    throw new InvalidArgumentError(`The registry already has a metric named "${taken}"; pass another "prefix"`);
  }
  const sources: Sources = new Map();
  const registers = [registry as Registry];
  for (const [name, help, read] of METRICS) {
    const collect = (): void => {
      metric.reset();
      for (const { labels, stats } of sources.values()) metric.inc(labels, read(stats()));
    };
    const config = { name: prefix + name, help, labelNames: LABEL_NAMES, registers, collect };
    const metric: Counter | Gauge = name.endsWith('_total') ? new Counter(config) : new Gauge(config);
  }
  const durations = new Histogram({
    name: prefix + DURATION_NAME,
    help: 'The duration of cache operations and loader calls.',
    labelNames: [...LABEL_NAMES, 'operation', 'outcome'],
    buckets: DURATION_BUCKETS,
    registers,
  });
  const family = { sources, durations };
  families.set(durations, family);
  return family;
}

/** Returns a function that stops the timing and removes its series. */
function timeOperations<V>(cache: Cache<V>, histogram: Histogram, labels: Labels): () => void {
  const operations = new Set<string>();
  let isStopped = false;
  const wrap: CacheObserver['wrap'] = async ({ name: operation }, run) => {
    const start = performance.now();
    let outcome = 'error';
    try {
      const result = await run();
      outcome = 'ok';
      return result;
    } finally {
      operations.add(operation);
      if (!isStopped) histogram.observe({ ...labels, operation, outcome }, (performance.now() - start) / 1000);
    }
  };
  const detach = cache.observe({ wrap });
  return () => {
    isStopped = true;
    detach();
    for (const operation of operations) {
      for (const outcome of ['ok', 'error']) histogram.remove({ ...labels, operation, outcome });
    }
  };
}

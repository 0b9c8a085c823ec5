/** A storage node's metrics: the memory, counters and durations of each store, and the node's totals. */
import type { FilterStats } from '#libs/data/filter';
import { METRICS, type MetricSample, type MetricsRegistry, type MetricText } from '#libs/adapters/metrics-prom';
import {
  EVICTION_CAUSES,
  SETTLED_OUTCOMES,
  type StorageHost,
  type StoreShards,
  type StoreStatistics,
} from '#libs/hosts/storage-host';
import { addHistoryMetrics } from './history-metrics.js';
import { addStorageTransactionMetrics } from './transaction-metrics.js';

type StoreTier = NonNullable<StoreShards['tier']>;
type StoreTotals = ReturnType<StoreShards['engine']['stats']>;

const QUANTILES = [0.5, 0.99] as const;

export function addStorageMetrics(registry: MetricsRegistry, host: StorageHost): void {
  addMemoryMetrics(registry, host);
  addStoreCounters(registry, host);
  addFilterMetrics(registry, host);
  addDiskMetrics(registry, host);
  addHistoryMetrics(registry, host);
  addStorageTransactionMetrics(registry, host);
  const { statistics } = host;
  registry.counterBy(METRICS.replicaReads, 'outcome', () => ({
    answered: statistics.replicaReads,
    refused: statistics.replicaReadsRefused,
  }));
  registry.plainCounter(METRICS.eventsAppended, () => statistics.events);
  registry.plainCounter(METRICS.partitionMoveBytes, () => host.movedBytes);
  registry.plainGauge(METRICS.hitRatio, () => {
    const reads = statistics.hits + statistics.misses;
    return reads === 0 ? 0 : statistics.hits / reads;
  });
}

function addMemoryMetrics(registry: MetricsRegistry, host: StorageHost): void {
  const gauge = (text: MetricText, value: (totals: StoreTotals, store: StoreShards) => number): void =>
    registry.gauge({
      ...text,
      labelNames: ['store'],
      read: () => perStore(host, (store) => value(store.engine.stats(), store)),
    });
  gauge(METRICS.entries, ({ entries }, { tier }) => entries + (tier?.count ?? 0));
  gauge(METRICS.memoryUsage, ({ usedBytes }) => usedBytes);
  gauge(METRICS.memoryLimit, (_totals, { share }) => share.targetBytes);
  gauge(METRICS.memoryWasted, ({ freeBytes }) => freeBytes);
  gauge(METRICS.memoryReclaimable, ({ reclaimableBytes }) => reclaimableBytes);
  gauge(METRICS.compressionSaved, (_totals, { engine }) => engine.savedBytes);
  gauge(METRICS.memoryFragmentation, ({ fragmentation }) => fragmentation);
  gauge(METRICS.memoryPressure, (_totals, { pressure }) => pressure);
  const { memory } = host.nodeStores;
  registry.plainGauge(METRICS.nodeMemoryUsage, () => memory.usedBytes);
  registry.plainGauge(METRICS.nodeMemoryLimit, () => memory.limitBytes);
  registry.plainCounter(METRICS.memoryRefusedCopies, () => memory.refusedRecords);
}

function addStoreCounters(registry: MetricsRegistry, host: StorageHost): void {
  const counter = (text: MetricText, value: (statistics: StoreStatistics) => number): void =>
    registry.counter({
      ...text,
      labelNames: ['store'],
      read: () => perStore(host, ({ statistics }) => value(statistics)),
    });
  counter(METRICS.hits, ({ hits }) => hits);
  counter(METRICS.misses, ({ misses }) => misses);
  counter(METRICS.sets, ({ sets }) => sets);
  counter(METRICS.deletes, ({ deletes }) => deletes);
  counter(METRICS.expirations, ({ expired }) => expired);
  counter(METRICS.memoryRefusals, ({ refusals }) => refusals);
  counter(METRICS.leaseWaits, ({ leaseWaits }) => leaseWaits);
  counter(METRICS.leaseWaitSeconds, ({ leaseWaitMs }) => leaseWaitMs / 1000);
  registry.counter({
    ...METRICS.evictions,
    labelNames: ['store', 'cause'],
    read: () =>
      EVICTION_CAUSES.flatMap((cause) => perStore(host, ({ statistics }) => statistics.evicted[cause], { cause })),
  });
  registry.counter({
    ...METRICS.replicationConflicts,
    labelNames: ['store', 'outcome'],
    read: () =>
      SETTLED_OUTCOMES.flatMap((outcome) =>
        perStore(host, ({ statistics }) => statistics.conflicts[outcome], { outcome }),
      ),
  });
  registry.gauge({
    ...METRICS.storeDuration,
    labelNames: ['store', 'quantile'],
    read: () =>
      QUANTILES.flatMap((quantile) =>
        perStore(host, ({ statistics }) => statistics.latency.quantileMicros(quantile) / 1e6, {
          quantile: String(quantile),
        }),
      ),
  });
  // Only summaries may have the label `quantile`, and a summary would need a sum and a count.
  registry.markUntyped(METRICS.storeDuration.name);
}

/** The metrics of stores that have a filter. */
function addFilterMetrics(registry: MetricsRegistry, host: StorageHost): void {
  const read = (value: (stats: FilterStats) => number) => (): MetricSample[] =>
    [...host.stores.values()].flatMap(({ definition, entries }) => {
      const stats = entries.filter?.stats();
      return stats === undefined ? [] : [{ labels: { store: definition.name }, value: value(stats) }];
    });
  const labelNames = ['store'];
  registry.counter({ ...METRICS.filterLookups, labelNames, read: read(({ lookups }) => lookups) });
  registry.counter({ ...METRICS.filterNegatives, labelNames, read: read(({ negatives }) => negatives) });
  registry.counter({ ...METRICS.filterFalsePositives, labelNames, read: read((stats) => stats.falsePositives) });
  registry.gauge({ ...METRICS.filterLoad, labelNames, read: read(({ loadFactor }) => loadFactor) });
  registry.gauge({ ...METRICS.filterBytes, labelNames, read: read(({ bytes }) => bytes) });
}

/** The metrics of tiered stores. */
function addDiskMetrics(registry: MetricsRegistry, host: StorageHost): void {
  const read = (value: (tier: StoreTier) => number) => (): MetricSample[] =>
    [...host.stores.values()].flatMap(({ definition, tier }) =>
      tier === undefined ? [] : [{ labels: { store: definition.name }, value: value(tier) }],
    );
  const labelNames = ['store'];
  registry.gauge({ ...METRICS.diskEntries, labelNames, read: read(({ count }) => count) });
  registry.gauge({ ...METRICS.diskBytes, labelNames, read: read(({ usedBytes }) => usedBytes) });
  registry.counter({ ...METRICS.diskDemotions, labelNames, read: read(({ statistics }) => statistics.demotions) });
  registry.counter({ ...METRICS.diskHits, labelNames, read: read(({ statistics }) => statistics.hits) });
  registry.counter({ ...METRICS.diskErrors, labelNames, read: read(({ statistics }) => statistics.errors) });
}

function perStore(
  host: StorageHost,
  value: (store: StoreShards) => number,
  labels: Readonly<Record<string, string>> = {},
): MetricSample[] {
  return [...host.stores.values()].map((store) => ({
    labels: { store: store.definition.name, ...labels },
    value: value(store),
  }));
}

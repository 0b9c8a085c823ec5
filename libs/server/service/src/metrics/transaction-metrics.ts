/** The metrics of transactions, read at each scrape. */
import { METRICS, type MetricSample, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import {
  type GatewayHost,
  TRANSACTION_BUCKETS_SECONDS,
  TRANSACTION_KINDS,
  TRANSACTION_OUTCOMES,
  TRANSACTION_SCOPES,
} from '#libs/hosts/gateway-host';
import type { StorageHost, StoreShards } from '#libs/hosts/storage-host';

const STAGES = ['draft', 'prepared', 'decided'] as const;

export function addGatewayTransactionMetrics(registry: MetricsRegistry, host: GatewayHost): void {
  const { transactions } = host.statistics;
  const labelSets = TRANSACTION_KINDS.flatMap((kind) =>
    TRANSACTION_SCOPES.flatMap((scope) => TRANSACTION_OUTCOMES.map((outcome) => ({ kind, scope, outcome }))),
  );
  registry.counter({
    ...METRICS.transactions,
    labelNames: ['kind', 'scope', 'outcome'],
    read: () =>
      labelSets.map((labels) => ({ labels, value: transactions.count(labels.kind, labels.scope, labels.outcome) })),
  });
  registry.gaugeBy(METRICS.advisedPrefixes, 'store', () => host.advisedPrefixes());
  const durations = TRANSACTION_SCOPES.map((scope) => transactions.durations[scope]);
  registry.histogramFromArrays({
    ...METRICS.transactionDuration,
    labelName: 'scope',
    labelValues: [...TRANSACTION_SCOPES],
    bucketsSeconds: TRANSACTION_BUCKETS_SECONDS,
    counts: () => Float64Array.from(durations.flatMap(({ counts }) => [...counts])),
    sums: () => Float64Array.from(durations, ({ sumSeconds }) => sumSeconds),
  });
  registry.counterBy(METRICS.transactionRetries, 'cause', () => transactions.retries);
  registry.counterBy(METRICS.transactionFallbacks, 'kind', () => transactions.fallbacks);
  registry.counterBy(METRICS.transactionsRecovered, 'outcome', () => transactions.recovered);
}

export function addStorageTransactionMetrics(registry: MetricsRegistry, host: StorageHost): void {
  const perStore = (value: (transactions: StoreShards['transactions']) => number) => (): MetricSample[] =>
    Array.from(host.stores.values(), ({ definition, transactions }) => ({
      labels: { store: definition.name },
      value: value(transactions),
    }));
  registry.gauge({
    ...METRICS.transactionsOpen,
    labelNames: ['store', 'stage'],
    read: () => [...host.stores.values()].flatMap(openByStage),
  });
  registry.gauge({ ...METRICS.transactionLocks, labelNames: ['store'], read: perStore(({ locks }) => locks.size) });
  registry.gauge({ ...METRICS.transactionBytes, labelNames: ['store'], read: perStore(({ bytes }) => bytes) });
  registry.plainCounter(METRICS.transactionsTorn, () => host.statistics.tornTransactions);
  registry.plainGauge(METRICS.watchedKeys, () => host.watchedKeyCount);
}

function openByStage({ definition, transactions }: StoreShards): MetricSample[] {
  const open = transactions.all();
  return STAGES.map((stage) => ({
    labels: { store: definition.name, stage },
    value: open.filter((each) => each.stage === stage).length,
  }));
}

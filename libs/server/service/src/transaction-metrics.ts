/** The metrics of transactions, read at each scrape. */
import { METRICS, type MetricSample, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import {
  type GatewayHost,
  TRANSACTION_BUCKETS_SECONDS,
  TRANSACTION_KINDS,
  TRANSACTION_OUTCOMES,
  TRANSACTION_SCOPES,
} from '#libs/hosts/gateway-host';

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
  const durations = TRANSACTION_SCOPES.map((scope) => transactions.durations[scope]);
  registry.histogramFromArrays({
    ...METRICS.transactionDuration,
    labelName: 'scope',
    labelValues: [...TRANSACTION_SCOPES],
    bucketsSeconds: TRANSACTION_BUCKETS_SECONDS,
    counts: () => Float64Array.from(durations.flatMap(({ counts }) => [...counts])),
    sums: () => Float64Array.from(durations, ({ sumSeconds }) => sumSeconds),
  });
  registry.counter({
    ...METRICS.transactionRetries,
    labelNames: ['cause'],
    read: () => samplesBy('cause', transactions.retries),
  });
  registry.counter({
    ...METRICS.transactionsRecovered,
    labelNames: ['outcome'],
    read: () => samplesBy('outcome', transactions.recovered),
  });
}

function samplesBy(label: string, counts: Readonly<Record<string, number>>): MetricSample[] {
  return Object.entries(counts).map(([name, value]) => ({ labels: { [label]: name }, value }));
}

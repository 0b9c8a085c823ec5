import type { CommandTable, NearFilterFigures } from '#libs/commands';
import { LATENCY_BUCKETS_SECONDS, type GatewayHost } from '#libs/hosts/gateway-host';
import { METRICS, type MetricSample, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import { addGatewayTransactionMetrics } from './transaction-metrics.js';

/** The gateway's metrics, read at each scrape. */
export function addGatewayMetrics(registry: MetricsRegistry, host: GatewayHost, commands: CommandTable): void {
  const { statistics } = host;
  const labelName = 'operation';
  const labelValues = Array.from({ length: commands.maxId + 1 }, (_, id) => operationName(commands, id));
  const perCommand = { labelName, labelValues };
  const perStore = { ...perCommand, groupName: 'store' };
  const { traffic } = statistics;
  registry.counterFromArray({ ...METRICS.requests, ...perStore, read: () => traffic.totals('requests') });
  registry.counterFromArray({ ...METRICS.requestErrors, ...perStore, read: () => traffic.totals('errors') });
  registry.histogramFromArrays({
    ...METRICS.requestDuration,
    ...perCommand,
    bucketsSeconds: LATENCY_BUCKETS_SECONDS,
    counts: () => statistics.latencyCounts,
    sums: () => statistics.latencySumSeconds,
  });
  registry.plainCounter(METRICS.requestTimeouts, () => statistics.timeouts);
  registry.plainCounter(METRICS.directOperations, () => statistics.localCalls);
  registry.gaugeBy(METRICS.connections, 'store', () => Object.fromEntries(traffic.connections()));
  registry.counterBy(METRICS.hotReads, 'outcome', () => ({
    answered: statistics.hotReads,
    forwarded: statistics.leasableReads - statistics.hotReads,
  }));
  registry.plainGauge(METRICS.hotReadBytes, () => host.hotReadBytes);
  registry.counterBy(METRICS.channelMessages, 'outcome', () => ({
    delivered: host.pubsub.delivered,
    dropped: host.pubsub.dropped,
  }));
  addNearFilterMetrics(registry, host);
  addNodeMetrics(registry, host);
  addGatewayTransactionMetrics(registry, host);
}

/** The latency and errors of each storage node, as this gateway measures them. */
function addNodeMetrics(registry: MetricsRegistry, host: GatewayHost): void {
  registry.histogramFromArrays({
    ...METRICS.nodeRequestDuration,
    labelName: 'target',
    labelValues: () => [...host.nodeTraffic().keys()],
    bucketsSeconds: LATENCY_BUCKETS_SECONDS,
    counts: () => Float64Array.from([...host.nodeTraffic().values()].flatMap((node) => [...node.latencyCounts])),
    sums: () => Float64Array.from(host.nodeTraffic().values(), (node) => node.latencySumSeconds),
  });
  registry.counter({
    ...METRICS.nodeRequestErrors,
    labelNames: ['target'],
    read: () => Array.from(host.nodeTraffic(), ([target, { errors }]) => ({ labels: { target }, value: errors })),
  });
}

/** The metrics of stores that allow copies of their filter on gateways. */
function addNearFilterMetrics(registry: MetricsRegistry, { nearFilters }: GatewayHost): void {
  const read = (value: (figures: NearFilterFigures) => number) => (): MetricSample[] =>
    nearFilters.all().map(([store, figures]) => ({ labels: { store }, value: value(figures) }));
  const labelNames = ['store'];
  registry.counter({ ...METRICS.nearFilterHits, labelNames, read: read(({ hits }) => hits) });
  registry.gauge({ ...METRICS.nearFilterBytes, labelNames, read: read(({ bytes }) => bytes) });
  registry.counter({ ...METRICS.nearFilterRefreshes, labelNames, read: read(({ refreshes }) => refreshes) });
}

/** Returns a name such as `SET`, or `CLIENT SETNAME` for `client|setname`. */
function operationName(commands: CommandTable, id: number): string {
  return (commands.byId(id)?.name ?? '').replace('|', ' ').toUpperCase();
}

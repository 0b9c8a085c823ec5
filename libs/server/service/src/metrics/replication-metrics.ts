/** A storage node's replication metrics: each replica's lag, and the data sent to it. */
import { METRICS, type MetricSample, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import { noFigures, type RepairFigures } from '#libs/durability/replication';
import type { StorageHost } from '#libs/hosts/storage-host';

type Replica = ReturnType<StorageHost['replicas']>[number];

export function addReplicationMetrics(registry: MetricsRegistry, host: StorageHost, nodeId: string): void {
  const labelNames = ['source', 'target'];
  const read = (value: (replica: Replica) => number) => (): MetricSample[] =>
    host.replicas().map((replica) => ({ labels: { source: nodeId, target: replica.nodeId }, value: value(replica) }));
  registry.gauge({ ...METRICS.replicationLag, labelNames, read: read(({ lagMs }) => lagMs / 1000) });
  registry.gauge({ ...METRICS.replicationDelay, labelNames, read: read(({ delayMs }) => delayMs / 1000) });
  registry.gauge({ ...METRICS.replicationBehind, labelNames, read: read(({ behind }) => behind) });
  registry.counter({ ...METRICS.replicationBytes, labelNames, read: read(({ sentBytes }) => sentBytes) });
  registry.counter({ ...METRICS.replicationCopies, labelNames, read: read(({ copies }) => copies) });
  registry.counterBy(METRICS.replicationLostSuffixes, 'reason', () => Object.fromEntries(host.conflicts?.losses ?? []));
  registry.plainGauge(METRICS.clockOffset, () => (host.conflicts?.clockAheadMs ?? 0) / 1000);
  const repairs = (): Readonly<RepairFigures> => host.repair?.totals ?? noFigures();
  registry.plainCounter(METRICS.repairCompared, () => repairs().compared);
  registry.counterBy(METRICS.repairDifferences, 'outcome', () => {
    const { healed, unhealed } = repairs();
    return { healed, unhealed };
  });
}

/**
 * The metrics of a storage node's share of the partitions. Each node reports only its own, so every figure exists once,
 * under the `node` label of all its metrics.
 */
import type { ClusterTable } from '#libs/control/cluster';
import { METRICS, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import { ringReport, type RingNodeReport } from '#libs/control/ring';

export function addRingMetrics(registry: MetricsRegistry, table: () => ClusterTable | undefined, nodeId: string): void {
  const own = (): RingNodeReport | undefined => {
    const known = table();
    return known && ringReport(known).nodes.find(({ id }) => id === nodeId);
  };
  registry.plainGauge(METRICS.ringPartitions, () => own()?.partitions);
  registry.plainGauge(METRICS.ringPrimaries, () => own()?.primaries);
  registry.plainGauge(METRICS.ringDeviation, () => own()?.deviation);
  registry.plainGauge(METRICS.ringPrimaryDeviation, () => own()?.primaryDeviation);
}

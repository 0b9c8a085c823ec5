import { METRICS, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import type { DiskSpace } from '#libs/foundation/ports';

/** Reports the space on the data folder's file system. All gauges are 0 while the folder cannot be read. */
export function addDataFolderMetrics(registry: MetricsRegistry, space: DiskSpace): void {
  registry.plainGauge(METRICS.dataFolderAvailable, () => space.freeBytes);
  registry.plainGauge(METRICS.dataFolderCapacity, () => space.capacityBytes);
  registry.plainGauge(METRICS.dataFolderFull, () => Number(space.isFull));
}

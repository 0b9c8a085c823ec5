import { METRICS, type MetricSample, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import type { DiskSpace } from '#libs/foundation/ports';

/** Reports the space on the data folder's file system. All gauges are 0 while the folder cannot be read. */
export function addDataFolderMetrics(registry: MetricsRegistry, space: DiskSpace): void {
  const read = (value: () => number) => (): MetricSample[] => [{ labels: {}, value: value() }];
  registry.gauge({ ...METRICS.dataFolderAvailable, labelNames: [], read: read(() => space.freeBytes) });
  registry.gauge({ ...METRICS.dataFolderCapacity, labelNames: [], read: read(() => space.capacityBytes) });
  registry.gauge({ ...METRICS.dataFolderFull, labelNames: [], read: read(() => Number(space.isFull)) });
}

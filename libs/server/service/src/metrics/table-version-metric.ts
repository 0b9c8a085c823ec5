import { METRICS } from '#libs/adapters/metrics-prom';
import type { ServiceContext } from '../service-context.js';

/**
 * Reports the version of the table that this process uses. In standalone mode, the coordinator's represents all three
 * members.
 */
export function addTableVersionMetric(
  { role, metrics }: ServiceContext,
  member: 'coordinator' | 'gateway' | 'storage-node',
  read: () => number | undefined,
): void {
  if (role === 'standalone' && member !== 'coordinator') return;
  metrics.plainGauge(METRICS.tableVersion, read);
}

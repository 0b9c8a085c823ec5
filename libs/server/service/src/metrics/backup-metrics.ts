import { METRICS } from '#libs/adapters/metrics-prom';
import { archiveReportsOf, LAST_BACKUP_PATH } from '#libs/control/cluster';
import type { GatewayHost } from '#libs/hosts/gateway-host';
import type { StorageHost } from '#libs/hosts/storage-host';
import type { ServiceContext } from '../service-context.js';

/** The metric has no sample until the first backup has been recorded. */
export function addBackupAgeMetric({ metrics, clock }: ServiceContext, host: GatewayHost): void {
  metrics.gauge({
    ...METRICS.backupAge,
    labelNames: [],
    mayBeAbsent: true,
    read: () => {
      const recorded = host.routing?.table.settings.find(({ path }) => path === LAST_BACKUP_PATH);
      if (recorded === undefined) return [];
      return [{ labels: {}, value: Math.max(0, Math.floor((clock.wallMs() - Number(recorded.value)) / 1_000)) }];
    },
  });
}

/** The gateways publish each archiver's last report, so the metrics outlast the archiver. */
export function addArchiveMetrics({ metrics }: ServiceContext, host: GatewayHost): void {
  for (const [metric, field, unit] of [
    [METRICS.archiveRestorable, 'restorableMs', 1_000],
    [METRICS.archiveInterval, 'intervalMs', 1_000],
    [METRICS.archiveCleanupFailures, 'cleanUpFailures', 1],
    [METRICS.archiveHeldLosses, 'heldLosses', 1],
  ] as const) {
    metrics.gauge({
      ...metric,
      labelNames: ['destination'],
      mayBeAbsent: true,
      read: () =>
        archiveReportsOf(host.routing?.table.settings).map((report) => ({
          labels: { destination: report.destination },
          value: report[field] / unit,
        })),
    });
  }
}

export function addCutMetrics({ metrics }: ServiceContext, { cuts }: StorageHost): void {
  metrics.plainGauge(METRICS.backupCuts, () => cuts.count);
  metrics.plainGauge(METRICS.backupSavedBytes, () => cuts.savedBytes);
}

/** The log metrics of a storage node with persistence. */
import { METRICS, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import type { StorageHost } from '#libs/hosts/storage-host';

export function addPersistenceMetrics(registry: MetricsRegistry, { persistence }: StorageHost): void {
  if (persistence === undefined) return;
  const { log } = persistence;
  registry.plainCounter(METRICS.logWrittenBytes, () => log.report?.writtenBytes);
  registry.plainCounter(METRICS.logSyncs, () => log.report?.syncs);
  registry.plainCounter(METRICS.logFailures, () => log.report?.failures);
  registry.plainGauge(METRICS.logBehindBytes, () => log.report?.behindBytes);
  registry.plainGauge(METRICS.logPendingBytes, () => log.report?.pendingBytes);
  registry.plainGauge(METRICS.logSyncWait, () => log.diskObserver.syncWaitMs / 1_000);
  registry.plainGauge(METRICS.logRefusing, () => (log.refusal === undefined ? 0 : 1));
  registry.plainGauge(METRICS.recoverySeconds, () =>
    persistence.recoveryMs === undefined ? undefined : persistence.recoveryMs / 1_000,
  );
  registry.counterBy(METRICS.checkpoints, 'outcome', () => ({
    complete: log.report?.checkpoints ?? 0,
    failed: log.report?.failedCheckpoints ?? 0,
  }));
}

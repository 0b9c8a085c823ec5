/** The metrics of a storage node's histories: their reach, size, damage and losses, and the state of their disk. */
import { METRICS, type MetricSample, type MetricsRegistry, type MetricText } from '#libs/adapters/metrics-prom';
import type { HistoryValues } from '#libs/commands';
import type { StoreDefinition } from '#libs/control/cluster';
import { LOSS_CAUSES, lossCauseOf } from '#libs/data/history';
import type { StorageHost } from '#libs/hosts/storage-host';

type Report = HistoryValues & { readonly definition: StoreDefinition };
/** Undefined leaves the sample out. */
type Reading = (report: Report) => number | undefined;

export function addHistoryMetrics(registry: MetricsRegistry, host: StorageHost): void {
  const ofStores = (text: MetricText, reading: Reading): void =>
    registry.gauge({ ...text, labelNames: ['store'], read: () => samplesOf(reportsOf(host), reading) });
  ofStores(METRICS.historyReach, reachSeconds);
  ofStores(METRICS.historyRetention, ({ definition }) => definition.historyMs / 1000);
  ofStores(METRICS.historyBytes, (report) => report.history_bytes);
  ofStores(METRICS.historyNeeded, (report) => report.history_needed_bytes);
  ofStores(METRICS.historyLimit, (report) => report.history_limit_bytes || report.definition.maxHistoryBytes);
  ofStores(METRICS.historyLost, (report) => report.history_lost_shards);
  ofStores(METRICS.historyDamaged, (report) => report.history_damaged_shards);
  registry.counter({
    ...METRICS.historyRepairs,
    labelNames: ['store'],
    read: () => samplesOf(reportsOf(host), (report) => report.history_repairs),
  });
  registry.gauge({
    ...METRICS.historyShortened,
    labelNames: ['store', 'cause'],
    read: () => {
      const reports = reportsOf(host);
      return Object.keys(LOSS_CAUSES).flatMap((cause) =>
        samplesOf(reports, (report) => Number(isShortenedBy(cause, report)), { cause }),
      );
    },
  });
  const ofNode = (text: MetricText, name: keyof HistoryValues): void =>
    registry.plainGauge(text, () => Math.max(0, ...reportsOf(host).map((report) => report[name])));
  ofNode(METRICS.historyLag, 'history_lag_bytes');
  ofNode(METRICS.historyDiskBytes, 'history_disk_bytes');
  ofNode(METRICS.historyDiskFailing, 'history_failing_nodes');
}

function reportsOf({ stores, nodeStores: { entryHistory } }: StorageHost): Report[] {
  if (entryHistory === undefined) return [];
  const kept = [...stores.values()].filter(({ definition }) => definition.historyMs > 0);
  return kept.map((store) => ({ ...entryHistory.report(store), definition: store.definition }));
}

function samplesOf(reports: readonly Report[], reading: Reading, labels: MetricSample['labels'] = {}): MetricSample[] {
  return reports.flatMap((report) => {
    const value = reading(report);
    return value === undefined ? [] : [{ labels: { store: report.definition.name, ...labels }, value }];
  });
}

function reachSeconds(report: Report): number | undefined {
  if (report.history_shards === 0) return undefined;
  if (report.history_ready_shards < report.history_shards) return 0;
  return Math.min(Math.max(0, Date.now() - report.history_since_ms), report.definition.historyMs) / 1000;
}

function isShortenedBy(cause: string, report: Report): boolean {
  if (cause === 'size-limit') return report.history_cut_ms > 0;
  if (cause === 'too-large' && report.history_suspended_nodes > 0) return true;
  return cause === lossCauseOf(report.history_loss_code);
}

import type { TableSetting } from './cluster-table.js';

/** The entry among a table's settings that holds the archiver's last report. It configures nothing. */
export const ARCHIVE_PATH = 'backup.archive';
/** How often an archiver reports. Each report is a new version of the table, so it does not report each point. */
export const ARCHIVE_REPORT_MS = 60_000;

export interface ArchiveReport {
  /** The Unix time up to which the archive has all writes, or 0 before its first point. */
  readonly restorableMs: number;
  readonly intervalMs: number;
  readonly reportedAtMs: number;
  /** The time of the first report. It distinguishes this cluster from a replacement with the same configured id. */
  readonly sinceMs: number;
  /** Whether the last point was lost to a new epoch, so that a rebalance should wait for the next. */
  readonly asksForPause: boolean;
}

export function archiveReportText(report: ArchiveReport): string {
  const { restorableMs, intervalMs, reportedAtMs, sinceMs, asksForPause } = report;
  return `${restorableMs} ${intervalMs} ${reportedAtMs} ${sinceMs} ${Number(asksForPause)}`;
}

export function archiveReportOf(settings: readonly TableSetting[] = []): ArchiveReport | undefined {
  const value = settings.find(({ path }) => path === ARCHIVE_PATH)?.value;
  if (value === undefined) return undefined;
  const [restorableMs, intervalMs, reportedAtMs, sinceMs, pause] = value.split(' ').map(Number);
  return { restorableMs, intervalMs, reportedAtMs, sinceMs, asksForPause: pause === 1 };
}

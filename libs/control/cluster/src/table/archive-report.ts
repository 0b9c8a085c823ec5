import { crc32, utf8Bytes } from '#libs/foundation/kernel';
import type { TableSetting } from './cluster-table.js';

/**
 * The entry among a table's settings that holds the report of archivers that name no destination. Each destination has an
 * entry below it. They configure nothing.
 */
export const ARCHIVE_PATH = 'backup.archive';
/** How often an archiver reports. Each report is a new version of the table, so it does not report each point. */
export const ARCHIVE_REPORT_MS = 60_000;
/** A destination and the other fields of its report must fit in the value of a setting. */
export const MAX_DESTINATION_LENGTH = 160;
/** More failures of the cleanup in a row are reported. The alert HyperCacheArchiveCleanupFailing has the same bound. */
export const MAX_CLEAN_UP_FAILURES = 2;

export interface ArchiveReport {
  /** Printable ASCII without spaces. Empty if the archiver has named none. */
  readonly destination: string;
  /** The Unix time up to which the archive has all writes, or 0 before its first point. */
  readonly restorableMs: number;
  readonly intervalMs: number;
  readonly reportedAtMs: number;
  /** The time of the cluster's first report. It distinguishes this cluster from a replacement with the same configured id. */
  readonly sinceMs: number;
  /** Whether the last point was lost to a new epoch, so that a rebalance should wait for the next. */
  readonly asksForPause: boolean;
  /** How many cleanups in a row have failed. */
  readonly cleanUpFailures: number;
  /** The losses of data that no operator has released. */
  readonly heldLosses: number;
}

export function archivePathOf(destination: string): string {
  return destination === '' ? ARCHIVE_PATH : `${ARCHIVE_PATH}.${crc32(utf8Bytes(destination)).toString(16)}`;
}

export function isArchivePath(path: string): boolean {
  return path === ARCHIVE_PATH || path.startsWith(`${ARCHIVE_PATH}.`);
}

export function archiveReportText(report: ArchiveReport): string {
  const { destination, restorableMs, intervalMs, reportedAtMs, sinceMs, asksForPause } = report;
  const text = `${restorableMs} ${intervalMs} ${reportedAtMs} ${sinceMs} ${Number(asksForPause)}`;
  return destination === '' ? text : `${text} ${report.cleanUpFailures} ${report.heldLosses} ${destination}`;
}

export function archiveReportsOf(settings: readonly TableSetting[] = []): ArchiveReport[] {
  return settings.filter(({ path }) => isArchivePath(path)).map(({ value }) => reportOf(value.split(' ')));
}

function reportOf(words: readonly string[]): ArchiveReport {
  const [restorableMs, intervalMs, reportedAtMs, sinceMs, pause, cleanUpFailures = 0, heldLosses = 0] =
    words.map(Number);
  const destination = words.at(7) ?? '';
  return {
    destination,
    restorableMs,
    intervalMs,
    reportedAtMs,
    sinceMs,
    asksForPause: pause === 1,
    cleanUpFailures,
    heldLosses,
  };
}

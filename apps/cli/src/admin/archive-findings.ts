/** The findings of `doctor` about the archives of `backup --follow`, from the last report of each archiver. */
import { ARCHIVE_REPORT_MS, MAX_CLEAN_UP_FAILURES } from '#libs/control/cluster';
import { fieldsOf, listOf, type Reply } from '#libs/tools/client';
import { unlessRefused } from './failures.js';
import type { Finding } from './finding.js';
import type { Gateway } from './gateway-session.js';
import { RUNBOOKS } from './runbooks.js';

const MAX_SILENCE_MS = 3 * ARCHIVE_REPORT_MS;
/** The alert HyperCacheArchiveBehind allows the same lag: this many intervals, and {@link MAX_SILENCE_MS}. */
const MAX_LAG_INTERVALS = 2;
/** The user may lack the right, and other findings explain why the cluster is unavailable. */
const ANY_REFUSAL = /^/;

export async function readArchiveFindings(gateway: Gateway): Promise<Finding[]> {
  const report = fieldsOf((await unlessRefused(gateway.run('HC.BACKUP', 'ARCHIVE'), ANY_REFUSAL)) ?? null);
  if (!('now_ms' in report)) return [];
  const reports = 'destinations' in report ? listOf(report['destinations']).map(fieldsOf) : [report];
  return reports.flatMap((each) => [...findingsOf(each, reports.length === 1)]);
}

function* findingsOf(report: Readonly<Record<string, Reply>>, isOnly: boolean): Generator<Finding> {
  const [restorableMs, intervalMs, reportedAtMs, nowMs] = ['restorable', 'interval', 'reported_at', 'now'].map((name) =>
    Number(report[`${name}_ms`]),
  );
  const destination = String(report['destination'] ?? '');
  const subject = `The archive ${destination}`.trim();
  const reach =
    restorableMs === 0
      ? 'It has no point yet.'
      : `Writes after ${new Date(restorableMs).toISOString()} may not be in it.`;
  if (nowMs - reportedAtMs > MAX_SILENCE_MS) {
    const retirement = isOnly ? 'OFF' : `OFF "${destination}"`;
    yield warning(
      'archiver-dead',
      `${subject} has had no archiver since ${new Date(reportedAtMs).toISOString()}. ${reach}`,
      `Start "hypercache backup --follow" again. If you have given up the archive, run HC.BACKUP ARCHIVE ${retirement}.`,
    );
  } else if (nowMs - restorableMs > MAX_LAG_INTERVALS * intervalMs + MAX_SILENCE_MS) {
    yield warning(
      'archive-behind',
      `${subject} is behind. ${reach}`,
      "Read the archiver's log, which names the failure or the largest keys.",
    );
  }
  if (Number(report['cleanup_failures']) > MAX_CLEAN_UP_FAILURES) {
    yield warning(
      'archive-cleanup-failing',
      `${subject} cannot remove its old points, so it keeps growing.`,
      "Read the archiver's log, and check its right to delete objects.",
      RUNBOOKS.archiveCleanup,
    );
  }
  if (Number(report['held_losses']) > 0) {
    yield warning(
      'archive-holds-loss',
      `${subject} has recorded a loss of data, and holds the last point before it.`,
      '"hypercache restore <archive> --check" names that point. Restore it if you need it, then run "hypercache backup <archive> --release".',
      RUNBOOKS.archiveLoss,
    );
  }
}

function warning(code: string, problem: string, action: string, runbook = RUNBOOKS.archive): Finding {
  return { severity: 'warning', code, problem, action, runbook };
}

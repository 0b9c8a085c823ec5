/** The findings of `doctor` about the archive of `backup --follow`, from the archiver's last report. */
import { ARCHIVE_REPORT_MS } from '#libs/control/cluster';
import { fieldsOf } from '#libs/tools/client';
import { unlessRefused } from './failures.js';
import type { Finding } from './finding.js';
import type { Gateway } from './gateway-session.js';
import { RUNBOOKS } from './runbooks.js';

const MAX_SILENCE_MS = 3 * ARCHIVE_REPORT_MS;
/** The alert HyperCacheArchiveBehind allows the same lag: this many intervals, and {@link MAX_SILENCE_MS}. */
const MAX_LAG_INTERVALS = 2;
/** The user may lack the right, or the cluster the command. */
const ANY_REFUSAL = /^/;

export async function readArchiveFindings(gateway: Gateway): Promise<Finding[]> {
  const report = fieldsOf((await unlessRefused(gateway.run('HC.BACKUP', 'ARCHIVE'), ANY_REFUSAL)) ?? null);
  if (!('now_ms' in report)) return [];
  const [restorableMs, intervalMs, reportedAtMs, nowMs] = ['restorable', 'interval', 'reported_at', 'now'].map((name) =>
    Number(report[`${name}_ms`]),
  );
  const reach =
    restorableMs === 0
      ? 'It has no point yet.'
      : `Writes after ${new Date(restorableMs).toISOString()} may not be in it.`;
  if (nowMs - reportedAtMs > MAX_SILENCE_MS) {
    return warning(
      'archiver-dead',
      `The archive has had no archiver since ${new Date(reportedAtMs).toISOString()}. ${reach}`,
      'Start "hypercache backup --follow" again. If you have given up the archive, run HC.BACKUP ARCHIVE OFF.',
    );
  }
  if (nowMs - restorableMs <= MAX_LAG_INTERVALS * intervalMs + MAX_SILENCE_MS) return [];
  return warning(
    'archive-behind',
    `The archive is behind. ${reach}`,
    "Read the archiver's log, which names the failure or the largest keys.",
  );
}

function warning(code: string, problem: string, action: string): Finding[] {
  return [{ severity: 'warning', code, problem, action, runbook: RUNBOOKS.archive }];
}

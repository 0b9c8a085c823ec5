/** HC.BACKUP ARCHIVE: the report of `hypercache backup --follow`, from which the metrics and `doctor` judge the archive. */
import { ARCHIVE_PATH, archiveReportOf, archiveReportText, FEATURES, isUsed } from '#libs/control/cluster';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { changeCluster } from '../store/change-reply.js';
import { replyFields } from '../store/definition-reply.js';
import { knowsStores } from '../store/known-store.js';
import { defineGatewayCommand } from '../table/define-command.js';

export const NO_ARCHIVES = `ERR an archive needs feature level ${FEATURES.archives}`;

export const hcBackupArchive = defineGatewayCommand({
  id: 1193,
  name: 'hc.backup|archive',
  arity: -2,
  group: 'hypercache',
  since: 'hypercache',
  flags: ['admin', 'noscript', 'no_multi'],
  tips: ['nondeterministic_output'],
  summary:
    "Returns or sets the archiver's report. PAUSE makes a rebalance wait briefly. OFF removes the report, with the archive's metrics.",
  complexity: 'O(1)',
  arguments: [
    { name: 'restorable-ms', type: 'string', optional: true },
    { name: 'interval-ms', type: 'integer', optional: true },
    { name: 'pause', type: 'pure-token', token: 'PAUSE', optional: true },
  ],
  run,
});

function run(context: GatewayContext): void {
  const { request, reply, cluster } = context;
  if (!knowsStores(context)) return;
  if (!isUsed('archives', cluster.featureLevel)) return reply.error(NO_ARCHIVES);
  if (request.count === 2) return replyReport(context);
  if (request.count === 3 && argumentIs(request, 2, 'off')) {
    return changeCluster(context, [{ type: 'ResetSetting', path: ARCHIVE_PATH }]);
  }
  const asksForPause = request.count === 5 && argumentIs(request, 4, 'pause');
  if (request.count !== 4 && !asksForPause) return reply.error('ERR syntax error');
  const [givenMs, intervalMs] = [2, 3].map((index) => integerArgument(request, index) ?? -1);
  if (givenMs < 0 || intervalMs <= 0) return reply.error('ERR value is not an integer or out of range');
  const reportedAtMs = Math.floor(context.nowMs);
  const last = archiveReportOf(cluster.tableSettings);
  // An archiver that has just started sends 0. A time in the future would silence the alert.
  const restorableMs = Math.min(reportedAtMs, givenMs || (last?.restorableMs ?? 0));
  const sinceMs = last?.sinceMs ?? reportedAtMs;
  const value = archiveReportText({ restorableMs, intervalMs, reportedAtMs, sinceMs, asksForPause });
  changeCluster(context, [{ type: 'ChangeSetting', path: ARCHIVE_PATH, value }]);
}

function replyReport({ reply, cluster, nowMs }: GatewayContext): void {
  const report = archiveReportOf(cluster.tableSettings);
  if (report === undefined) return reply.nullArray();
  replyFields(reply, [
    ['id', `${cluster.clusterId}-${report.sinceMs}`],
    ['restorable_ms', report.restorableMs],
    ['interval_ms', report.intervalMs],
    ['reported_at_ms', report.reportedAtMs],
    ['now_ms', Math.floor(nowMs)],
    ['asks_for_pause', Number(report.asksForPause)],
  ]);
}

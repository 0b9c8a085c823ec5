/** HC.BACKUP ARCHIVE: the report of `hypercache backup --follow`, from which the metrics and `doctor` judge the archive. */
import {
  archivePathOf,
  type ArchiveReport,
  archiveReportsOf,
  archiveReportText,
  type ClusterChange,
  MAX_DESTINATION_LENGTH,
} from '#libs/control/cluster';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, argumentText } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { changeCluster } from '../store/change-reply.js';
import { type Field, replyFields } from '../store/definition-reply.js';
import { knowsStores } from '../store/known-store.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** The reports share the table's settings with CONFIG SET. */
const MAX_DESTINATIONS = 16;
const MAX_COUNT = 999_999;
const DESTINATION = new RegExp(`^[!-~]{1,${MAX_DESTINATION_LENGTH}}$`);

export const hcBackupArchive = defineGatewayCommand({
  id: 1193,
  name: 'hc.backup|archive',
  arity: -2,
  group: 'hypercache',
  since: 'hypercache',
  flags: ['admin', 'noscript', 'no_multi'],
  tips: ['nondeterministic_output'],
  summary:
    "Returns or sets the archivers' reports. PAUSE makes a rebalance wait briefly. OFF [destination] removes one report or all, with their metrics.",
  complexity: 'O(1)',
  arguments: [
    { name: 'restorable-ms', type: 'string', optional: true },
    { name: 'interval-ms', type: 'integer', optional: true },
    { name: 'pause', type: 'pure-token', token: 'PAUSE', optional: true },
    { name: 'destination', type: 'string', token: 'TO', optional: true },
    { name: 'cleanup-failures', type: 'integer', optional: true },
    { name: 'held-losses', type: 'integer', optional: true },
  ],
  run,
});

function run(context: GatewayContext): void {
  const { request, cluster } = context;
  if (!knowsStores(context)) return;
  const reports = archiveReportsOf(cluster.tableSettings);
  if (request.count === 2) replyReports(context, reports);
  else if (request.count <= 4 && argumentIs(request, 2, 'off')) retire(context, reports);
  else record(context, reports);
}

const removalOf = (destination: string): ClusterChange => ({ type: 'ResetSetting', path: archivePathOf(destination) });

function retire(context: GatewayContext, reports: readonly ArchiveReport[]): void {
  const known = reports.map(({ destination }) => destination);
  if (context.request.count === 3) return changeCluster(context, [...new Set(['', ...known])].map(removalOf));
  const destination = argumentText(context.request, 3);
  if (known.includes(destination)) changeCluster(context, [removalOf(destination)]);
  else context.reply.error('ERR no such destination; HC.BACKUP ARCHIVE lists them');
}

function record(context: GatewayContext, reports: readonly ArchiveReport[]): void {
  const { request, reply } = context;
  const asksForPause = request.count > 4 && argumentIs(request, 4, 'pause');
  const at = asksForPause ? 5 : 4;
  const isNamed = request.count === at + 4 && argumentIs(request, at, 'to');
  if (request.count !== at && !isNamed) return reply.error('ERR syntax error');
  const destination = isNamed ? argumentText(request, at + 1) : '';
  if (isNamed && !DESTINATION.test(destination))
    return reply.error(`ERR a destination has up to ${MAX_DESTINATION_LENGTH} printable characters, and no spaces`);
  const numberAt = (index: number): number => (index < request.count ? (integerArgument(request, index) ?? NaN) : 0);
  const [givenMs, intervalMs, failures, losses] = [2, 3, at + 2, at + 3].map(numberAt);
  if (!(givenMs >= 0 && intervalMs > 0 && failures >= 0 && losses >= -1))
    return reply.error('ERR value is not an integer or out of range');
  const last = reports.find((report) => report.destination === destination);
  if (last === undefined && reports.length >= MAX_DESTINATIONS)
    return reply.error(`ERR there are ${MAX_DESTINATIONS} destinations; retire one with HC.BACKUP ARCHIVE OFF`);
  const reportedAtMs = Math.floor(context.nowMs);
  const value = archiveReportText({
    destination,
    // An archiver that has just started sends 0, and -1 losses. A time in the future would silence the alert.
    restorableMs: Math.min(reportedAtMs, givenMs || (last?.restorableMs ?? 0)),
    heldLosses: Math.min(MAX_COUNT, losses < 0 ? (last?.heldLosses ?? 0) : losses),
    cleanUpFailures: Math.min(MAX_COUNT, failures),
    intervalMs,
    reportedAtMs,
    sinceMs: last?.sinceMs ?? sharedSinceMs(reports) ?? reportedAtMs,
    asksForPause,
  });
  // The table may still hold the unnamed report of release 0.6.0. A new destination takes its place.
  const replaced = isNamed && last === undefined ? [removalOf('')] : [];
  changeCluster(context, [{ type: 'ChangeSetting', path: archivePathOf(destination), value }, ...replaced]);
}

function sharedSinceMs(reports: readonly ArchiveReport[]): number | undefined {
  return (reports.find(({ destination }) => destination === '') ?? reports.at(0))?.sinceMs;
}

/** The first fields describe the destination that is furthest behind. */
function replyReports({ reply, cluster, nowMs }: GatewayContext, reports: readonly ArchiveReport[]): void {
  if (reports.length === 0) return reply.nullArray();
  const fieldsOf = (report: ArchiveReport): Field[] => [
    ['id', `${cluster.clusterId}-${report.sinceMs}`],
    ['restorable_ms', report.restorableMs],
    ['interval_ms', report.intervalMs],
    ['reported_at_ms', report.reportedAtMs],
    ['now_ms', Math.floor(nowMs)],
    ['asks_for_pause', Number(report.asksForPause)],
  ];
  const last = reports.reduce((a, b) => (a.restorableMs <= b.restorableMs ? a : b));
  const shared = fieldsOf({ ...last, sinceMs: sharedSinceMs(reports)! });
  if (reports.every(({ destination }) => destination === '')) return replyFields(reply, shared);
  replyFields(reply, shared, 1);
  reply.bulkText('destinations');
  reply.arrayHeader(reports.length);
  for (const report of reports) {
    replyFields(reply, [
      ['destination', report.destination],
      ...fieldsOf(report),
      ['cleanup_failures', report.cleanUpFailures],
      ['held_losses', report.heldLosses],
    ]);
  }
}

/** The figures of a production run, and their text. */
import { atLeast, type Demand, demandsText, none } from '../../bench/lib/demands.js';
import { formatCount, formatFixed, formatPercent, formatTable, left, right } from '../../bench/lib/table.js';
import { GAUGES } from '../../bench/soak/gauges.js';
import { FORMATS } from '../../bench/soak/report.js';
import type { ArchiveFigures } from '../archive/check-archive.js';
import type { HistoryCounts } from '../history/history-check.js';
import { describeEntry, type Journal } from '../nemesis/journal.js';
import { KEYS_MOVED, prefixChangesIn } from '../nemesis/prefixes.js';
import type { Verdict } from '../verify/verify.js';
import type { Availability, Tally } from './availability.js';
import { growthByRole, type Reading, type RoleGrowth } from './growth.js';

const SUCCESS_AIM = 0.9999;

export interface Figures {
  readonly seconds: number;
  readonly total: Tally;
  readonly succeededShare: number;
  readonly promptShare: number;
  readonly latencyMs: Readonly<Record<'p50' | 'p99' | 'p99.9', number>>;
  readonly byFault: readonly (Tally & { readonly fault: string })[];
  readonly byPart: Readonly<Record<string, Tally>>;
  readonly verdict: Verdict;
  readonly growth: readonly RoleGrowth[];
  /** For each change of prefixes. */
  readonly keysMoved: readonly number[];
  readonly historyReads: HistoryCounts;
  readonly archive: ArchiveFigures | undefined;
}

interface Measured {
  readonly seconds: number;
  readonly availability: Availability;
  readonly journal: Journal;
  readonly readings: readonly Reading[];
  readonly historyReads: HistoryCounts;
  readonly archive: ArchiveFigures | undefined;
}

export function figuresOf(
  { seconds, availability, journal, readings, historyReads, archive }: Measured,
  verdict: Verdict,
): Figures {
  const { total, latencies } = availability;
  const [p50, p99, p999] = [50, 99, 99.9].map((percent) => latencies.percentileMs(percent));
  return {
    seconds,
    total,
    succeededShare: total.succeeded / total.requests,
    promptShare: total.prompt / total.requests,
    latencyMs: { p50, p99, 'p99.9': p999 },
    byFault: [undefined, ...journal.entries].map((entry) => ({
      fault: entry === undefined ? 'no fault' : describeEntry(entry),
      ...availability.of(entry),
    })),
    byPart: Object.fromEntries(availability.byPart),
    verdict,
    growth: growthByRole(readings),
    keysMoved: prefixChangesIn(journal).map(({ effects }) => effects[KEYS_MOVED] ?? 0),
    historyReads,
    archive,
  };
}

/** Rounds down, so that a share below an aim never looks as if it met it. */
const share = (value: number): string => formatPercent(Math.floor(value * 1e6 + 1e-6) / 1e6, 4);
const duration = (ms: number): string => `${formatFixed(ms / 1_000, 2)} s`;

export function demandsOf({ succeededShare, verdict }: Figures): Demand[] {
  return [
    atLeast('requests that succeeded', succeededShare, SUCCESS_AIM, share),
    none('lost writes', verdict.lost),
    none('repeated writes', verdict.repeated),
    none('keys that are not linearizable', verdict.violatedKeys),
    none('findings, such as wrong replies', verdict.findings.length),
  ];
}

/** `3 (TIMEOUT 2, connection lost 1)` */
function failuresText({ requests, succeeded, failures }: Tally): string {
  const words = Object.entries(failures).map(([word, count]) => `${word} ${formatCount(count)}`);
  return `${formatCount(requests - succeeded)}${words.length === 0 ? '' : ` (${words.join(', ')})`}`;
}

export function progressText(total: Tally): string {
  return [
    `${formatCount(total.requests)} requests`,
    `failed ${failuresText(total)}`,
    `at a killed gateway ${formatCount(total.atKilledGateway)}`,
    `over 1 s ${formatCount(total.succeeded - total.prompt)}`,
    `longest ${duration(total.longestLatencyMs)}`,
  ].join('; ');
}

export function figuresText(figures: Figures): string {
  return [
    summaryText(figures),
    partsTable(figures),
    historyText(figures),
    ...(figures.archive === undefined ? [] : [archiveText(figures.archive)]),
    faultsTable(figures),
    growthTable(figures),
    demandsText(demandsOf(figures)),
  ].join('\n\n');
}

function summaryText({ seconds, total, succeededShare, promptShare, latencyMs, byFault }: Figures): string {
  const longest = (figure: 'longestLatencyMs' | 'longestGapMs'): string =>
    `${duration(total[figure])} (${byFault.find((row) => row[figure] === total[figure])?.fault})`;
  const percentiles = Object.entries(latencyMs).map(([name, ms]) => `${name} ${formatFixed(ms, 1)} ms`);
  return [
    `requests: ${formatCount(total.requests)} in ${formatCount(seconds)} s, and ${formatCount(total.atKilledGateway)} more in flight at a killed gateway`,
    `succeeded: ${share(succeededShare)}; within 1 s: ${share(promptShare)}; failed: ${failuresText(total)}`,
    `latency from the time at which a request was due: ${percentiles.join(', ')}`,
    `longest latency: ${longest('longestLatencyMs')}`,
    `longest time without any success: ${longest('longestGapMs')}`,
  ].join('\n');
}

function historyText({ historyReads: { correct, endedByMove, wrong } }: Figures): string {
  return `history reads: ${formatCount(correct)} correct, ${formatCount(wrong)} wrong, and ${formatCount(endedByMove)} from before their key moved`;
}

function archiveText({ points, longestIntervalMs, kills, comparison }: ArchiveFigures): string {
  const head = `archive: ${formatCount(points)} points, at most ${duration(longestIntervalMs)} apart; kills of the archiver: ${kills}`;
  if (comparison === undefined) return `${head}\nrestore: not compared`;
  const { keys, keysByType, keysWithExpiry, missing, extra, different } = comparison;
  const listed = (counts: Readonly<Record<string, number>>): string =>
    Object.entries(counts)
      .map(([name, count]) => `${name} ${formatCount(count)}`)
      .join(', ');
  return [
    head,
    `final read: ${formatCount(keys)} keys (${listed(keysByType)}), ${formatCount(keysWithExpiry)} with an expiry`,
    `restored keys: ${listed({ missing, extra, different })}`,
  ].join('\n');
}

function partsTable({ byPart }: Figures): string {
  const rows = Object.entries(byPart).map(([part, row]) => [
    part,
    ...[row.requests, row.succeeded - row.prompt].map(formatCount),
    duration(row.longestLatencyMs),
    failuresText(row),
  ]);
  return formatTable([left('load'), ...['requests', 'over 1 s', 'longest'].map(right), left('failed')], rows);
}

function faultsTable({ byFault }: Figures): string {
  const figures = ['requests', 'over 1 s', 'longest', 'gap', 'at killed gateway'].map(right);
  const rows = byFault.map((row) => [
    row.fault,
    ...[row.requests, row.succeeded - row.prompt].map(formatCount),
    ...[row.longestLatencyMs, row.longestGapMs].map(duration),
    formatCount(row.atKilledGateway),
    failuresText(row),
  ]);
  return formatTable([left('fault, with its recovery'), ...figures, left('failed')], rows);
}

function growthTable({ growth }: Figures): string {
  const rows = growth.map(({ role, gauge, first, last, peak, rise }) => {
    const { title, unit } = GAUGES[gauge];
    const format = FORMATS[unit];
    const ofRun = rise === undefined ? '-' : `${format(rise.amount)} in ${formatFixed(rise.overMs / 60_000, 1)} min`;
    return [role, title, ...[first, last, peak].map(format), ofRun];
  });
  const figures = ['first', 'last', 'peak', 'largest rise without a restart'].map(right);
  return formatTable([left('role'), left('highest of its processes'), ...figures], rows);
}

/** The tables of the latency part. */
import { formatCount, formatFixed, formatPercent, left, right } from '../lib/table.js';
import { MAX_LATENESS_P99_MS, type OpenLoopRow, type RoundTripRow } from './latency-rows.js';
import { COMMANDS } from './load/protocol.js';
import { MIX } from './load/schedule.js';
import { captioned, times, WORKLOAD } from './part.js';
import { labelOf, type SubjectName, type Versions } from './subject-names.js';

const TARGET_PER_SECOND = 50_000;
const TARGET_P99_MS: Readonly<Partial<Record<SubjectName, number>>> = {
  standalone: 1,
  'cluster-nats': 5,
  'cluster-direct': 5,
};
/** The one-connection median GET over the direct carrier, relative to standalone's. */
const TARGET_DIRECT_RATIO = 2;

const ms = (...values: number[]): string => values.map((value) => formatFixed(value, value < 10 ? 2 : 0)).join(' / ');

function noteOf({ subjectKeptUp, generatorKeptUp, failed }: OpenLoopRow): string {
  const notes = [];
  if (!subjectKeptUp) notes.push('rate not sustained');
  if (failed > 0) notes.push(`${formatCount(failed)} failed`);
  if (!generatorKeptUp) notes.push('generator late');
  return notes.join(', ');
}

function roundTripTable(rows: readonly RoundTripRow[], versions: Versions): string[] {
  const base = rows.find(({ subject }) => subject === 'standalone');
  return captioned(
    "Median latency with one connection and no pipelining, in ms, measured by the suite's own generator:",
    [left('Subject'), right('Hot GET'), right('GET'), right('SET'), right('Relative to standalone')],
    rows.map(({ subject, hotGetMs, getMs, setMs }) => [
      labelOf(subject, versions),
      formatFixed(hotGetMs, 3),
      formatFixed(getMs, 3),
      formatFixed(setMs, 3),
      base === undefined ? '' : `${times(getMs / base.getMs)} / ${times(setMs / base.setMs)}`,
    ]),
  );
}

function openLoopTable(rows: readonly OpenLoopRow[], versions: Versions): string[] {
  const mix = COMMANDS.map((command) => `${formatPercent(MIX[command], 0)} ${command}`).join(', ');
  const columns = [right('Requests/s'), left('Subject'), right('Achieved'), ...COMMANDS.map(right)];
  return captioned(
    `Open-loop latency as p50 / p99 / p99.9 in ms, from the time at which each request was due. The mix is ${mix} over ` +
      `${WORKLOAD.connections} connections, and every key exists. The latencies include the generator's lateness (p50 / p99); ` +
      `"generator late" marks a p99 above ${MAX_LATENESS_P99_MS} ms. Requests that are due together share one write.`,
    [...columns, right('Lateness'), right('Per write'), left('Note')],
    rows.map((row) => [
      formatCount(row.perSecond),
      labelOf(row.subject, versions),
      formatCount(row.achievedPerSecond),
      ...COMMANDS.map((command) => row.latency[command]).map(({ p50Ms, p99Ms, p999Ms }) => ms(p50Ms, p99Ms, p999Ms)),
      ms(row.lateness.p50Ms, row.lateness.p99Ms),
      formatFixed(row.requestsPerWrite, 1),
      noteOf(row),
    ]),
  );
}

function targetTable(
  roundTrips: readonly RoundTripRow[],
  openLoop: readonly OpenLoopRow[],
  versions: Versions,
): string[] {
  const rows = openLoop.flatMap(({ subject, perSecond, latency, subjectKeptUp }) => {
    const limitMs = TARGET_P99_MS[subject];
    if (limitMs === undefined || perSecond !== TARGET_PER_SECOND) return [];
    const what = `${labelOf(subject, versions)}: p99 at ${formatCount(perSecond)} requests/s`;
    const isMet = subjectKeptUp && latency.all.p99Ms < limitMs;
    return [[what, `${ms(latency.all.p99Ms)} ms`, `< ${limitMs} ms`, isMet ? 'met' : 'missed']];
  });
  const getMsOf = (name: SubjectName): number =>
    roundTrips.find(({ subject }) => subject === name)?.getMs ?? Number.NaN;
  const ratio = getMsOf('cluster-direct') / getMsOf('standalone');
  if (!Number.isNaN(ratio)) {
    const what = `${labelOf('cluster-direct', versions)}: median GET relative to standalone`;
    rows.push([what, times(ratio), `< ${TARGET_DIRECT_RATIO}×`, ratio < TARGET_DIRECT_RATIO ? 'met' : 'missed']);
  }
  return captioned('Targets:', [left('Figure'), right('Measured'), right('Target'), left('Outcome')], rows);
}

export function latencyReport(
  roundTrips: readonly RoundTripRow[],
  openLoop: readonly OpenLoopRow[],
  versions: Versions,
): string[] {
  return [
    ...roundTripTable(roundTrips, versions),
    ...openLoopTable(openLoop, versions),
    ...targetTable(roundTrips, openLoop, versions),
  ];
}

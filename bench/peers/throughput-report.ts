/** The tables of the throughput part. */
import { groupBy } from '../lib/group-by.js';
import { median } from '../lib/statistics.js';
import { formatCount, formatFixed, formatPercent, left, right } from '../lib/table.js';
import type { Load } from './options.js';
import { captioned, optional, thousands, times, unique } from './part.js';
import type { Ratio, ThroughputRow } from './ratios.js';
import { totalCpuMicros } from './rounds.js';
import { labelOf, type SubjectName, type Versions } from './subject-names.js';

function ratioCell({ ratio, peer, target }: Ratio, versions: Versions): string {
  // Rounded down, so that a ratio just below its target does not look as if it met it.
  const text = `${times(Math.floor(100 * ratio) / 100)} ${labelOf(peer, versions).replace(/,.*/, '')}`;
  return target === undefined
    ? text
    : `${text} (target ${formatFixed(target, 2)}, ${ratio >= target ? 'met' : 'missed'})`;
}

function ratioRows(ratios: readonly Ratio[], pipelines: readonly number[], versions: Versions): string[][] {
  const titleOf = ({ subject, command, withAof }: Ratio): string =>
    `${labelOf(subject, versions)}: ${command}${withAof ? ', peers with AOF' : ''}`;
  return unique(ratios.map(titleOf)).map((title) => [
    title,
    ...pipelines.map((pipeline) => {
      const ratio = ratios.find((one) => titleOf(one) === title && one.pipeline === pipeline);
      return ratio === undefined ? '' : ratioCell(ratio, versions);
    }),
  ]);
}

/** The rows of one subject and command are in the order of the depths. */
function generatorRows(rows: readonly ThroughputRow[], versions: Versions): string[][] {
  const cells = rows.flatMap(({ subject, command, generator }) => {
    if (generator === undefined) return [];
    const { p50Ms, p99Ms, cpuMicros } = generator;
    const cpu = Number.isNaN(cpuMicros) ? '' : `, ${formatFixed(cpuMicros, 2)} µs`;
    const text = `${formatFixed(p50Ms, 3)} / ${formatFixed(p99Ms, 3)}${cpu}`;
    return [{ title: `${labelOf(subject, versions)}: ${command}`, text }];
  });
  return groupBy(cells, ({ title }) => title).map(([title, own]) => [title, ...own.map(({ text }) => text)]);
}

function spreadText(rows: readonly ThroughputRow[]): string {
  const spreads = rows.map(({ spread }) => spread);
  const [typical, widest] = [median(spreads), Math.max(...spreads)].map((share) => formatPercent(share, 0));
  return `The range of the rounds is typically ${typical} of their median, and at most ${widest}.`;
}

export function throughputReport(
  rows: readonly ThroughputRow[],
  ratios: readonly Ratio[],
  versions: Versions,
  { rounds, connections, valueBytes, keys }: Load & { readonly rounds: number },
): string[] {
  const commands = unique(rows.map(({ command }) => command));
  const subjects = unique(rows.map(({ subject }) => subject));
  const pipelines = unique(rows.map(({ pipeline }) => pipeline));
  const columns = [left('Subject'), ...pipelines.map((pipeline) => right(`Pipeline ${pipeline}`))];
  // The rows of one subject and depth are in the order SET, GET, DELETE.
  const cells = (subject: SubjectName, format: (row: ThroughputRow) => string): string[] =>
    pipelines.map((pipeline) =>
      rows
        .filter((row) => row.subject === subject && row.pipeline === pipeline)
        .map(format)
        .join(' / '),
    );
  const rates = subjects.map((subject) => [
    labelOf(subject, versions),
    ...cells(subject, (row) => thousands(row.opsPerSecond)),
  ]);
  const cpu = subjects.flatMap((subject) => {
    const members = Object.keys(rows.find((row) => row.subject === subject)?.cpuMicros ?? {});
    return [
      [labelOf(subject, versions), ...cells(subject, (row) => optional(totalCpuMicros(row), 2))],
      ...(members.length > 1 ? members : []).map((member) => [
        `– ${member}`,
        ...cells(subject, (row) => optional(row.cpuMicros[member], 2)),
      ]),
    ];
  });
  return [
    ...captioned(
      `${commands.join(' / ')} in thousands of operations per second, as the median of ${rounds} alternating rounds with ` +
        `${connections} connections, ${valueBytes}-byte values and ${formatCount(keys)} keys. ` +
        'HyperCache writes its log. Peers marked AOF use `appendfsync everysec`, and the others have persistence off. ' +
        'Every key exists. redis-benchmark sends SET and GET, and cannot drive Memcached.' +
        (commands.includes('DELETE') ? " The suite's own generator sends DELETE." : ''),
      columns,
      rates,
    ),
    ...(rounds > 1 ? [spreadText(rows)] : []),
    ...captioned(
      'Throughput relative to the faster of Valkey and Redis:',
      columns,
      ratioRows(ratios, pipelines, versions),
    ),
    ...captioned(
      `Server CPU time per ${commands.join(' / ')} in µs: user and system time of all threads, with checkpoints and AOF rewrites.`,
      columns,
      cpu,
    ),
    ...captioned(
      "redis-benchmark's p50 / p99 round-trip time at full load in ms, and its own CPU time per request:",
      columns,
      generatorRows(rows, versions),
    ),
  ];
}

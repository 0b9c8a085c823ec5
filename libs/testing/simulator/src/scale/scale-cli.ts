/** `npm run sim -- --suite scale`: one run of a large cluster, and its figures. */
import { parseArgs } from 'node:util';
import { MAX_PAYLOAD_BYTES } from '../sim-bus.js';
import { formatLogLine, type SimLogLine } from '../sim-log.js';
import { IDLE_MS, runScale, type ScaleReport } from './scale-run.js';
import { COORDINATORS, GATEWAYS, REPLICAS, type ScaleOptions } from './scale-stage.js';
import { totalOf, type Traffic } from './traffic-meter.js';

const SCALE_HELP = `npm run sim -- --suite scale [flags]: a large cluster with production timing forms, gains and drains a
node, and survives failures and a change of leader. Prints simulated times, message sizes and idle traffic.

  --nodes N         storage nodes, from 8 to 500 (default 100)
  --partitions N    a power of two, at least the number of nodes and at most 16384 (default 256)
  --seed N          (default 1)
  --trace           print the log lines of all processes
  --help            this text

Exit code: 0 if no violation was found, 1 if one was, 2 for invalid flags.`;

/** Returns the exit code. */
export function runScaleCli(args: readonly string[], print: (text: string) => void): number {
  let options: ScaleOptions | undefined;
  try {
    options = parseOptions(args, print);
  } catch (error) {
    print(`${(error as Error).message}\n\n${SCALE_HELP}`);
    return 2;
  }
  if (options === undefined) {
    print(SCALE_HELP);
    return 0;
  }
  const { storageNodes, partitions, seed } = options;
  print(
    `${storageNodes} storage nodes, ${COORDINATORS} coordinators, ${GATEWAYS} gateways, ` +
      `${partitions} partitions with ${REPLICAS} replicas, seed ${seed}`,
  );
  print(`\n${row('step', 'seconds', 'tables', 'delivered', 'bytes')}`);
  const report = runScale(options, ({ name, durationMs, tables, traffic }) =>
    print(row(name, (durationMs / 1000).toFixed(2), tables, traffic.delivered, traffic.deliveredBytes)),
  );
  for (const line of reportLines(report)) print(line);
  return report.findings.length === 0 ? 0 : 1;
}

/** Returns undefined for `--help`. Throws for invalid flags. */
function parseOptions(args: readonly string[], print: (text: string) => void): ScaleOptions | undefined {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const options = { suite: text, nodes: text, partitions: text, seed: text, trace: flag, help: flag };
  const { values } = parseArgs({ args: [...args], options });
  if (values.help === true) return undefined;
  const storageNodes = integer('--nodes', values.nodes ?? '100', 8, 500);
  const partitions = integer('--partitions', values.partitions ?? '256', storageNodes, 16_384);
  if ((partitions & (partitions - 1)) !== 0) throw new RangeError(`--partitions ${partitions}: use a power of two`);
  const seed = integer('--seed', values.seed ?? '1', 0, 0xffff_ffff);
  const onLogLine = (line: SimLogLine): void => print(formatLogLine(line));
  return { storageNodes, partitions, seed, ...(values.trace === true && { onLogLine }) };
}

function integer(flag: string, text: string, min: number, max: number): number {
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw new RangeError(`${flag} ${text}: use a number from ${min} to ${max}`);
}

function reportLines({ findings, idle, largestBytes, spread }: ScaleReport): string[] {
  const perSecond = (name: string, { published, publishedBytes, delivered, deliveredBytes }: Traffic): string =>
    row(name, ...[published, publishedBytes, delivered, deliveredBytes].map((n) => Math.round((n * 1000) / IDLE_MS)));
  const [largestKind, largest] = [...largestBytes].toSorted(([, a], [, b]) => b - a).at(0) ?? ['', 0];
  return [
    '',
    row('idle traffic per second', 'published', 'bytes', 'delivered', 'bytes'),
    ...[...idle].toSorted(([, a], [, b]) => b.delivered - a.delivered).map(([kind, one]) => perSecond(kind, one)),
    perSecond('total', totalOf(idle)),
    '',
    `Largest table: ${largestBytes.get('ctl.table') ?? 0} bytes. Largest message: ${largest} bytes (${largestKind}). ` +
      `Payload limit: ${MAX_PAYLOAD_BYTES} bytes.`,
    ...(spread === undefined
      ? []
      : [
          `After formation, a node has ${spread.replicas.join(' to ')} replicas and ${spread.primaries.join(' to ')} primaries.`,
        ]),
    ...(findings.length === 0 ? ['No violation was found.'] : findings.map((finding) => `FAILED: ${finding}`)),
  ];
}

function row(name: string, ...cells: readonly (string | number)[]): string {
  return name.padEnd(48) + cells.map((cell) => String(cell).padStart(12)).join('');
}

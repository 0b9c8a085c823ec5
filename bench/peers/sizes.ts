/** Throughput by value size and key distribution. The suite's own generator drives all subjects, including Memcached. */
import { redisCli } from '../lib/redis-tools.js';
import { progress } from '../lib/suite.js';
import { left, right } from '../lib/table.js';
import { runClosedLoop, storeKeys } from './load/closed-loop.js';
import { drawKeys, keyRange, ZIPF_EXPONENT, type Distribution } from './load/keys.js';
import { COMMANDS, GET, SET, type CommandName } from './load/protocol.js';
import { captioned, optional, thousands, unique, WORKLOAD, type Part } from './part.js';
import { inTurn, measureRun, summarize, totalCpuMicros, type Run, type Summary } from './rounds.js';
import { waitForRewrite } from './server-info.js';
import { labelOf, UNREPLICATED, type SubjectName, type Versions } from './subject-names.js';
import type { Subject } from './subjects.js';
import { fillAndWarmUp } from './warm-up.js';

interface Workload {
  readonly valueBytes: number;
  readonly distribution: Distribution;
}

interface SizeRow extends Workload, Summary {
  readonly subject: SubjectName;
  readonly command: CommandName;
  readonly keys: number;
  readonly pipeline: number;
}

const ROUNDS = 5;
const RUN_MS = 250;
const WORKLOADS: readonly Workload[] = [
  { valueBytes: 16, distribution: 'uniform' },
  { valueBytes: 100, distribution: 'uniform' },
  { valueBytes: 100, distribution: 'Zipf' },
  { valueBytes: 1_024, distribution: 'uniform' },
  { valueBytes: 8_192, distribution: 'uniform' },
  { valueBytes: 65_536, distribution: 'uniform' },
];
const QUICK_WORKLOADS = [WORKLOADS[2], WORKLOADS[5]];
const MAX_DATA_BYTES = 32 * 2 ** 20;
const MAX_PIPELINE = 16;
const MAX_PIPELINE_BYTES = 64 * 1_024;
const DRAWN_KEYS = 2 ** 20;

async function measureWorkload(
  subjects: readonly Subject[],
  workload: Workload,
  rounds: number,
  runMs: number,
): Promise<SizeRow[]> {
  const { valueBytes, distribution } = workload;
  const keyCount = Math.min(WORKLOAD.keys, Math.floor(MAX_DATA_BYTES / valueBytes));
  const pipeline = Math.min(MAX_PIPELINE, Math.ceil(MAX_PIPELINE_BYTES / valueBytes));
  const keys = drawKeys(distribution, keyCount, DRAWN_KEYS);
  const load = { connections: WORKLOAD.connections, valueBytes, pipeline, keys, durationMs: runMs };
  for (const subject of subjects) {
    if (subject.protocol === 'resp') await redisCli(subject.port, 'FLUSHALL');
    await storeKeys(subject, keyRange(0, keyCount), valueBytes);
    await runClosedLoop(subject, { ...load, command: GET, durationMs: runMs / 2 });
    await waitForRewrite(subject);
  }
  const bySubject = subjects.map((subject) => [SET, GET].map((command) => ({ subject, command, runs: [] as Run[] })));
  for (let round = 0; round < rounds; round++) {
    progress(`${titleOf(workload)}: round ${round + 1} of ${rounds}`);
    for (const { subject, command, runs } of inTurn(bySubject, round).flat()) {
      runs.push(await measureRun(subject, () => runClosedLoop(subject, { ...load, command })));
    }
  }
  return bySubject.flat().map(({ subject, command, runs }) => ({
    subject: subject.name,
    command: COMMANDS[command],
    ...workload,
    keys: keyCount,
    pipeline,
    ...summarize(runs),
  }));
}

function titleOf({ valueBytes, distribution }: Workload): string {
  const size = valueBytes < 1_024 ? `${valueBytes} B` : `${valueBytes / 1_024} KiB`;
  return distribution === 'uniform' ? size : `${size}, ${distribution}`;
}

function sizesReport(rows: readonly SizeRow[], versions: Versions): string[] {
  const titles = unique(rows.map(titleOf));
  const columns = [left('Subject'), ...titles.map(right)];
  const table = (format: (row: SizeRow) => string): string[][] =>
    unique(rows.map(({ subject }) => subject)).map((subject) => [
      labelOf(subject, versions),
      ...titles.map((title) =>
        rows
          .filter((row) => row.subject === subject && titleOf(row) === title)
          .map(format)
          .join(' / '),
      ),
    ]);
  return [
    ...captioned(
      `SET / GET in thousands of operations per second, over ${WORKLOAD.connections} connections. A pipeline holds ` +
        `${MAX_PIPELINE} requests or at most ${MAX_PIPELINE_BYTES / 1_024} KiB of values, and the values total at most ` +
        `${MAX_DATA_BYTES / 2 ** 20} MiB. Keys are uniform, or Zipf with the exponent ${ZIPF_EXPONENT}. The suite's own ` +
        "generator drives all subjects, so do not compare these figures with redis-benchmark's.",
      columns,
      table((row) => thousands(row.opsPerSecond)),
    ),
    ...captioned(
      'Server CPU time per SET / GET in µs:',
      columns,
      table((row) => optional(totalCpuMicros(row), 1)),
    ),
  ];
}

export const sizes: Part = {
  subjects: UNREPLICATED,
  measure({ options, subjects: names, versions, runner }) {
    const { rounds = ROUNDS, runMs = RUN_MS } = options;
    return runner.run(names, async (subjects) => {
      for (const subject of subjects) await fillAndWarmUp(subject, options.quick);
      const rows: SizeRow[] = [];
      for (const workload of options.quick ? QUICK_WORKLOADS : WORKLOADS) {
        rows.push(...(await measureWorkload(subjects, workload, rounds, runMs)));
      }
      const stored = { options: { connections: WORKLOAD.connections, rounds, runMs }, rows };
      return { report: sizesReport(rows, versions), stored };
    });
  },
};

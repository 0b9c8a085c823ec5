/** Throughput under skewed, read-heavy traffic in the shapes of production caches. */
import { groupBy } from '../lib/group-by.js';
import { redisCli } from '../lib/redis-tools.js';
import { geometricMean } from '../lib/statistics.js';
import { progress } from '../lib/suite.js';
import { left, right } from '../lib/table.js';
import { Xorshift } from '../lib/xorshift.js';
import { zipf } from '../lib/zipf.js';
import { runClosedLoop, storeKeys } from './load/closed-loop.js';
import { keyRange, shuffledKeys } from './load/keys.js';
import { GET, SET } from './load/protocol.js';
import { captioned, thousands, times, unique, WORKLOAD, type Part } from './part.js';
import { inTurn, measureRun, summarize, type Run, type Summary } from './rounds.js';
import { waitForRewrite } from './server-info.js';
import { labelOf, type SubjectName, type Versions } from './subject-names.js';
import type { Subject } from './subjects.js';

interface Shape {
  readonly name: string;
  readonly valueBytes: number;
  readonly readShare: number;
  readonly exponent: number;
}

interface Timing {
  readonly rounds: number;
  readonly runMs: number;
}

interface TrafficRow extends Summary {
  readonly subject: SubjectName;
  readonly shape: string;
  readonly pipeline: number;
}

/** Four of Twitter's cache clusters, from stat/2020Mar.md of https://github.com/twitter/cache-trace. */
const SHAPES: readonly Shape[] = [
  { name: 'cluster6', valueBytes: 252, readShare: 0.98, exponent: 1.88 },
  { name: 'cluster29', valueBytes: 799, readShare: 0.86, exponent: 1.23 },
  { name: 'cluster33', valueBytes: 1_118, readShare: 0.99, exponent: 1.35 },
  { name: 'cluster34', valueBytes: 322, readShare: 0.94, exponent: 1.14 },
];
const PIPELINES = [16, 1];
const PEER = 'valkey-3-aof';
const ROUNDS = 5;
const RUN_MS = 2_000;
/** V8 compiles the services' code during these runs of the first shape. */
const WARM_UP_RUNS = 10;
const DRAWN_REQUESTS = 2 ** 21;
const SEED = 0x1f83d9ab;

/** Writes are as skewed as reads, but prefer other keys. */
function drawRequests({ readShare, exponent }: Shape): { commands: Uint8Array; keys: Uint32Array } {
  const rng = new Xorshift(SEED);
  const rank = zipf(WORKLOAD.keys, exponent, rng);
  const byRank = shuffledKeys(WORKLOAD.keys);
  const commands = new Uint8Array(DRAWN_REQUESTS).map(() => (rng.next() < readShare ? GET : SET));
  const keys = Uint32Array.from(commands, (command) => byRank[command === GET ? rank() : WORKLOAD.keys - 1 - rank()]);
  return { commands, keys };
}

async function measureShape(
  subjects: readonly Subject[],
  shape: Shape,
  { rounds, runMs }: Timing,
  warmUpRuns: number,
): Promise<TrafficRow[]> {
  const { commands, keys } = drawRequests(shape);
  const load = { connections: WORKLOAD.connections, valueBytes: shape.valueBytes, command: commands, keys };
  // Each run continues the sequence, because repeating its start would make rare keys hot.
  const played = new Map<Subject, number>();
  const play = async (subject: Subject, pipeline: number, durationMs = runMs): Promise<Run> => {
    const skipped = played.get(subject) ?? 0;
    const run = await measureRun(subject, () => runClosedLoop(subject, { ...load, pipeline, durationMs, skipped }));
    played.set(subject, skipped + run.requests);
    return run;
  };
  for (const subject of subjects) {
    await redisCli(subject.port, 'FLUSHALL');
    await storeKeys(subject, keyRange(0, WORKLOAD.keys), shape.valueBytes);
    await waitForRewrite(subject);
    await play(subject, PIPELINES[0], (subject.name === PEER ? 1 : warmUpRuns) * runMs);
  }
  const rows: TrafficRow[] = [];
  for (const pipeline of PIPELINES) {
    progress(`${shape.name} with a pipeline of ${pipeline}`);
    const series = subjects.map((subject) => ({ subject, runs: [] as Run[] }));
    for (let round = 0; round < rounds; round++)
      for (const { subject, runs } of inTurn(series, round)) runs.push(await play(subject, pipeline));
    for (const { subject, runs } of series)
      rows.push({ subject: subject.name, shape: shape.name, pipeline, ...summarize(runs) });
  }
  return rows;
}

function trafficReport(rows: readonly TrafficRow[], versions: Versions): string[] {
  const peerRate = ({ shape, pipeline }: TrafficRow): number =>
    rows.find((row) => row.subject === PEER && row.shape === shape && row.pipeline === pipeline)?.opsPerSecond ?? NaN;
  const ratioOf = (row: TrafficRow): number => row.opsPerSecond / peerRate(row);
  const lines = groupBy(rows, ({ subject, pipeline }) => `${subject} ${pipeline}`).map(([, own]) => [
    labelOf(own[0].subject, versions),
    String(own[0].pipeline),
    ...own.map((row) => `${thousands(row.opsPerSecond)} (${times(ratioOf(row))})`),
    times(geometricMean(own.map(ratioOf))),
  ]);
  return captioned(
    `Thousands of commands per second over ${WORKLOAD.connections} connections, and the ratios to Valkey:`,
    [left('Subject'), right('Pipeline'), ...unique(rows.map(({ shape }) => shape)).map(right), right('Geometric mean')],
    lines,
  );
}

export const traffic: Part = {
  subjects: ['standalone', 'cluster-3-gateways', PEER],
  missing: ({ subjects }) => (subjects.includes(PEER) ? undefined : `the subject ${PEER}`),
  measure({ options, subjects: names, versions, runner }) {
    const timing = { rounds: options.rounds ?? ROUNDS, runMs: options.runMs ?? RUN_MS };
    const shapes = options.quick ? SHAPES.slice(0, 1) : SHAPES;
    return runner.run(names, async (subjects) => {
      const rows: TrafficRow[] = [];
      for (const shape of shapes)
        rows.push(...(await measureShape(subjects, shape, timing, shape === shapes[0] ? WARM_UP_RUNS : 1)));
      const { connections, keys } = WORKLOAD;
      return {
        report: trafficReport(rows, versions),
        stored: { options: { connections, keys, ...timing, shapes }, rows },
      };
    });
  },
};

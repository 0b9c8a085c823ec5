/**
 * Throughput and CPU time by pipeline depth. redis-benchmark sends SET and GET. It can only draw random keys, so most of its
 * DELETEs would find nothing; the suite's own generator sends those.
 */
import { redisBenchmark, redisCli } from '../lib/redis-tools.js';
import { progress } from '../lib/suite.js';
import { runClosedLoop, storeKeys } from './load/closed-loop.js';
import { shuffledKeys } from './load/keys.js';
import { DELETE, type CommandName } from './load/protocol.js';
import { WORKLOAD, type Part } from './part.js';
import { ratiosOf, type Ratio, type ThroughputRow } from './ratios.js';
import { inTurn, measureRun, summarize, type Run } from './rounds.js';
import { infoOf, waitForRewrite } from './server-info.js';
import { SUBJECTS } from './subject-names.js';
import type { Subject } from './subjects.js';
import { throughputReport } from './throughput-report.js';
import { fillAndWarmUp } from './warm-up.js';

const ROUNDS = 5;
const RUN_MS = 700;
/** The length of a DELETE run relative to the others. It also ends when every key is deleted. */
const DELETE_RUN_SHARE = 0.3;
/** Sizes the warm-up run, in round trips per second. Each later run is sized by the throughput of the one before. */
const ASSUMED_PIPELINES_PER_SECOND = 50_000;
const MAX_ASSUMED_PER_SECOND = 300_000;

interface Series {
  readonly subject: Subject;
  readonly command: CommandName;
  readonly pipeline: number;
  /** The first run is the warm-up. */
  readonly runs: Run[];
}

function setOrGet({ subject, command, pipeline, runs }: Series, runMs: number): Promise<Run> {
  const { connections: clients, valueBytes, keys } = WORKLOAD;
  const expected =
    runs.at(-1)?.opsPerSecond ?? Math.min(pipeline * ASSUMED_PIPELINES_PER_SECOND, MAX_ASSUMED_PER_SECOND);
  const inFlight = clients * pipeline;
  const requests = Math.ceil((expected * runMs) / 1_000 / inFlight) * inFlight;
  const load = { port: subject.port, test: command.toLowerCase(), requests, clients, pipeline, valueBytes, keys };
  return measureRun(subject, async () => ({ requests, opsPerSecond: (await redisBenchmark(load)).opsPerSecond }));
}

async function deleteAndRestore({ subject, pipeline }: Series, runMs: number): Promise<Run> {
  const keys = shuffledKeys(WORKLOAD.keys);
  const limits = { maxRequests: keys.length, durationMs: DELETE_RUN_SHARE * runMs };
  const load = { ...WORKLOAD, ...limits, command: DELETE, pipeline, keys };
  const run = await measureRun(subject, () => runClosedLoop(subject, load));
  await storeKeys(subject, keys.subarray(0, run.requests), WORKLOAD.valueBytes);
  await waitForRewrite(subject);
  return run;
}

async function measureCommands(
  subjects: readonly Subject[],
  commands: readonly CommandName[],
  pipeline: number,
  { rounds, runMs }: { readonly rounds: number; readonly runMs: number },
): Promise<ThroughputRow[]> {
  const bySubject = subjects.map((subject) =>
    commands.map((command): Series => ({ subject, command, pipeline, runs: [] })),
  );
  for (let round = 0; round <= rounds; round++) {
    progress(
      `${commands.join(' and ')}, pipeline ${pipeline}: ${round === 0 ? 'warm-up' : `round ${round} of ${rounds}`}`,
    );
    for (const series of inTurn(bySubject, round).flat()) {
      series.runs.push(await (series.command === 'DELETE' ? deleteAndRestore : setOrGet)(series, runMs));
    }
  }
  return bySubject
    .flat()
    .map(({ subject, command, runs }) => ({ subject: subject.name, command, pipeline, ...summarize(runs.slice(1)) }));
}

/** redis-benchmark does not look at replies, so the server's own counters must show that it used the stored keys. */
async function verifyHits(subject: Subject): Promise<void> {
  const stats = await infoOf(subject, 'stats');
  const [hits, misses] = [stats('keyspace_hits'), stats('keyspace_misses')];
  const keys = Number(await redisCli(subject.port, 'DBSIZE'));
  if (hits > 0 && misses === 0 && keys === WORKLOAD.keys) return;
  throw new Error(`${subject.name} has ${keys} keys of ${WORKLOAD.keys}, ${hits} hits and ${misses} misses`);
}

/** A quick run is too short to say whether a target is met. */
const withoutTarget = (ratio: Ratio): Ratio => ({ ...ratio, target: undefined });

export const throughput: Part = {
  subjects: SUBJECTS.filter((subject) => subject !== 'memcached'),
  async measure({ options, subjects: names, versions, runner }) {
    const timing = { rounds: options.rounds ?? ROUNDS, runMs: options.runMs ?? RUN_MS };
    const rows: ThroughputRow[] = [];
    await runner.run(names, async (subjects) => {
      for (const subject of subjects) await fillAndWarmUp(subject, options.quick);
      for (const pipeline of options.pipelines) {
        rows.push(...(await measureCommands(subjects, ['SET', 'GET'], pipeline, timing)));
      }
      for (const subject of subjects) await verifyHits(subject);
      // DELETE comes last, because it makes hash tables shrink and grow.
      for (const pipeline of options.pipelines) {
        rows.push(...(await measureCommands(subjects, ['DELETE'], pipeline, timing)));
      }
    });
    const ratios = ratiosOf(rows);
    const report = throughputReport(rows, options.quick ? ratios.map(withoutTarget) : ratios, versions, timing.rounds);
    return { report, stored: { options: { ...WORKLOAD, ...timing }, ratios, rows } };
  },
};

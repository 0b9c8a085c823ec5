/** The throughput of the everyday workloads beside Valkey with an AOF. */
import { dirname, join } from 'node:path';
import { isExecutable, searchProgram } from '../lib/programs.js';
import { redisCli } from '../lib/redis-tools.js';
import { progress } from '../lib/suite.js';
import { ValkeyBenchmark, type TimedLoad } from '../lib/valkey-benchmark.js';
import { EVERYDAY_WORKLOADS, type Workload } from '../lib/workloads.js';
import type { PeerPaths } from './find-peers.js';
import { WORKLOAD, type Part } from './part.js';
import { inTurn, measureRun, summarize, type Run } from './rounds.js';
import { waitForRewrite } from './server-info.js';
import { peerOf, type SubjectName } from './subject-names.js';
import type { Subject } from './subjects.js';
import { scoresOf, workloadsReport, type WorkloadRow } from './workloads-report.js';

const ROUNDS = 5;
const RUN_MS = 1_000;
const PIPELINE = 16;
/** A cluster's processes share the cores with V8's compiler, so they need this long to reach their speed. */
const WARM_UP_SECONDS = 20;
const WARM_UP = EVERYDAY_WORKLOADS.filter(({ name }) => name === 'set-ex' || name === 'get');
/** Valkey then replies once a majority of its three copies has the writes, as HyperCache does by default. */
const WAIT = ['WAIT', '1', '0'];
const READS = new Set(['get', 'mget-10', 'get-16k', 'hgetall-small', 'zrange-20']);
const GENERATOR = 'valkey-benchmark';

/** Prefers the program beside valkey-server, because that has the same version. */
function findGenerator({ valkey }: PeerPaths): string | undefined {
  const beside = valkey === undefined ? undefined : join(dirname(valkey), GENERATOR);
  return beside !== undefined && isExecutable(beside) ? beside : searchProgram(GENERATOR);
}

async function measureWorkload(
  generator: ValkeyBenchmark,
  subjects: readonly Subject[],
  workload: Workload,
  load: TimedLoad & { readonly rounds: number; readonly peerWaits: boolean },
): Promise<WorkloadRow[]> {
  const runOn = (subject: Subject): Promise<Run> =>
    measureRun(subject, async () => {
      const waits = load.peerWaits && peerOf(subject.name) !== undefined;
      const commands = waits ? [...workload.commands, WAIT] : workload.commands;
      // The rate leaves out WAIT itself.
      const share = workload.commands.length / commands.length;
      const opsPerSecond = share * (await generator.run(subject.port, { ...workload, commands }, load));
      return { opsPerSecond, requests: opsPerSecond * load.seconds };
    });
  for (const subject of subjects) {
    await redisCli(subject.port, 'FLUSHALL');
    await generator.fill(subject.port, workload);
    await waitForRewrite(subject);
    // The warm-up also creates the keys of a workload that has no `fill`.
    await runOn(subject);
  }
  const series = subjects.map((subject) => ({ subject, runs: [] as Run[] }));
  for (let round = 0; round < load.rounds; round++) {
    for (const { subject, runs } of inTurn(series, round)) runs.push(await runOn(subject));
  }
  return series.map(({ subject, runs }) => ({ workload: workload.name, subject: subject.name, ...summarize(runs) }));
}

const comparedWith = (peer: SubjectName, own: readonly SubjectName[], peerWaits = false): Part => ({
  subjects: [...own, peer],
  missing({ subjects, paths }) {
    if (!subjects.includes(peer)) return `the subject ${peer}`;
    return findGenerator(paths) === undefined ? `${GENERATOR} beside valkey-server or on the PATH` : undefined;
  },
  async measure({ options, subjects: names, versions, paths, runner }) {
    const generator = new ValkeyBenchmark(findGenerator(paths) ?? GENERATOR);
    const seconds = Math.ceil((options.runMs ?? RUN_MS) / 1_000);
    const load = {
      connections: WORKLOAD.connections,
      pipeline: PIPELINE,
      seconds,
      rounds: options.rounds ?? ROUNDS,
      peerWaits,
    };
    const selected = EVERYDAY_WORKLOADS.filter(
      ({ name }) => options.workloads.includes(name) && !(peerWaits && READS.has(name)),
    );
    const rows: WorkloadRow[] = [];
    await runner.run(names, async (subjects) => {
      const clusters = options.quick ? [] : subjects.filter(({ name }) => name.startsWith('cluster'));
      for (const { port } of clusters)
        for (const workload of WARM_UP) await generator.run(port, workload, { ...load, seconds: WARM_UP_SECONDS });
      for (const [index, workload] of selected.entries()) {
        progress(`workload ${index + 1} of ${selected.length}: ${workload.name}`);
        rows.push(...(await measureWorkload(generator, subjects, workload, load)));
      }
    });
    return { report: workloadsReport(rows, load, versions), stored: { options: load, scores: scoresOf(rows), rows } };
  },
});

export const workloads = comparedWith('valkey-aof', ['standalone', 'cluster-nats']);
export const replicated = comparedWith('valkey-3-aof', ['cluster-3-nats', 'cluster-3-direct']);
/** The workloads that write, with WAIT after each repetition on the peer. */
export const wait = comparedWith('valkey-3-aof', ['cluster-3-nats'], true);

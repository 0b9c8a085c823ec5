/** What an ordinary application pays: the CPU use and latency of single commands at a fixed rate, and the CPU use while idle. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LoadGenerator } from '../lib/load/load-generator.js';
import { cpuTimes, residentBytes } from '../lib/process-usage.js';
import { median } from '../lib/statistics.js';
import { progress } from '../lib/suite.js';
import { formatCount, formatFixed, formatMebibytes, left, right } from '../lib/table.js';
import { captioned, optional, type Part, WORKLOAD } from './part.js';
import { sum } from './rounds.js';
import { labelOf, REPLICATED, type SubjectName } from './subject-names.js';
import type { Subject } from './subjects.js';

/** Requests per second. The highest rate comes first, so that V8 has compiled the code for the others. */
const RATES = [5_000, 1_000, 0];
const WRITE_SHARE = 0.2;
const ROUNDS = 5;
const RUN_MS = 2_000;
const WARM_UP_RUNS = 10;

interface Round {
  /** By process. */
  readonly cores: Readonly<Record<string, number>>;
  /** Both are 0 without requests. */
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface Row {
  readonly subject: SubjectName;
  readonly perSecond: number;
  readonly residentBytes: number;
  readonly rounds: readonly Round[];
}

function cpuMsOf(pid: number): number {
  const times = cpuTimes(pid);
  return times === undefined ? Number.NaN : times.ownMs + times.childrenMs;
}

async function measureRound(
  { members }: Subject,
  load: LoadGenerator,
  perSecond: number,
  runMs: number,
): Promise<Round> {
  const [fromMs, before] = [Date.now(), members.map(({ pid }) => cpuMsOf(pid))];
  if (perSecond > 0) load.begin(perSecond, 1);
  await sleep(runMs);
  await load.end();
  const toMs = Date.now();
  const cores = members.map(({ name, pid }, i) => [name, (cpuMsOf(pid) - before[i]) / (toMs - fromMs)] as const);
  const { p50Ms, p99Ms } = perSecond > 0 ? load.window(fromMs, toMs) : { p50Ms: 0, p99Ms: 0 };
  return { cores: Object.fromEntries(cores), p50Ms, p99Ms };
}

async function measureSubject(subject: Subject, count: number, runMs: number): Promise<Row[]> {
  const load = await LoadGenerator.open({ ...WORKLOAD, port: subject.port, writeShare: WRITE_SHARE });
  try {
    await load.fill();
    await measureRound(subject, load, RATES[0], WARM_UP_RUNS * runMs);
    const rows: Row[] = [];
    for (const perSecond of RATES) {
      progress(`${subject.name}: ${perSecond} requests per second`);
      const rounds: Round[] = [];
      while (rounds.length < count) rounds.push(await measureRound(subject, load, perSecond, runMs));
      const bytes = sum(subject.members.map(({ pid }) => residentBytes(pid) ?? Number.NaN));
      rows.push({ subject: subject.name, perSecond, residentBytes: bytes, rounds });
    }
    const failures = load.failures();
    if (failures.wrong + failures.missing + Object.keys(failures.failed).length > 0)
      throw new Error(`${subject.name} has failed requests: ${JSON.stringify(failures)}`);
    return rows;
  } finally {
    load.close();
  }
}

function cellsOf({ perSecond, rounds, residentBytes: bytes }: Row): string[] {
  const latency = (name: 'p50Ms' | 'p99Ms'): string =>
    optional(perSecond === 0 ? undefined : median(rounds.map((round) => round[name])), 1);
  const cores = median(rounds.map((round) => sum(Object.values(round.cores))));
  return [formatCount(perSecond), formatFixed(cores, 2), latency('p50Ms'), latency('p99Ms'), formatMebibytes(bytes)];
}

export const cost: Part = {
  subjects: ['standalone', 'cluster-nats', 'valkey-aof', ...REPLICATED],
  missing: () => (cpuTimes('self') === undefined ? 'the CPU times that Linux reports' : undefined),
  async measure({ options: { rounds = ROUNDS, runMs = RUN_MS }, subjects, versions, runner }) {
    const rows: Row[] = [];
    // Each subject runs alone, because idle ones would take processor time from it.
    for (const name of subjects)
      rows.push(...(await runner.run([name], ([one]) => measureSubject(one, rounds, runMs))));
    const report = captioned(
      `Single commands, of which ${100 * WRITE_SHARE} % are SET and the others GET. Cores and memory are those of all processes:`,
      [left('Subject'), ...['Requests/s', 'Cores', 'Median, ms', 'p99, ms', 'Resident memory'].map(right)],
      rows.map((row) => [labelOf(row.subject, versions), ...cellsOf(row)]),
    );
    return { report, stored: { options: { ...WORKLOAD, writeShare: WRITE_SHARE, rounds, runMs }, rows } };
  },
};

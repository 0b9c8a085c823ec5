/** Alternating rounds of throughput runs, and their summary. */
import { cpuTimes } from '../lib/process-usage.js';
import { median, relativeSpread } from '../lib/statistics.js';
import type { Throughput } from './load/closed-loop.js';
import { waitForRewrite } from './server-info.js';
import type { Subject } from './subjects.js';

export interface Run extends Throughput {
  /** By process. Empty where the system does not report CPU time. */
  readonly cpuMs: Readonly<Record<string, number>>;
}

export interface Summary {
  /** The median of the rounds. */
  readonly opsPerSecond: number;
  readonly spread: number;
  /** CPU time per operation, by process. It is the mean of all rounds, because only some rounds contain a checkpoint. */
  readonly cpuMicros: Readonly<Record<string, number>>;
  readonly rounds: readonly number[];
}

/** Each round starts with a different subject, so that none is always measured first. */
export function inTurn<T>(subjects: readonly T[], round: number): T[] {
  const first = round % subjects.length;
  return [...subjects.slice(first), ...subjects.slice(0, first)];
}

/** User and system time of all threads, and of finished child processes such as an AOF rewrite. */
function cpuMsOf(pid: number): number {
  const times = cpuTimes(pid);
  return times === undefined ? Number.NaN : times.ownMs + times.childrenMs;
}

export async function measureRun(subject: Subject, load: () => Promise<Throughput>): Promise<Run> {
  const before = subject.members.map(({ pid }) => cpuMsOf(pid));
  const { requests, opsPerSecond } = await load();
  await waitForRewrite(subject);
  const used = subject.members.map(({ name, pid }, i) => [name, cpuMsOf(pid) - before[i]] as const);
  return { requests, opsPerSecond, cpuMs: Object.fromEntries(used.filter(([, ms]) => Number.isFinite(ms))) };
}

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export function summarize(runs: readonly Run[]): Summary {
  const rounds = runs.map(({ opsPerSecond }) => opsPerSecond);
  const requests = sum(runs.map((run) => run.requests));
  const micros = (member: string): number => (1_000 * sum(runs.map(({ cpuMs }) => cpuMs[member]))) / requests;
  const cpuMicros = Object.fromEntries(Object.keys(runs[0].cpuMs).map((member) => [member, micros(member)]));
  return { opsPerSecond: median(rounds), spread: relativeSpread(rounds), cpuMicros, rounds };
}

/** The CPU time per operation of all the subject's processes. */
export function totalCpuMicros({ cpuMicros }: Pick<Summary, 'cpuMicros'>): number | undefined {
  const values = Object.values(cpuMicros);
  return values.length === 0 ? undefined : sum(values);
}

/** The results of the latency part. Percentiles cover the requests of all rounds together, so no stall is left out. */
import { Histogram } from '../lib/histogram.js';
import type { OpenRun } from './load/open-loop.js';
import { COMMANDS, DELETE, GET, SET, type CommandName } from './load/protocol.js';
import { sum } from './rounds.js';
import type { SubjectName } from './subject-names.js';

export interface RoundTripRow {
  readonly subject: SubjectName;
  /** Medians. */
  readonly getMs: number;
  /** Of a GET of always the same key. */
  readonly hotGetMs: number;
  readonly setMs: number;
}

export interface Percentiles {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
}

export interface OpenLoopRow {
  readonly subject: SubjectName;
  readonly perSecond: number;
  readonly achievedPerSecond: number;
  readonly failed: number;
  readonly latency: Readonly<Record<CommandName | 'all', Percentiles>>;
  /** How late the generator sent. The latencies include it. */
  readonly lateness: Percentiles;
  readonly requestsPerWrite: number;
  /** The p99 of all commands in each round. */
  readonly p99MsByRound: readonly number[];
  readonly subjectKeptUp: boolean;
  readonly generatorKeptUp: boolean;
}

const LEAST_ACHIEVED_SHARE = 0.98;
export const MAX_LATENESS_P99_MS = 1;

function merged(histograms: readonly Histogram[]): Histogram {
  const all = new Histogram();
  for (const histogram of histograms) all.add(histogram);
  return all;
}

function percentilesOf(histograms: readonly Histogram[]): Percentiles {
  const all = merged(histograms);
  return { p50Ms: all.percentileMs(50), p99Ms: all.percentileMs(99), p999Ms: all.percentileMs(99.9) };
}

export function openLoopRowOf(subject: SubjectName, perSecond: number, runs: readonly OpenRun[]): OpenLoopRow {
  const of = (...commands: number[]): Percentiles =>
    percentilesOf(runs.flatMap(({ latencies }) => commands.map((command) => latencies[command])));
  const sent = merged(runs.map((run) => new Histogram(run.lateness)));
  const lateness = percentilesOf([sent]);
  const achievedPerSecond = sum(runs.map((run) => run.achievedPerSecond)) / runs.length;
  const failed = sum(runs.map((run) => run.failed));
  // A sender that waits for a full connection is late through the server's fault.
  const wasBlocked = runs.some((run) => run.wasBlocked);
  return {
    subject,
    perSecond,
    achievedPerSecond,
    failed,
    latency: { GET: of(GET), SET: of(SET), DELETE: of(DELETE), all: of(...COMMANDS.keys()) },
    lateness,
    requestsPerWrite: sent.count / sum(runs.map(({ writes }) => writes)),
    p99MsByRound: runs.map(({ latencies }) => merged(latencies).percentileMs(99)),
    subjectKeptUp: failed === 0 && !wasBlocked && achievedPerSecond >= LEAST_ACHIEVED_SHARE * perSecond,
    generatorKeptUp: wasBlocked || lateness.p99Ms <= MAX_LATENESS_P99_MS,
  };
}

/** Latency with one connection, and under an open-loop load at fixed rates. */
import type { Worker } from 'node:worker_threads';
import { Histogram } from '../lib/histogram.js';
import { progress } from '../lib/suite.js';
import { latencyReport } from './latency-report.js';
import { openLoopRowOf, type OpenLoopRow, type RoundTripRow } from './latency-rows.js';
import { runClosedLoop } from './load/closed-loop.js';
import { drawKeys } from './load/keys.js';
import { runOpenLoop, withSender, type OpenRun } from './load/open-loop.js';
import { GET, SET } from './load/protocol.js';
import { MIX } from './load/schedule.js';
import { WORKLOAD, type Part } from './part.js';
import { inTurn } from './rounds.js';
import { waitForRewrite } from './server-info.js';
import { UNREPLICATED } from './subject-names.js';
import type { Subject } from './subjects.js';
import { fillAndWarmUp } from './warm-up.js';

const ROUNDS = 5;
const RUN_MS = 1_000;
/** The length of a one-connection run relative to an open-loop run. */
const ROUND_TRIP_RUN_SHARE = 0.2;
/** V8 needs several runs to compile the code for single requests and new connections, and to size its heap. */
const WARM_UP_RUNS_PER_ROUND = 2;

interface Timing {
  readonly rounds: number;
  readonly runMs: number;
}

async function measureRoundTrips(subjects: readonly Subject[], { rounds, runMs }: Timing): Promise<RoundTripRow[]> {
  const keys = drawKeys('uniform', WORKLOAD.keys, WORKLOAD.keys);
  const load = { ...WORKLOAD, keys, connections: 1, pipeline: 1, durationMs: ROUND_TRIP_RUN_SHARE * runMs };
  const series = subjects.map((subject) => ({
    subject,
    get: new Histogram(),
    hot: new Histogram(),
    set: new Histogram(),
  }));
  for (let round = 0; round < rounds; round++) {
    progress(`one connection: round ${round + 1} of ${rounds}`);
    for (const { subject, get, hot, set } of inTurn(series, round)) {
      await runClosedLoop(subject, { ...load, command: GET, roundTrips: get });
      await runClosedLoop(subject, { ...load, command: GET, keys: keys.subarray(0, 1), roundTrips: hot });
      await runClosedLoop(subject, { ...load, command: SET, roundTrips: set });
      await waitForRewrite(subject);
    }
  }
  return series.map(({ subject, get, hot, set }) => ({
    subject: subject.name,
    getMs: get.percentileMs(50),
    hotGetMs: hot.percentileMs(50),
    setMs: set.percentileMs(50),
  }));
}

async function measureRates(
  sender: Worker,
  subjects: readonly Subject[],
  rates: readonly number[],
  { rounds, runMs }: Timing,
): Promise<OpenLoopRow[]> {
  const runAt = async (subject: Subject, perSecond: number): Promise<OpenRun> => {
    const run = await runOpenLoop(sender, subject, { ...WORKLOAD, perSecond, durationMs: runMs });
    await waitForRewrite(subject);
    return run;
  };
  progress('open loop: warm-up');
  for (let run = 0; run < WARM_UP_RUNS_PER_ROUND * rounds; run++)
    for (const subject of subjects) await runAt(subject, rates[run % rates.length]);
  const rows: OpenLoopRow[] = [];
  for (const perSecond of rates) {
    const series = subjects.map((subject) => ({ subject, runs: [] as OpenRun[] }));
    for (let round = 0; round < rounds; round++) {
      progress(`open loop, ${perSecond} requests per second: round ${round + 1} of ${rounds}`);
      for (const { subject, runs } of inTurn(series, round)) runs.push(await runAt(subject, perSecond));
    }
    rows.push(...series.map(({ subject, runs }) => openLoopRowOf(subject.name, perSecond, runs)));
  }
  return rows;
}

export const latency: Part = {
  subjects: [...UNREPLICATED, 'cluster-3-gateways'],
  measure({ options, subjects: names, versions, runner }) {
    const timing = { rounds: options.rounds ?? ROUNDS, runMs: options.runMs ?? RUN_MS };
    return runner.run(names, async (subjects) => {
      for (const subject of subjects) await fillAndWarmUp(subject, options.quick);
      const openLoop = await withSender((sender) => measureRates(sender, subjects, options.rates, timing));
      // These runs have few requests, so they come last, when the servers have compiled the code that runs once per read.
      const roundTrips = await measureRoundTrips(subjects, timing);
      const report = latencyReport(roundTrips, openLoop, versions);
      return { report, stored: { options: { ...WORKLOAD, ...timing, mix: MIX }, roundTrips, openLoop } };
    });
  },
};

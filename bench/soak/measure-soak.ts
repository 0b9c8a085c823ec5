/** One soak run: starts the processes and the load, and samples every process at equal intervals. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandClient, type Endpoint } from '../lib/command-client.js';
import type { Resources } from '../lib/resources.js';
import { progress } from '../lib/suite.js';
import { deploy, type Subject } from './deployment.js';
import { type GaugeName, GAUGES, type Series } from './gauges.js';
import { type LoadResult, MixedLoad } from './mixed-load.js';
import type { SoakOptions } from './options.js';
import { checkpointsOf, type Sample, samplesOf } from './sample.js';

export interface SoakMeasurement {
  readonly intervalMs: number;
  readonly series: readonly Series[];
  readonly load: LoadResult;
  /** The fewest checkpoints that a storage node completed after the warm-up. */
  readonly checkpoints: number;
}

const WARM_UP_SHARE = 1 / 3;
/** The samples of a run, including the warm-up. They are few in a short run, because each costs a garbage collection. */
const SAMPLES = { perMinute: 10, min: 30, max: 150 };
const PROGRESS_LINES = 10;
/** More than the 32 MiB of a replication backlog, which a low rate would take hours to fill. */
const BACKLOG_FILL = { writes: 160, valueBytes: 256 * 1_024 };

export async function measureSoak(
  { target, minutes, rate }: SoakOptions,
  resources: Resources,
): Promise<SoakMeasurement> {
  const { subjects, gateways } = await deploy(target, resources);
  if (target === 'cluster') await fillBacklogs(gateways[0]);
  const load = new MixedLoad(gateways, rate);
  resources.add(async () => void (await load.stop()));
  const count = Math.min(SAMPLES.max, Math.max(SAMPLES.min, minutes * SAMPLES.perMinute));
  const intervalMs = (minutes * 60_000) / count;
  const warmUpCount = Math.round(count * WARM_UP_SHARE);

  // The warm-up is sampled too, because sampling itself loads code and allocates.
  progress(`${target} is ready; warming up for ${Math.round((warmUpCount * intervalMs) / 1_000)} s`);
  await sampleRounds(subjects, warmUpCount, intervalMs, () => undefined);
  const before = await checkpointsOf(subjects);
  const rounds = await sampleRounds(subjects, count - warmUpCount, intervalMs, (done) => {
    if (done % Math.ceil(count / PROGRESS_LINES) === 0)
      progress(`sample ${done} of ${count - warmUpCount}; ${load.status}`);
  });
  const checkpoints = (await checkpointsOf(subjects)).map((after, i) => after - before[i]);
  return {
    intervalMs,
    series: subjects.flatMap(({ process }, i) =>
      seriesOf(
        process.name,
        rounds.map((round) => round[i]),
      ),
    ),
    load: await load.stop(),
    checkpoints: checkpoints.length === 0 ? 0 : Math.min(...checkpoints),
  };
}

async function fillBacklogs(gateway: Endpoint): Promise<void> {
  const client = await CommandClient.connect(gateway);
  try {
    const value = 'x'.repeat(BACKLOG_FILL.valueBytes);
    for (let i = 0; i < BACKLOG_FILL.writes; i++) await client.call('SET', 'backlog', value);
    await client.call('DEL', 'backlog');
  } finally {
    client.close();
  }
}

/** Returns one sample per subject for each round. */
async function sampleRounds(
  subjects: readonly Subject[],
  count: number,
  intervalMs: number,
  onRound: (done: number) => void,
): Promise<Sample[][]> {
  const startMs = performance.now();
  const rounds: Sample[][] = [];
  while (rounds.length < count) {
    // The pause after a late round lets the processes recover from their garbage collections.
    await sleep(Math.max(intervalMs / 2, startMs + (rounds.length + 1) * intervalMs - performance.now()));
    onRound(rounds.push(await samplesOf(subjects)));
  }
  return rounds;
}

/** A metric with labels has no line while it counts nothing, so a gauge that is missing from some samples is zero there. */
function seriesOf(process: string, samples: readonly Sample[]): Series[] {
  return (Object.keys(GAUGES) as GaugeName[])
    .filter((gauge) => samples.some((sample) => sample[gauge] !== undefined))
    .map((gauge) => ({ process, gauge, values: samples.map((sample) => sample[gauge] ?? 0) }));
}

/** The throughput of scripts and of BullMQ. The servers take turns, and the median of the rounds counts. */
import { Queue, Worker } from 'bullmq';
import { LOOPBACK } from '../lib/ports.js';
import { redisBenchmark, redisCli } from '../lib/redis-tools.js';
import { median } from '../lib/statistics.js';
import { progress } from '../lib/suite.js';

const SERVERS = ['hypercache', 'peer'] as const;
type PerServer<T = number> = Readonly<Record<(typeof SERVERS)[number], T>>;
export type RateRow = PerServer & { readonly name: string; readonly runs: PerServer<readonly number[]> };

export interface Effort {
  readonly rounds: number;
  /** Script calls per run. */
  readonly scripts: number;
  /** Jobs per run. */
  readonly jobs: number;
}

/** A rate limiter with a fixed window. */
const SCRIPT = `
  local count = redis.call('INCR', KEYS[1])
  redis.call('PEXPIRE', KEYS[1], ARGV[1])
  return {count, redis.call('PTTL', KEYS[1])}`;
const LOAD = { clients: 50, valueBytes: 100, keys: 100_000 };
const PIPELINES = [1, 16];
/** Both the jobs being added and those being processed at a time. */
const JOB_CONCURRENCY = 50;

interface RateTest {
  readonly name: string;
  readonly run: (port: number) => Promise<number>;
}

export function measureRates(ports: PerServer, { rounds, scripts, jobs }: Effort): Promise<RateRow[]> {
  return measureInTurns(ports, rounds, [
    ...PIPELINES.map((pipeline) => ({
      name: `three-call script, pipeline ${pipeline}`,
      run: (port: number) => scriptsPerSecond(port, scripts, pipeline),
    })),
    { name: 'BullMQ jobs', run: (port) => jobsPerSecond(port, jobs) },
  ]);
}

export function measureReplicatedRates(ports: PerServer, { rounds, jobs }: Effort): Promise<RateRow[]> {
  return measureInTurns(ports, rounds, [
    { name: 'BullMQ jobs, three replicas', run: (port) => jobsPerSecond(port, jobs) },
  ]);
}

async function measureInTurns(ports: PerServer, rounds: number, rateTests: readonly RateTest[]): Promise<RateRow[]> {
  const tests = rateTests.map((test) => ({ ...test, runs: { hypercache: [] as number[], peer: [] as number[] } }));
  // Round 0 warms up the compiler.
  for (let round = 0; round <= rounds; round++) {
    progress(`throughput, round ${round} of ${rounds}`);
    for (const { run, runs } of tests) {
      for (const server of SERVERS) {
        await redisCli(ports[server], 'flushall');
        const rate = await run(ports[server]);
        if (round > 0) runs[server].push(rate);
      }
    }
  }
  return tests.map(({ name, runs }) => ({ name, hypercache: median(runs.hypercache), peer: median(runs.peer), runs }));
}

async function scriptsPerSecond(port: number, requests: number, pipeline: number): Promise<number> {
  const sha = await redisCli(port, 'script', 'load', SCRIPT);
  const test = ['evalsha', sha, '1', 'limit:__rand_int__', '600000'];
  return (await redisBenchmark({ ...LOAD, port, test, requests, pipeline })).opsPerSecond;
}

/** Adds empty jobs one by one while a worker processes them. Measures from the first addition to the last completion. */
async function jobsPerSecond(port: number, jobs: number): Promise<number> {
  const connection = { host: LOOPBACK, port };
  const queue = new Queue('bench', { connection });
  const worker = new Worker('bench', () => Promise.resolve(), { connection, concurrency: JOB_CONCURRENCY });
  try {
    await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
    let added = 0;
    let completed = 0;
    const produce = async (): Promise<void> => {
      while (added < jobs) await queue.add('job', { number: added++ });
    };
    const allCompleted = new Promise<void>((resolve, reject) => {
      worker.on('completed', () => ++completed === jobs && resolve());
      worker.on('failed', (_job, error) => reject(error));
      worker.on('error', reject);
      queue.on('error', reject);
    });
    const startedMs = performance.now();
    await Promise.all([allCompleted, ...Array.from({ length: JOB_CONCURRENCY }, produce)]);
    return jobs / ((performance.now() - startedMs) / 1_000);
  } finally {
    await Promise.all([worker.close(true), queue.close()]);
  }
}

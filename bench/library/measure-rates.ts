/** Measures calls per second. The subjects take turns round by round, so other load affects them alike. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { redisCli } from '../lib/redis-tools.js';
import type { WorkerSetup, Workload } from './rate-worker.js';
import { type Group, SUBJECTS } from './subjects.js';

/** Eviction comes last, because it replaces the keys that the other workloads expect. */
const WORKLOADS: Record<Group, readonly Workload[]> = {
  memory: ['get', 'set', 'set with eviction'],
  l1: ['get', 'getOrSet'],
};
const WARM_UP_ROUNDS = 2;

/** The calls per second of each round, by workload and then by subject. */
export type Rates = Record<string, Record<string, number[]>>;

export interface RateOptions extends Omit<WorkerSetup, 'name'> {
  readonly rounds: number;
}

export async function measureRates({ rounds, ...setup }: RateOptions): Promise<Rates> {
  const names = Object.keys(SUBJECTS[setup.group]);
  const workers = names.map(
    (name) => new Worker(new URL('./rate-worker.js', import.meta.url), { workerData: { ...setup, name } }),
  );
  try {
    await Promise.all(workers.map((worker) => once(worker, 'message')));
    // With Redis empty, a read that leaves L1 is a miss, and a miss fails the run.
    await redisCli(setup.redisPort, 'FLUSHALL');
    const rates: Rates = {};
    for (const workload of WORKLOADS[setup.group]) {
      rates[workload] = Object.fromEntries(names.map((name) => [name, []]));
      for (let round = 0; round < WARM_UP_ROUNDS + rounds; round++) {
        for (let turn = 0; turn < names.length; turn++) {
          const at = (round + turn) % names.length;
          workers[at].postMessage(workload);
          const [rate] = (await once(workers[at], 'message')) as [number];
          if (round >= WARM_UP_ROUNDS) rates[workload][names[at]].push(rate);
        }
      }
    }
    return rates;
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}

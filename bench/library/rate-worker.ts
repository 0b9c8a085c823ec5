/** Runs the rounds of one subject. Each subject has its own worker, so they share no heap and no compiled code. */
import { setImmediate } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { CAPACITY, type Group, type Subject, SUBJECTS } from './subjects.js';

export type Workload = 'get' | 'getOrSet' | 'set' | 'set with eviction';

export interface WorkerSetup {
  readonly group: Group;
  readonly name: string;
  readonly redisPort: number;
  readonly roundMs: number;
}

/** The event loop runs between batches, because lru-cache refreshes its clock with a timer. */
const BATCH_CALLS = 2_000;
const FILL_CONCURRENCY = 100;
/** A prime, so that a walk with this step visits every key, and not in the order of insertion. */
const STEP = 7_919;

const { group, name, redisPort, roundMs } = workerData as WorkerSetup;
const open = (SUBJECTS[group] as Record<string, (port: number) => Promise<Subject>>)[name];
const subject = await open(redisPort);
const keys = Array.from({ length: 2 * CAPACITY }, (_, id) => `user:${id}`);
const values = keys.map((_, id) => ({ id, name: `User ${id}`, email: `user${id}@example.com`, roles: ['reader'] }));

function miss(): never {
  throw new Error(`${name} missed a key that was stored`);
}

/** Each workload is a loop of its own, so that its call site has a single target. */
const BATCHES: Record<Workload, (from: number) => Promise<void>> = {
  async get(from) {
    for (let call = 0, at = from % CAPACITY; call < BATCH_CALLS; call++, at = (at + STEP) % CAPACITY) {
      if ((await subject.get(keys[at])) === undefined) miss();
    }
  },
  async getOrSet(from) {
    for (let call = 0, at = from % CAPACITY; call < BATCH_CALLS; call++, at = (at + STEP) % CAPACITY) {
      await subject.getOrSet!(keys[at], miss);
    }
  },
  async set(from) {
    for (let call = 0, at = from % CAPACITY; call < BATCH_CALLS; call++, at = (at + STEP) % CAPACITY) {
      // Each pass writes another object, because lru-cache skips work when the value is unchanged.
      await subject.set(keys[at], values[(at + from) % values.length]);
    }
  },
  async 'set with eviction'(from) {
    for (let call = 0, at = from; call < BATCH_CALLS; call++, at = (at + STEP) % keys.length) {
      await subject.set(keys[at], values[at]);
    }
  },
};

let position = 0;

/** Returns calls per second. */
async function runRound(workload: Workload): Promise<number> {
  const start = performance.now();
  let calls = 0;
  do {
    await BATCHES[workload](position);
    await setImmediate();
    calls += BATCH_CALLS;
    position = (position + STEP * BATCH_CALLS) % keys.length;
  } while (performance.now() - start < roundMs);
  return (1_000 * calls) / (performance.now() - start);
}

for (let from = 0; from < CAPACITY; from += FILL_CONCURRENCY) {
  await Promise.all(keys.slice(from, from + FILL_CONCURRENCY).map((key, at) => subject.set(key, values[from + at])));
}
parentPort!.on('message', async (workload: Workload) => parentPort!.postMessage(await runRound(workload)));
parentPort!.postMessage('ready');

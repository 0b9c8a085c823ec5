/**
 * Workers that block on two lists or two sorted sets in any partitions, and a producer that keeps those keys nearly empty.
 * A worker's reply accounts for its element even if a node fails during the pop, so few losses are excused.
 */
import type { ClientCommand, CommandResult } from '../client-command.js';
import { gatewayName } from '../cluster-settings.js';
import type { SimClient } from '../sim-client.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimRng } from '../sim-rng.js';
import { QueueLedger } from './queue-ledger.js';
import { elementNamed, isElement } from './queue-types.js';

const WORKERS = 4;
const TIMEOUTS = ['0.01', '0.2', '1'];
/** The share of pops during which the worker disconnects. */
const LEAVING = 0.001;
const RETRY_MS = 20;

interface JobQueue {
  readonly keys: readonly string[];
  push(key: string, element: string): string[];
  /** The equivalent commands that pop one element. */
  pops(keys: readonly string[], timeout: string): string[][];
  read(key: string): string[];
}

const JOB_QUEUES: readonly JobQueue[] = [
  {
    keys: ['jobs:a', 'jobs:b'],
    push: (key, element) => ['RPUSH', key, element],
    pops: (keys, timeout) => [
      ['BLPOP', ...keys, timeout],
      ['BRPOP', ...keys, timeout],
      ['BLMPOP', timeout, '2', ...keys, 'LEFT'],
    ],
    read: (key) => ['LRANGE', key, '0', '-1'],
  },
  {
    keys: ['ranked:a', 'ranked:b'],
    push: (key, element) => ['ZADD', key, '1', element],
    pops: (keys, timeout) => [
      ['BZPOPMIN', ...keys, timeout],
      ['BZMPOP', timeout, '2', ...keys, 'MAX'],
    ],
    read: (key) => ['ZRANGE', key, '0', '-1'],
  },
];

export interface WorkerLoadParts {
  readonly cluster: SimCluster;
  readonly rng: SimRng;
  isOn(): boolean;
}

export class WorkerLoad {
  private readonly ledgers: ReadonlyMap<JobQueue, QueueLedger>;
  private readonly clients = new Set<SimClient>();
  private elements = 0;

  constructor(private readonly parts: WorkerLoadParts) {
    const report = (finding: string): void => parts.cluster.find(finding);
    this.ledgers = new Map(JOB_QUEUES.map((jobs) => [jobs, new QueueLedger(jobs.keys.join(' and '), report)]));
  }

  get popped(): number {
    return [...this.ledgers.values()].reduce((sum, { poppedCount }) => sum + poppedCount, 0);
  }

  get hasUnanswered(): boolean {
    return [...this.clients].some(({ pending }) => pending > 0);
  }

  start(): void {
    const { rng } = this.parts;
    this.connect(rng.fork('producer'), (...args) => this.produce(...args));
    for (let worker = 0; worker < WORKERS; worker++) {
      const jobs = JOB_QUEUES[worker % JOB_QUEUES.length];
      this.connect(rng.fork(`worker ${worker}`), (...args) => this.work(jobs, ...args));
    }
  }

  /** Reads and checks every queue. The returned function reports whether all replies have arrived. */
  verify(client: SimClient): () => boolean {
    const unread = new Set(JOB_QUEUES);
    const read = (jobs: JobQueue, index: number, elements: readonly string[]): void => {
      if (index === jobs.keys.length) {
        unread.delete(jobs);
        return this.ledgers.get(jobs)?.verify(elements);
      }
      client.send([commandOf(jobs.read(jobs.keys[index]))], (result) => {
        if (result.outcome === 'ok') read(jobs, index + 1, [...elements, ...elementsOf(result)]);
        else this.parts.cluster.queue.after(RETRY_MS, () => read(jobs, index, elements));
      });
    };
    for (const jobs of JOB_QUEUES) read(jobs, 0, []);
    return () => unread.size === 0;
  }

  /** Repeats `act`, which calls `next` after its reply. Reconnects, to a random gateway, when the connection breaks. */
  private connect(rng: SimRng, act: (client: SimClient, rng: SimRng, next: () => void) => void): void {
    const { cluster } = this.parts;
    if (!this.parts.isOn()) return;
    const retry = (): void => void cluster.queue.after(rng.between(20, 100), () => this.connect(rng, act));
    const client = cluster.connect(gatewayName(rng.below(cluster.settings.gateways)), retry);
    if (client === undefined) return retry();
    this.clients.add(client);
    const resume = (): void => {
      if (client.isOpen && this.parts.isOn()) act(client, rng, () => cluster.queue.after(rng.between(0, 20), resume));
    };
    resume();
  }

  private produce(client: SimClient, rng: SimRng, next: () => void): void {
    const jobs = rng.pick(JOB_QUEUES);
    const element = elementNamed(++this.elements);
    const settle = this.ledgers.get(jobs)!.push([element]);
    client.send([commandOf(jobs.push(rng.pick(jobs.keys), element))], ({ outcome }) => {
      settle(outcome);
      next();
    });
  }

  private work(jobs: JobQueue, client: SimClient, rng: SimRng, next: () => void): void {
    const keys = rng.chance(0.5) ? jobs.keys : jobs.keys.toReversed();
    const settle = this.ledgers.get(jobs)!.pop(1);
    client.send([{ ...commandOf(rng.pick(jobs.pops(keys, rng.pick(TIMEOUTS)))), isBlocking: true }], (result) => {
      settle(result.outcome, elementsOf(result));
      next();
    });
    if (rng.chance(LEAVING)) this.parts.cluster.queue.after(rng.between(0, 5), () => client.close());
  }
}

function commandOf(words: readonly string[]): ClientCommand {
  return { words, steps: [], isCollection: true };
}

function elementsOf({ answers }: CommandResult): string[] {
  return answers.filter(isElement);
}

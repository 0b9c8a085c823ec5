// BullMQ jobs and plain writes under one prefix. The load continues through faults, and records what was acknowledged.
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { withRaw } from '../client-cases/target.js';
import { eventually, until } from './until.js';

export const QUEUE_PREFIX = 'shop:mail:';
const LISTS = Array.from({ length: 16 }, (_, i) => `${QUEUE_PREFIX}list:${i}`);
const WRITERS_PER_GATEWAY = 2;
const MAX_BACKLOG = 3;
const PAUSE_MS = { job: 50, write: 100 };
/** BullMQ repeats a job whose lock has expired, so no lock may expire during a fault. */
const LOCK_MS = 600_000;

const at = (port: number) => ({ prefix: 'shop', connection: { host: '127.0.0.1', port, retryStrategy: () => 200 } });

/** Adds jobs to further queues of the same application. They share no locks, so this is fast even across partitions. */
export async function fillOtherQueues(port: number, size: { queues: number; jobsEach: number }): Promise<void> {
  const queues = Array.from({ length: size.queues }, (_, i) => new Queue(`${i}-reports`, at(port)));
  try {
    for (let job = 0; job < size.jobsEach; job++) await Promise.all(queues.map((queue) => queue.add('print', {})));
  } finally {
    await Promise.all(queues.map((queue) => queue.close()));
  }
}

export class QueueLoad {
  readonly errors: string[] = [];
  readonly worker: Worker;
  /** While this is set, there are only jobs. */
  isQueueOnly = false;
  private readonly queue: Queue;
  private readonly loops: Promise<void>[];
  private readonly runs: number[] = [];
  private readonly acknowledged: string[] = [];
  private added = 0;
  private sent = 0;
  private isOver = false;

  constructor(private readonly ports: { readonly producer: number; readonly worker: number }) {
    this.queue = new Queue('mail', at(ports.producer)).on('error', (error) => this.note('queue', error));
    const options = { ...at(ports.worker), concurrency: 2, lockDuration: LOCK_MS };
    this.worker = new Worker('mail', async ({ data }) => void this.runs.push(data.number), options);
    this.worker.on('error', (error) => this.note('worker', error));
    const writers = (port: number) => Array.from({ length: WRITERS_PER_GATEWAY }, () => this.write(port));
    this.loops = [this.produce(), ...Object.values(ports).flatMap(writers)];
  }

  /** Waits for further jobs and writes. Every earlier job must then be complete, and nothing may be lost or doubled. */
  async check(): Promise<void> {
    const [jobs, writes] = [this.added + 2, this.acknowledged.length + LISTS.length];
    const numbers = Array.from({ length: jobs }, (_, i) => i);
    await eventually('the jobs are completed', async () => {
      const completed = new Set(await this.read('ZRANGE', `${QUEUE_PREFIX}completed`));
      const open = numbers.filter((number) => !completed.has(`job-${number}`));
      if (open.length > 0)
        throw new Error(`jobs ${open.join()} are open after: ${[...new Set(this.errors)].join('\n')}`);
    });
    expect(this.runs.filter((number) => number < jobs).toSorted((a, b) => a - b)).toEqual(numbers);
    await until('further writes are acknowledged', () => this.acknowledged.length >= writes);
    const acknowledged = [...this.acknowledged];
    const stored = (await Promise.all(LISTS.map((list) => this.read('LRANGE', list)))).flat();
    const distinct = new Set(stored);
    expect(acknowledged.filter((value) => !distinct.has(value))).toEqual([]);
    expect(stored).toHaveLength(distinct.size);
  }

  async stop(): Promise<void> {
    this.isOver = true;
    await Promise.all(this.loops);
    await Promise.all([this.worker.close(true), this.queue.close()]);
  }

  /** The job id makes it safe to repeat an addition whose outcome is unknown. */
  private async produce(): Promise<void> {
    for (; !this.isOver; await sleep(PAUSE_MS.job)) {
      if (this.added - this.runs.length >= MAX_BACKLOG) continue;
      await this.queue.add('send', { number: this.added }, { jobId: `job-${this.added}` }).then(
        () => this.added++,
        (error) => this.note('queue', error),
      );
    }
  }

  /** Never repeats a write. */
  private async write(port: number): Promise<void> {
    for (; !this.isOver; await sleep(PAUSE_MS.write))
      await withRaw(port, async (raw) => {
        for (; !this.isOver; await sleep(PAUSE_MS.write)) {
          if (this.isQueueOnly) continue;
          const number = this.sent++;
          const reply = await raw.run('RPUSH', LISTS[number % LISTS.length], String(number));
          if (typeof reply === 'number') this.acknowledged.push(String(number));
          else this.note('writer', reply);
        }
      }).catch((error) => this.note('writer', error));
  }

  private async read(command: string, key: string): Promise<string[]> {
    const reply = await withRaw(this.ports.worker, (raw) => raw.run(command, key, '0', '-1'));
    if (!Array.isArray(reply)) throw new Error(`${command} ${key}: ${String(reply)}`);
    return reply.map(String);
  }

  private note(client: string, error: unknown): void {
    this.errors.push(`${client}: ${String(error)}`);
  }
}

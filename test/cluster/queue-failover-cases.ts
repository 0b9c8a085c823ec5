// A job queue and a counting script keep working while NATS restarts, and while a storage node is killed.
import { mock } from 'node:test';
import { inspect } from 'node:util';
import { Queue, Worker } from 'bullmq';
import { withRaw } from '../client-cases/target.js';
import type { HyperCacheCluster } from '../support/hypercache.js';
import { rest } from '../support/rest-client.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually, until } from '../support/until.js';

const LIMIT_MS = 120_000;
const COUNT = "return redis.call('INCR', KEYS[1])";
/** The hash tag puts the counter and the queue in one partition. */
const COUNTER = '{jobs}counter';
const PREFIX = '{jobs}';
/** The jobs and script calls that must finish before and after the fault. */
const STEPS_AROUND = 200;

/** The store `default` must be safe, at QUORUM. The two gateways must have the default deadlines. The last case kills a node. */
export function queueFailoverCases(cluster: () => HyperCacheCluster, gateways: () => ServiceProcess[]): void {
  const port = (gateway: number): number => gateways()[gateway].ports.respPort;
  const run = (...words: string[]) => withRaw(port(0), (raw) => raw.run(...words));

  async function primaryOfCounter() {
    const slot = Number(await run('CLUSTER', 'KEYSLOT', COUNTER));
    const { body } = await rest(gateways()[0].ports.httpPort, 'GET', 'cluster/partitions');
    const { partitions } = JSON.parse(body) as { partitions: { primary: string }[] };
    const { primary } = partitions[Math.floor((slot * partitions.length) / 16_384)];
    return cluster().storageNodes.find(({ id }) => id === primary)!;
  }

  it.each([
    { fault: 'a restart of NATS', queueName: 'first', cause: () => cluster().nats.restart() },
    { fault: 'the loss of the primary', queueName: 'second', cause: async () => (await primaryOfCounter()).kill() },
  ])(
    '$fault fails no script and no job on a safe store at QUORUM, and runs none twice',
    async ({ queueName, cause }) => {
      await eventually('writes reach a majority', async () => expect(await run('SET', COUNTER, '0')).toBe('OK'));
      const errors: unknown[] = [];
      const warn = mock.method(console, 'warn', (text) => errors.push(text));
      const at = (gateway: number) => ({ prefix: PREFIX, connection: { host: '127.0.0.1', port: port(gateway) } });
      const [processed, counts]: unknown[][] = [[], []];
      const queue = new Queue(queueName, at(0)).on('error', (error) => errors.push(error));
      const worker = new Worker(queueName, async ({ data }) => void processed.push(data.number), {
        ...at(1),
        concurrency: 8,
      });
      worker.on('error', (error) => errors.push(error)).on('failed', (_, error) => errors.push(error));
      const load = { isOver: false, added: 0 };
      const produce = async (): Promise<void> => {
        while (!load.isOver) await queue.add('job', { number: ++load.added }).catch((error) => errors.push(error));
      };
      const count = (gateway: number) =>
        withRaw(port(gateway), async (raw) => {
          while (!load.isOver) {
            raw.send('EVAL', COUNT, '1', COUNTER);
            const [reply] = await raw.replies(1, LIMIT_MS);
            counts.push(Buffer.from(reply).toString());
          }
        });
      const progress = (): Promise<void> => {
        const [jobs, calls] = [processed.length + STEPS_AROUND, counts.length + STEPS_AROUND];
        return until('jobs and scripts finish', () => processed.length > jobs && counts.length > calls, LIMIT_MS / 2);
      };
      const loops = [produce(), produce(), count(0), count(1)];
      try {
        await progress();
        await cause();
        await progress();
        load.isOver = true;
        await Promise.all(loops);
        await until(
          'all jobs are completed',
          async () => (await queue.getCompletedCount()) >= load.added || errors.length > 0,
          LIMIT_MS / 2,
        );
      } finally {
        load.isOver = true;
        await Promise.allSettled(loops);
        await Promise.all([worker.close(), queue.close()]).finally(() => warn.mock.restore());
        // These hold even after a missed deadline.
        expect(errors.map((error) => inspect(error))).toEqual([]);
        expect(processed).toEqual([...new Set(processed)]);
        expect(counts.toSorted()).toEqual(counts.map((_, i) => `:${i + 1}\r\n`).toSorted());
      }
      expect(processed.toSorted((a, b) => Number(a) - Number(b))).toEqual(
        Array.from({ length: load.added }, (_, i) => i + 1),
      );
      expect(await run('GET', COUNTER)).toBe(String(counts.length));
    },
    2 * LIMIT_MS,
  );
}

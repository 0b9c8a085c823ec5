// BullMQ with its default settings. Producers use the first gateway, and workers the last.
import { mock } from 'node:test';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';
import { until } from '../support/until.js';
import type { AskTarget } from './target.js';

const JOBS = 16;
/** Across partitions, one job takes dozens of round trips, which a busy machine makes slow. */
const LIMIT_MS = 60_000;

export function bullmqCases(target: AskTarget): void {
  // A new store keeps keys that begin with `bull:` in one partition. Any other prefix spreads them.
  describe.each([
    ['the default prefix', {}],
    ['a custom prefix', { prefix: 'custom' }],
  ])('BullMQ with %s', (_, naming) => {
    const opened = [];
    const errors = [];
    let warn;
    beforeEach(() => {
      // BullMQ would warn of a store that evicts.
      warn = mock.method(console, 'warn', (text) => errors.push(text));
    });
    afterEach(async () => {
      await Promise.all(opened.splice(0).map((each) => each.close())).finally(() => warn.mock.restore());
      expect(errors.splice(0)).toEqual([]);
    });

    const at = (gateway: number) => ({
      ...naming,
      connection: { host: '127.0.0.1', port: target().respPorts.at(gateway) },
    });
    function open(instance) {
      opened.push(instance);
      return instance.on('error', (error) => errors.push(error));
    }

    /** Collects the events of a queue from its first one on. */
    function eventsOf(name: string) {
      const events = open(new QueueEvents(name, { ...at(0), lastEventId: '0' }));
      const seen = [];
      for (const type of ['delayed', 'active', 'progress', 'completed', 'failed']) {
        events.on(type, (event) => seen.push({ type, ...event }));
      }
      const ofType = (wanted: string) => seen.filter(({ type }) => type === wanted);
      const untilSeen = (type: string, count: number) =>
        until(`${count} jobs are ${type}`, () => errors.length > 0 || ofType(type).length >= count, LIMIT_MS);
      return { seen, ofType, untilSeen };
    }

    it(
      'processes each job once, with concurrent workers at every gateway',
      async () => {
        const queue = open(new Queue('plain', at(0)));
        const { ofType, untilSeen } = eventsOf('plain');
        const processed = [];
        const double = async ({ data }) => {
          processed.push(data);
          return 2 * data;
        };
        for (const gateway of [0, -1]) open(new Worker('plain', double, { ...at(gateway), concurrency: 4 }));
        const numbers = Array.from({ length: JOBS }, (_each, i) => i + 1);
        const jobs = await Promise.all([
          queue.addBulk(numbers.slice(0, JOBS / 2).map((data) => ({ name: 'double', data }))),
          ...numbers.slice(JOBS / 2).map((data) => queue.add('double', data)),
        ]);
        await untilSeen('completed', JOBS);
        expect(processed.toSorted((a, b) => a - b)).toEqual(numbers);
        expect(new Map(ofType('completed').map(({ jobId, returnvalue }) => [jobId, returnvalue]))).toEqual(
          new Map(jobs.flat().map(({ id, data }) => [id, 2 * data])),
        );
        expect(await queue.getJobCounts()).toMatchObject({ completed: JOBS, waiting: 0, active: 0, failed: 0 });
      },
      2 * LIMIT_MS,
    );

    it('runs a delayed job when it is due or promoted', async () => {
      const queue = open(new Queue('delays', at(0)));
      const { ofType, untilSeen } = eventsOf('delays');
      open(new Worker('delays', async ({ name }) => name, at(-1)));
      const later = await queue.add('later', {}, { delay: 3_600_000 });
      const soon = await queue.add('soon', {}, { delay: 100 });
      await untilSeen('completed', 1);
      expect((await queue.getJob(soon.id)).processedOn).toBeGreaterThanOrEqual(soon.timestamp + 100);
      expect(await later.getState()).toBe('delayed');
      await later.promote();
      await untilSeen('completed', 2);
      expect(ofType('completed').map(({ returnvalue }) => returnvalue)).toEqual(['soon', 'later']);
    });

    it('retries with backoff until a job succeeds or has no attempts left', async () => {
      const queue = open(new Queue('retries', at(0)));
      const { seen, untilSeen } = eventsOf('retries');
      const processor = async (job) => {
        if (job.attemptsMade < job.data.failures) throw new Error(`failure ${job.attemptsMade + 1}`);
        await job.updateProgress(100);
        return 'done';
      };
      open(new Worker('retries', processor, at(-1)));
      const options = { attempts: 3, backoff: { type: 'exponential', delay: 20 } };
      const flaky = await queue.add('flaky', { failures: 2 }, options);
      const broken = await queue.add('broken', { failures: 3 }, options);
      await Promise.all([untilSeen('completed', 1), untilSeen('failed', 1)]);
      const typesOf = ({ id }) => seen.filter(({ jobId }) => jobId === id).map(({ type }) => type);
      const attempts = ['active', 'delayed', 'active', 'delayed', 'active'];
      expect(typesOf(flaky)).toEqual([...attempts, 'progress', 'completed']);
      expect(typesOf(broken)).toEqual([...attempts, 'failed']);
      expect(await queue.getJob(flaky.id)).toMatchObject({ attemptsMade: 3, returnvalue: 'done', progress: 100 });
      expect(await queue.getFailed()).toMatchObject([{ id: broken.id, attemptsMade: 3, failedReason: 'failure 3' }]);
    });

    it('runs a flow over two queues from its leaves to its root', async () => {
      const { ofType, untilSeen } = eventsOf('totals');
      const sum = async (job) => Object.values(await job.getChildrenValues()).reduce((a, b) => a + b, job.data.value);
      for (const name of ['parts', 'totals']) open(new Worker(name, sum, at(-1)));
      const part = (value: number, children = []) => ({ name: 'part', queueName: 'parts', data: { value }, children });
      const { job } = await open(new FlowProducer(at(0))).add({
        name: 'total',
        queueName: 'totals',
        data: { value: 1 },
        children: [part(20), part(300, [part(4_000), part(50_000)])],
      });
      await untilSeen('completed', 1);
      expect(ofType('completed')).toMatchObject([{ jobId: job.id, returnvalue: 54_321 }]);
      expect(await job.getDependenciesCount()).toMatchObject({ processed: 2, unprocessed: 0 });
    });
  });
}

// Job queues and scripts at the sizes that production has. Producers use the first gateway, and workers the last.
import { mock } from 'node:test';
import BeeQueue from 'bee-queue';
import Bull from 'bull';
import { Queue, Worker } from 'bullmq';
import { withRaw } from './target.js';
import { explorationSize } from '../support/long-run.js';
import { RawConnection } from '../support/raw-connection.js';
import { eventually, until } from '../support/until.js';

const LIMIT_MS = 360_000;
const BULLMQ_JOBS = explorationSize({ short: 5_000, long: 50_000 });
/** The keys of this queue are in several partitions, so a cluster runs few of its jobs in a second. */
const BEE_JOBS = explorationSize({ short: 100, long: 1_000 });
const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
const sorted = (values: number[]): number[] => values.toSorted((a, b) => a - b);

/** Sends one command, and waits for its reply for longer than any script may run. */
async function slowly(port: number, ...words: string[]): Promise<string> {
  const raw = await RawConnection.open(port);
  try {
    raw.send(...words);
    return Buffer.from((await raw.replies(1, LIMIT_MS))[0]).toString();
  } finally {
    raw.socket.destroy();
  }
}

/** Empties the server before each test. Afterwards, it closes what `open` was given, and expects no error from it. */
function useEmptyServer(ports: () => number[]) {
  const at = (gateway: number) => ({ host: '127.0.0.1', port: ports().at(gateway) });
  const opened = [];
  const errors = [];
  const open = (instance) => (opened.push(instance), instance.on('error', (error) => errors.push(error)));
  let warn;
  beforeEach(async () => {
    warn = mock.method(console, 'warn', (text) => errors.push(text));
    await slowly(ports()[0], 'FLUSHALL');
  });
  afterEach(async () => {
    await Promise.all(opened.splice(0).map((each) => each.close())).finally(() => warn.mock.restore());
    expect(errors.splice(0)).toEqual([]);
  });

  return { at, open, errors };
}

export function bulkJobCases(ports: () => number[]): void {
  const { at, open } = useEmptyServer(ports);

  it(
    `lets BullMQ add and drain ${BULLMQ_JOBS} jobs`,
    async () => {
      const producer = open(new Queue('large', { connection: at(0) }));
      const other = open(new Queue('large', { connection: at(-1) }));
      await producer.addBulk(numbers(BULLMQ_JOBS).map((data) => ({ name: 'job', data })));
      expect(await other.getWaitingCount()).toBe(BULLMQ_JOBS);
      const worker = open(new Worker('large', null, { connection: at(-1) }));
      const first = await worker.getNextJob('token');
      await first.moveToCompleted('done', 'token', false);
      await other.drain();
      expect(await producer.getJobCounts()).toMatchObject({ waiting: 0, completed: 1 });
      expect([first.data, await producer.getJob(String(BULLMQ_JOBS))]).toEqual([0, undefined]);
    },
    LIMIT_MS,
  );
}

export function longScriptCases(ports: () => number[]): void {
  const { at, open, errors } = useEmptyServer(ports);

  it(
    'lets Bull add jobs in bulk and find its worker',
    async () => {
      const [producer, worker] = [0, -1].map((gateway) => open(new Bull('bulk', { redis: at(gateway) })));
      const processed = [];
      await producer.addBulk(numbers(1_000).map((number) => ({ data: { number } })));
      void worker.process(8, async ({ data }) => void processed.push(data.number));
      await until('all jobs are processed', () => processed.length >= 1_000 || errors.length > 0, LIMIT_MS);
      expect(sorted(processed)).toEqual(numbers(1_000));
      await eventually('the worker is listed', async () => expect(await producer.getWorkers()).toHaveLength(1));
    },
    LIMIT_MS,
  );

  it(
    `lets bee-queue save ${BEE_JOBS} jobs at once`,
    async () => {
      const producer = open(new BeeQueue('all', { redis: at(0), isWorker: false, getEvents: false }));
      const worker = open(new BeeQueue('all', { redis: at(-1), getEvents: false }));
      const processed = [];
      worker.process(4, async ({ data }) => void processed.push(data));
      await producer.ready();
      const failures = await producer.saveAll(numbers(BEE_JOBS).map((number) => producer.createJob({ number })));
      expect([...failures.values()]).toEqual([]);
      await until('all jobs are processed', () => processed.length >= BEE_JOBS || errors.length > 0, LIMIT_MS);
      expect(sorted(processed.map(({ number }) => number))).toEqual(numbers(BEE_JOBS));
    },
    LIMIT_MS,
  );

  it(
    'runs scripts that write 20,000 keys, and sweep a part of them',
    async () => {
      const fill = "for i = 1, 20000 do redis.call('SET', 'site' .. i % 4 .. ':' .. i, i) end";
      const sweep = `local at, n = 0, 0
      repeat
        local page = redis.call('SCAN', at, 'MATCH', 'site1:*')
        for _, key in ipairs(page[2]) do n = n + redis.call('DEL', key) end
        at = tonumber(page[1])
      until at == 0
      return n`;
      await slowly(ports()[0], 'EVAL', fill, '0');
      const port = ports().at(-1);
      expect([await slowly(port, 'EVAL', sweep, '0'), await slowly(port, 'DBSIZE')]).toEqual([
        ':5000\r\n',
        ':15000\r\n',
      ]);
    },
    LIMIT_MS,
  );

  it(
    'ends an endless script with an error and without a change',
    async () => {
      const reply = await slowly(ports()[0], 'EVAL', "redis.call('SET', KEYS[1], 1) while true do end", '1', 'a');
      expect([reply, await slowly(ports().at(-1), 'EXISTS', 'a')]).toEqual([
        expect.stringMatching(/^-ERR .*max_run_ms/),
        ':0\r\n',
      ]);
    },
    LIMIT_MS,
  );
}

/** Fails each test of the current `describe` during which a node is marked down. */
export function expectNoNodeDown(ports: () => number[]): void {
  const failures = async () =>
    JSON.stringify(await withRaw(ports()[0], (raw) => raw.run('CLUSTER', 'EVENTS', 'COUNT', '1000'))).match(
      /NodeDown/g,
    );
  // The events of an earlier case stay in the list, and must fail only that case.
  let earlierFailures;
  beforeEach(async () => void (earlierFailures = await failures()));
  afterEach(async () => expect(await failures()).toEqual(earlierFailures));
}

export function lockKeepingCases(ports: () => number[]): void {
  useEmptyServer(ports);

  it(
    'keeps the locks of a script across partitions while it computes',
    async () => {
      const source =
        "redis.call('INCR', KEYS[1]) for i = 1, 2e8 do end return redis.call('INCR', KEYS[2]) + redis.call('INCR', KEYS[1])";
      expect(await slowly(ports()[0], 'EVAL', source, '2', 'a', 'b')).toBe(':3\r\n');
    },
    LIMIT_MS,
  );
}

export function killCases(ports: () => number[]): void {
  useEmptyServer(ports);

  it.each([
    ['SCRIPT', 'blocks a storage node', ['a'], ''],
    ['SCRIPT', 'blocks a gateway', ['a', 'b'], ''],
    ['SCRIPT', 'keeps calling other partitions', ['a', 'b'], "redis.call('GET', keys[2])"],
    ['FUNCTION', 'blocks a storage node', ['a'], ''],
  ])(
    'stops code with %s KILL that has written and %s',
    async (container, _, keys, loop) => {
      const body = `redis.call('SET', keys[1], 1) while true do ${loop} end`;
      const library = `#!lua name=endless\nredis.register_function('endless', function(keys) ${body} end)`;
      await slowly(ports()[0], 'FUNCTION', 'LOAD', 'REPLACE', library);
      const call = container === 'SCRIPT' ? ['EVAL', `local keys = KEYS ${body}`] : ['FCALL', 'endless'];
      const reply = slowly(ports()[0], ...call, String(keys.length), ...keys);
      await eventually('the code is killed', async () =>
        expect(await slowly(ports()[1], container, 'KILL')).toBe('+OK\r\n'),
      );
      expect([await reply, await slowly(ports()[1], 'EXISTS', 'a')]).toEqual([
        expect.stringMatching(/^-ERR Script killed/),
        ':0\r\n',
      ]);
    },
    LIMIT_MS,
  );
}

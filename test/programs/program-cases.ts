// Debian's Python, Ruby and PHP programs with their default settings. Producers use the first gateway. Each queue has a
// worker at the last gateway, and one at the first.
import { spawnSync } from 'node:child_process';
import { withRaw } from '../client-cases/target.js';
import { Program } from './program.js';

/** Debian's modules are not visible to another Python on the PATH. */
export const PYTHON = '/usr/bin/python3';
const WORKER_GATEWAYS = [-1, 0];
const LIMIT_MS = 180_000;
const SESSION = { clients: 6, requestsPerClient: 25, attempts: 200 };

const succeeds = (command: string, ...args: string[]): boolean => spawnSync(command, args).status === 0;

export const PROGRAM_PREREQUISITES = [
  'sidekiq',
  { name: 'php-redis', isPresent: succeeds('php', '--ri', 'redis') },
  { name: 'Celery, RQ and django-redis', isPresent: succeeds(PYTHON, '-c', 'import celery, rq, django_redis') },
];

const range = (length: number, from = 0): number[] => Array.from({ length }, (_, i) => from + i);

/** Workers log a server's error and continue, so correct results alone would hide it. */
function expectHealthy(workers: Program[], clientError: RegExp): void {
  for (const { output, isRunning } of workers) {
    expect(output).not.toMatch(clientError);
    expect(isRunning).toBe(true);
  }
}

/** Empties the server before each test, and stops the test's programs after it. */
function usePrograms(respPorts: () => readonly number[]) {
  const programs: Program[] = [];
  const portOf = (gateway: number): number => respPorts().at(gateway)!;
  const urlOf = (gateway: number): string => `redis://127.0.0.1:${portOf(gateway)}`;
  const redis = (...words: string[]) => withRaw(portOf(0), (raw) => raw.run(...words));

  function start(gateway: number, command: string[], environment = {}): Program {
    const program = new Program(command, { REDIS_URL: urlOf(gateway), ...environment });
    programs.push(program);
    return program;
  }

  async function startWorkers(commandOf: (index: number) => string[], ready: RegExp): Promise<Program[]> {
    const workers = WORKER_GATEWAYS.map((gateway, index) => start(gateway, commandOf(index)));
    await Promise.all(workers.map((worker) => worker.untilPrinted(ready)));
    return workers;
  }

  beforeEach(async () => expect(await redis('FLUSHALL')).toBe('OK'));
  afterEach(() => Promise.all(programs.splice(0).map((program) => program.stop())));

  return { portOf, urlOf, redis, start, startWorkers };
}

/** Celery, and the redis-py client on which it is built. */
export function celeryAndRedisPyCases(respPorts: () => readonly number[]): void {
  const { urlOf, start, startWorkers } = usePrograms(respPorts);

  it(
    'Celery runs tasks, groups, chords, chains and retries',
    async () => {
      const celery = [PYTHON, '-m', 'celery', '--app', 'celery_app', 'worker', '--loglevel', 'INFO', '--hostname'];
      const workers = await startWorkers((index) => [...celery, `worker@${index}`], / ready\./);
      expect(await start(0, [PYTHON, 'celery_app.py']).result()).toEqual({
        single: 3,
        group: range(50).map((i) => 2 * i),
        chord: 1_275,
        chain: 433,
        retries: 2,
        failure: "ValueError('failed')",
        workers: ['worker@0', 'worker@1'],
      });
      expectHealthy(workers, /redis\.exceptions|ResponseError|Connection to broker lost/);
    },
    LIMIT_MS,
  );

  it(
    'redis-py uses Bloom filters',
    async () => {
      expect(await start(0, [PYTHON, 'bloom_app.py', urlOf(0), urlOf(-1)]).result()).toEqual({
        created: true,
        added: [1, 0],
        many: [0, 1, 1],
        inserted: [0, 1],
        exists: 1,
        info: [8, 2, 4, 3],
        copied: [1, 1, 0],
      });
    },
    LIMIT_MS,
  );

  it(
    'redis-py uses time series',
    async () => {
      const heat = { kind: 'heat' };
      expect(await start(0, [PYTHON, 'series_app.py', urlOf(0), urlOf(-1)]).result()).toEqual({
        added: [1, 2, 2],
        piped: [11, 12],
        total: [0, 3.5],
        ranges: [
          [
            [0, 2],
            [10, 5],
          ],
          [[12, 4]],
        ],
        keys: ['attic', 'hall'],
        newest: [{ attic: [heat, 2, 9] }, { hall: [heat, 12, 4] }],
        grouped: [
          {
            'kind=heat': [
              {},
              [
                [1, 9.5],
                [2, 11],
              ],
            ],
          },
        ],
        reversed: [{ attic: [{}, [[2, 9]]] }, { hall: [{}, [[12, 4]]] }],
        info: [4, 60000, heat, [['total', 10, 'SUM', 0]], 'last'],
        removed: [true, 2],
      });
    },
    LIMIT_MS,
  );

  it(
    'redis-py reads and changes JSON documents',
    async () => {
      const { plain, cluster, ...rest } = (await start(0, [PYTHON, 'json_app.py']).result()) as Record<string, unknown>;
      expect(plain).toEqual({
        absent: null,
        exact: true,
        sums: [3, 3.5],
        appended: [3],
        inserted: 4,
        index: 1,
        popped: { c: null },
        trimmed: 2,
        length: 3,
        toggled: false,
        type: 'array',
        cleared: 1,
        deleted: 1,
        names: ['z', 'name', 'tags', 'on', 'inner'],
        measured: true,
        document: { z: 3, name: 'é!', tags: ['a', 'b'], on: false, inner: {} },
      });
      expect(cluster ?? plain).toEqual(plain);
      expect(rest).toEqual({ several: [[3], null, [3]], transaction: [true, 4, [1]] });
    },
    LIMIT_MS,
  );
}

/** RQ, Sidekiq, Django and PHP. */
export function frameworkCases(respPorts: () => readonly number[]): void {
  const { portOf, urlOf, redis, start, startWorkers } = usePrograms(respPorts);

  it(
    'RQ runs jobs once, with dependencies, schedules and retries',
    async () => {
      const workerAt = (gateway: number) => ['rq', 'worker', '--with-scheduler', '--url', urlOf(gateway)];
      const workers = await startWorkers((index) => workerAt(WORKER_GATEWAYS[index]), /Listening on/);
      expect(await start(0, [PYTHON, 'rq_app.py']).result()).toEqual({
        squares: range(20).map((i) => i * i),
        dependent: 2_470,
        scheduled: 400,
        retried: 3,
        runs: range(21),
        failed: ['broken'],
        queued: 0,
        workers: 2,
      });
      expectHealthy(workers, /redis\.exceptions|Warning|Could not connect/);
    },
    LIMIT_MS,
  );

  it(
    'Sidekiq runs jobs once, with schedules and dead jobs',
    async () => {
      const workers = await startWorkers(() => ['sidekiq', '--require', './sidekiq_app.rb'], /Upgrade to Sidekiq Pro/);
      expect(await start(0, ['ruby', 'sidekiq_app.rb']).result()).toEqual({
        runs: range(101),
        dead: ['broken'],
        processed: 102,
        failed: 1,
        queued: 0,
        workers: 2,
      });
      expectHealthy(workers, /Redis::\w+Error| ERROR: /);
    },
    LIMIT_MS,
  );

  it(
    'django-redis stores many keys, locks, and loses none of 400 concurrent increments',
    async () => {
      expect(await start(0, [PYTHON, 'django_app.py', urlOf(0), urlOf(-1)]).result()).toEqual({
        items: range(50),
        counts: range(400, 1),
        counter: 400,
        guarded: 40,
        deleted: 50,
        left: ['counter', 'guarded'],
      });
    },
    LIMIT_MS,
  );

  /** Starts PHP's web server with four processes, and returns the URL of the page. */
  async function startPhp(gateway: number): Promise<string> {
    const settings = [
      'session.save_handler=redis',
      `session.save_path=tcp://127.0.0.1:${portOf(gateway)}`,
      'redis.session.locking_enabled=1',
    ];
    const command = ['php', ...settings.flatMap((setting) => ['-d', setting]), '-S', '127.0.0.1:0'];
    const server = start(gateway, command, { PHP_CLI_SERVER_WORKERS: '4' });
    return `${(await server.untilPrinted(/http:\/\/127\.0\.0\.1:\d+(?=\))/))[0]}/session.php`;
  }

  it(
    'PHP loses no update of a session under concurrent requests',
    async () => {
      const pages = await Promise.all([0, -1].map(startPhp));
      const counts = await Promise.all(
        range(SESSION.clients).map(async (client) => {
          const own = [];
          while (own.length < SESSION.requestsPerClient) own.push(await countRequest(pages[client % 2]));
          return own;
        }),
      );
      const total = SESSION.clients * SESSION.requestsPerClient;
      expect(counts.flat().toSorted((a, b) => a - b)).toEqual(range(total, 1));
      expect(await redis('GET', 'PHPREDIS_SESSION:shared')).toBe(`count|i:${total};`);
      expect(await redis('KEYS', '*')).toEqual(['PHPREDIS_SESSION:shared']);
    },
    LIMIT_MS,
  );
}

/** By default, php-redis waits only 20 ms for a session's lock. The request is then repeated, as it must be with Redis. */
async function countRequest(page: string): Promise<number> {
  for (let attempt = 0; attempt < SESSION.attempts; attempt++) {
    const response = await fetch(page, { headers: { cookie: 'PHPSESSID=shared' } });
    const body = await response.text();
    if (response.ok) return Number(body);
    expect(body).toContain('Acquire of session lock was not successful');
  }
  throw new Error(`the session stayed locked for ${SESSION.attempts} requests`);
}

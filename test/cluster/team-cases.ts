// Two teams share a cluster. Their programs get only the URL that `hypercache stores create` prints, and use the same names.
import { randomBytes } from 'node:crypto';
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { withRaw } from '../client-cases/target.js';
import { PROGRAM_PREREQUISITES, PYTHON } from '../programs/program-cases.js';
import { Program } from '../programs/program.js';
import { PATIENCE_MS } from '../support/patience.js';
import { describeWith } from '../support/prerequisites.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

const LIMIT_MS = 4 * PATIENCE_MS;
/** Enough keys for every storage node to lead some. */
const KEYS = Array.from({ length: 32 }, (_, i) => `key${i}`);
const CELERY = [PYTHON, '-m', 'celery', '--app', 'team_app', 'worker', '--pool', 'solo', '--without-mingle'];
const ignore = (): void => undefined;

const hypercache = (...args: string[]) =>
  promisify(execFile)(process.execPath, [join(ROOT, 'dist/apps/cli/src/main.js'), ...args]);

/** The connections and workers of a team. They stay open through all faults. */
class Team {
  readonly ioredis: Redis;
  readonly queue: Queue;
  private readonly nodeRedis: ReturnType<typeof createClient>;
  private readonly listener: Redis;
  private readonly worker: Worker;
  private readonly programs: Program[];
  private readonly messages: string[] = [];
  private readonly jobs: string[] = [];
  private readonly rounds: string[] = [];

  constructor(
    readonly name: string,
    readonly url: string,
  ) {
    this.ioredis = new Redis(url).on('error', ignore);
    this.nodeRedis = createClient({ url }).on('error', ignore);
    this.listener = new Redis(url).on('error', ignore).on('message', (_, text) => this.messages.push(text));
    this.queue = new Queue('jobs', { connection: { url } }).on('error', ignore);
    this.worker = new Worker('jobs', async (job) => void this.jobs.push(job.name), { connection: { url } });
    this.worker.on('error', ignore);
    this.programs = [
      this.start(...CELERY, '--hostname', `worker@${name}`),
      this.start('sidekiq', '--concurrency', '1', '--require', './sidekiq_app.rb'),
    ];
  }

  async connect(): Promise<void> {
    await Promise.all([this.nodeRedis.connect(), this.listener.subscribe('news')]);
  }

  /** Uses every client once, and expects the results of this team's rounds and of no others. */
  async work(): Promise<void> {
    const { name, ioredis, nodeRedis, rounds } = this;
    const round = rounds.push(`${name}${rounds.length}`);
    const text = rounds[round - 1];
    for (const key of KEYS) expect(await ioredis.append(key, name)).toBe(round * name.length);
    await until('node-redis is connected', () => nodeRedis.isReady, PATIENCE_MS);
    expect(await nodeRedis.mGet(KEYS)).toEqual(KEYS.map(() => name.repeat(round)));
    const isListening = async () => expect(await nodeRedis.pubSubNumSub('news')).toEqual({ news: 1 });
    await eventually('the listener has subscribed', isListening, PATIENCE_MS);
    expect(await nodeRedis.publish('news', text)).toBe(1);
    await this.queue.add(text, {});
    await ioredis.lpush('queue:default', JSON.stringify({ class: 'Record', args: [text], jid: text }));
    const caller = this.start(PYTHON, 'team_app.py');
    this.programs.push(caller);
    expect(await caller.result()).toEqual({ tasks: round, workers: [`worker@${name}`] });
    const results = async () => [this.messages, this.jobs, await ioredis.lrange('runs', 0, -1)];
    await until('all have arrived', async () => (await results()).every(({ length }) => length >= round), PATIENCE_MS);
    expect(await results()).toEqual([rounds, rounds, rounds]);
    for (const { output } of this.programs) expect(output).not.toMatch(/NOPERM|no permissions/);
  }

  async stop(): Promise<void> {
    for (const client of [this.ioredis, this.listener]) client.disconnect();
    if (this.nodeRedis.isOpen) this.nodeRedis.destroy();
    await Promise.all([this.worker.close(true), this.queue.close(), ...this.programs.map((each) => each.stop())]);
  }

  private start(...command: string[]): Program {
    return new Program(command, { REDIS_URL: this.url });
  }
}

/** `declareFaults` declares cases that run while the teams are connected. They must end with a storage node killed. */
export function teamCases(gateways: () => readonly ServiceProcess[], declareFaults: () => void): void {
  const ports = () => gateways().map((gateway) => gateway.ports.respPort);
  const teams: Team[] = [];
  const run = (...words: string[]) => withRaw(ports()[0], (raw) => raw.run(...words));
  const createAt = (gateway: number, ...args: string[]) =>
    hypercache('stores', 'create', ...args, '--gateways', `127.0.0.1:${ports()[gateway]}`);
  /** The other cases need no login, so `default` has a password only meanwhile. */
  const create = (gateway: number, ...args: string[]) =>
    withRaw(ports()[gateway], async (raw) => {
      expect(await raw.run('CONFIG', 'SET', 'requirepass', 'secret')).toBe('OK');
      try {
        return await createAt(gateway, ...args, '--password', 'secret');
      } finally {
        expect(await raw.run('CONFIG', 'SET', 'requirepass', '')).toBe('OK');
        const isOpen = async (port: number) => expect(await withRaw(port, (other) => other.run('PING'))).toBe('PONG');
        await eventually('no gateway needs a login', () => Promise.all(ports().map(isOpen)), PATIENCE_MS);
      }
    });
  const workAll = () => Promise.all(teams.map((team) => team.work()));
  afterAll(() => Promise.all(teams.map((team) => team.stop())));

  it(
    'lets a team look after its store with the printed URL',
    async () => {
      const { stdout, stderr } = await create(0, 'orders', '--maxmemory', '4mb', '--user', 'orders');
      expect(stderr).toContain('load balancer');
      const url = stdout.trim();
      const { username, password } = new URL(url);
      const folder = mkdtempSync(join(tmpdir(), 'hc-team-'));
      const file = join(folder, 'orders.backup');
      const team = new Redis(url).on('error', ignore);
      const env = { REDIS_URL: url, MODEL_FILE: join(folder, 'orders.json') };
      let example: ReturnType<typeof spawn> | undefined;
      try {
        expect(await team.call('STORE', 'ALTER', 'orders', 'TOGETHER', 'order:')).toBe('OK');
        await team.hset('order:1', 'status', 'open');
        const login = ['--gateways', url];
        expect((await hypercache('backup', file, ...login)).stdout).toMatch(/^Backed up 1 key, 1 store.* paused for/);
        await team.hset('order:1', 'status', 'lost');
        expect((await hypercache('restore', file, '--overwrite', ...login)).stdout).toContain('Restored 1 key');

        expect(await team.call('STORE', 'ALTER', 'orders', 'CHANGES', 'values')).toBe('OK');
        let output = '';
        example = spawn(process.execPath, [join(ROOT, 'examples/read-model/main.js')], { env });
        example.stdout!.on('data', (chunk) => (output += chunk));
        await until('the example has copied the order', () => output.includes('open=1'), PATIENCE_MS);
        await team.hset('order:1', 'status', 'paid');
        await until('the example has followed the feed', () => output.includes('paid=1'), PATIENCE_MS);
        expect(await team.call('HOTKEYS')).toEqual([expect.arrayContaining(['order:1', 'orders'])]);
        expect(await team.call('STORE', 'ADVICE')).toEqual([]);

        const headers = { authorization: `Basic ${btoa(`${username}:${password}`)}` };
        const base = `http://127.0.0.1:${gateways()[0].ports.httpPort}/api/v1`;
        expect(await run('CONFIG', 'SET', 'slowlog-log-slower-than', '0')).toBe('OK');
        await Promise.all([run('GET', 'SECRET'), team.get('own')]);
        const slowLog = await (await fetch(`${base}/cluster/slowlog?count=100`, { headers })).text();
        expect([slowLog.includes('"own"'), slowLog.includes('SECRET')]).toEqual([true, false]);
        const raising = { method: 'PATCH', headers: { ...headers, 'content-type': 'application/json' } };
        expect((await fetch(`${base}/stores/orders`, { ...raising, body: '{"memory_limit_bytes":0}' })).status).toBe(
          403,
        );
      } finally {
        example?.kill();
        team.disconnect();
        rmSync(folder, { recursive: true, force: true });
        await run('CONFIG', 'SET', 'slowlog-log-slower-than', 'default');
        await run('ACL', 'DELUSER', 'orders');
        await run('STORE', 'DROP', 'orders');
      }
    },
    LIMIT_MS,
  );

  describeWith(PROGRAM_PREREQUISITES, 'two teams', () => {
    it(
      'use ioredis, node-redis, redis-py, BullMQ, Celery and Sidekiq from their printed URLs',
      async () => {
        await expect(createAt(0, 'shop', '--user', 'shop')).rejects.toThrow('CONFIG SET requirepass');
        for (const [gateway, name] of ['billing', 'shop'].entries()) {
          const { stdout, stderr } = await create(gateway, name, '--maxmemory', '4mb', '--user', name);
          expect(stdout).toMatch(new RegExp(`^redis://${name}:[0-9a-f]{40}@127\\.0\\.0\\.1:${ports()[gateway]}\\n$`));
          expect(stderr).toContain(`Created the store ${name} and the user ${name}.`);
          teams.push(new Team(name, stdout.trim()));
        }
        await Promise.all(teams.map((team) => team.connect()));
        await workAll();
        for (const { queue, ioredis } of teams) {
          expect(await queue.getWorkersCount()).toBe(1);
          expect(await ioredis.config('GET', 'maxmemory')).toEqual(['maxmemory', String(4 * 1024 * 1024)]);
        }
      },
      LIMIT_MS,
    );

    it('cannot raise their limits or rights, and are not overwritten', async () => {
      const { ioredis } = teams[0];
      for (const line of ['STORE ALTER billing MAXMEMORY 0', 'CONFIG SET maxmemory 0', 'ACL SETUSER billing +@all']) {
        const [name, ...args] = line.split(' ');
        await expect(ioredis.call(name, ...args)).rejects.toThrow(/^NOPERM/);
      }
      const before = await Promise.all([run('ACL', 'LIST'), run('STORE', 'LIST')]);
      await expect(create(0, 'other', '--user', 'shop')).rejects.toThrow("the user 'shop' exists already");
      await expect(create(0, 'shop', '--user', 'other')).rejects.toThrow('confined to the name shop: shop.');
      await expect(create(0, 'default', '--user', 'other')).rejects.toThrow('No user was created.');
      expect(await Promise.all([run('ACL', 'LIST'), run('STORE', 'LIST')])).toEqual(before);
    });
  });

  declareFaults();

  describeWith(PROGRAM_PREREQUISITES, 'the two teams', () => {
    it(
      'keep working after a failover and a reconnect',
      async () => {
        expect(await run('CLUSTER', 'MEMBERS')).toContainEqual(expect.arrayContaining(['storage-node', 'down']));
        for (const { name } of teams) expect(await run('CLIENT', 'KILL', 'USER', name)).toBeGreaterThan(5);
        await workAll();
        expect(await run('EXISTS', 'tasks', 'runs', 'bull:jobs:id')).toBe(0);
      },
      LIMIT_MS,
    );

    it(
      'learn no name of an unavailable store from any route that reads',
      async () => {
        const base = `http://127.0.0.1:${gateways()[0].ports.httpPort}`;
        const { username, password } = new URL(teams[0].url);
        const headers = { authorization: `Basic ${btoa(`${username}:${password}`)}` };
        const { paths } = await (await fetch(`${base}/docs-json`)).json();
        expect(await run('STORE', 'CREATE', 'SECRET', 'REPLICAS', '1')).toBe('OK');
        try {
          const isRefused = async () => expect(await run('CLUSTER', 'INFO')).toMatch(/refused_stores:.*SECRET/);
          await eventually('the store is unavailable', isRefused, PATIENCE_MS);
          const served: string[] = [];
          for (const route of Object.keys(paths).filter((each) => 'get' in paths[each])) {
            const path = route.replace('{store}', teams[0].name).replaceAll(/{\w+}/g, 'x');
            const response = await fetch(base + path, { headers });
            expect([path, await response.text()]).toEqual([path, expect.not.stringContaining('SECRET')]);
            if (response.ok) served.push(path);
          }
          expect(served).toContain('/api/v1/cluster');
        } finally {
          await run('STORE', 'DROP', 'SECRET');
        }
      },
      LIMIT_MS,
    );

    it(
      'are independent when one flushes and fills its store',
      async () => {
        const [billing, shop] = teams;
        expect(await shop.ioredis.flushall()).toBe('OK');
        expect(await shop.ioredis.keys('key*')).toEqual([]);
        const fill = async () => {
          for (let i = 0; i < 1_000; i++) await shop.ioredis.set(`large${i}`, randomBytes(64 * 1024));
        };
        await expect(fill()).rejects.toThrow(/^OOM/);
        await billing.work();
      },
      LIMIT_MS,
    );
  });
}

// The chart's pods run as local processes, with TLS and the bundled NATS, and its job prepares the removal of storage nodes.
// The tests share one cluster and run in order.
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { freePort } from '../support/free-port.js';
import { ensureBuilt, temporaryFolder } from '../support/hypercache.js';
import { findNatsServer } from '../support/nats-server.js';
import { startProgram, type Program } from '../support/programs.js';
import { takeTurns } from '../support/rotation.js';
import { ServiceProcess, type Role } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { preparePod, render, userSecrets, workload, type Manifest } from './helm-chart.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('helm', 'nats-server', 'openssl');

const inTurn = takeTurns('runs of the scale-down job', ['node down', 'refusals', 'removal']);

const KEYS = Array.from({ length: 2_000 }, (_, index) => `key:${index}`);
const STORES = ['default', 'single'];
const LIMIT_MS = 120_000;
const WRITE_PAUSE_MS = 10;
const valuesFor = (replicas: number, more: object = {}): object => ({
  auth: { existingSecret: 'my-auth' },
  tls: { existingSecret: 'my-tls', serverName: 'localhost', clientAuth: true },
  nats: { tls: { enabled: true, existingSecret: 'my-tls' } },
  storage: { replicas },
  settings: {
    HC_PARTITIONS: 32,
    HC_STORES: [{ name: 'default', consistency: 'quorum' }],
    // No node is replaced by itself during the tests.
    HC_CLUSTER_REPLACE_AFTER_MS: 3_600_000,
    // Twelve processes share the machine, and a slow one must not cause elections, failovers or timeouts.
    HC_RAFT_ELECTION_TIMEOUT_MIN_MS: 1_500,
    HC_RAFT_ELECTION_TIMEOUT_MAX_MS: 3_000,
    HC_RAFT_HEARTBEAT_MS: 250,
    HC_CLUSTER_SUSPECT_AFTER_MS: 5_000,
    HC_CLUSTER_DOWN_AFTER_MS: 8_000,
    HC_REQUEST_TIMEOUT_MS: 15_000,
  },
  ...more,
});

describe('scaling the chart down', () => {
  let folder: string;
  let secrets: ReturnType<typeof userSecrets>;
  let services: ServiceProcess[] = [];
  let storage: ServiceProcess[];
  let gateway: ServiceProcess;
  const programs: Program[] = [];
  const clients: Record<string, Redis> = {};

  async function startNats(manifests: Manifest[]): Promise<(text: string) => string> {
    const ports: Record<string, number>[] = [];
    for (let i = 0; i < 3; i++) ports.push({ 4222: await freePort(), 6222: await freePort(), 8222: await freePort() });
    const byName = (text: string): string =>
      text.replaceAll(
        /hypercache-nats-(\d)\.hypercache-nats\.cache\.svc:(\d+)/g,
        (_, i, port) => `127.0.0.1:${ports[i][port]}`,
      );
    for (const [ordinal, own] of ports.entries()) {
      const localize = (text: string): string =>
        byName(text).replaceAll(/0\.0\.0\.0:(\d+)/g, (_, port) => `127.0.0.1:${own[port]}`);
      const { env, command } = preparePod(manifests, 'nats', ordinal, { folder, secrets, localize });
      expect(env['NATS_ROUTES']).not.toContain('.svc');
      programs.push(startProgram([findNatsServer(), ...command.slice(1)], folder, env));
    }
    for (const server of programs)
      await eventually('NATS is ready', async () => expect(server.output()).toContain('Server is ready'));
    return byName;
  }

  beforeAll(async () => {
    ensureBuilt();
    folder = temporaryFolder();
    secrets = userSecrets(folder);
    const manifests = await render(folder, valuesFor(5));
    const localize = await startNats(manifests);
    const pods = (role: Role, count: number): ServiceProcess[] =>
      Array.from({ length: count }, (_, ordinal) => {
        const { name, env } = preparePod(manifests, role, ordinal, { folder, secrets, localize });
        expect(env['NATS_URL']).not.toContain('.svc');
        return new ServiceProcess(role, name, folder, env);
      });
    storage = pods('storage-node', 5);
    [gateway] = pods('gateway', 1);
    services = [...pods('coordinator', 3), ...storage, gateway];
    for (const service of services) service.skipsFirstCollection = true;
    await Promise.all(services.map((service) => service.start(LIMIT_MS)));
    const { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key } = secrets['my-tls'];
    for (const store of STORES) {
      clients[store] = new Redis(gateway.ports.respPort, '127.0.0.1', {
        password: 'my-password',
        tls: { ca, cert, key },
      });
    }
    await settled(5);
    await fill('default');
  }, 2 * LIMIT_MS);

  afterAll(async () => {
    for (const client of Object.values(clients)) client.disconnect();
    await Promise.all([...services.map((service) => service.kill()), ...programs.map((program) => program.stop())]);
    rmSync(folder, { recursive: true, force: true });
  });

  async function startJob(replicas: number, more: object = {}, env: object = {}): Promise<Program> {
    const localize = (text: string): string =>
      text.replace('hypercache-gateway.cache.svc:8080', `127.0.0.1:${gateway.ports.httpPort}`);
    const pod = preparePod(await render(folder, valuesFor(replicas, more)), 'scale-down', 0, {
      folder,
      secrets,
      localize,
    });
    expect(pod.command.join()).not.toContain('.svc');
    const job = startProgram([process.execPath, ...pod.command.slice(1)], join(ROOT, 'infra/docker'), {
      ...pod.env,
      ...env,
    });
    programs.push(job);
    return job;
  }

  const runJob = async (...args: Parameters<typeof startJob>) => (await startJob(...args)).exited;
  const outcome = (code: number, text: string) => ({ code, output: expect.stringContaining(text) });
  const cluster = (...words: string[]) => clients['default'].call('CLUSTER', ...words);
  const fieldsOf = (list: unknown[]): Manifest =>
    Object.fromEntries(list.flatMap((name, i) => (i % 2 === 0 ? [[name, list[i + 1]]] : [])));

  async function ring(): Promise<Manifest> {
    const fields = fieldsOf((await cluster('RING')) as unknown[]);
    return { ...fields, nodes: fields['nodes'].map(fieldsOf) };
  }

  const ringNode = async ({ id }: ServiceProcess) =>
    (await ring())['nodes'].find((node: Manifest) => node['id'] === id);

  function settled(count: number): Promise<void> {
    return eventually(
      'the partitions are in place',
      async () => {
        const { nodes, ...totals } = await ring();
        expect(nodes.filter(({ state, partitions }: Manifest) => state === 'up' && partitions > 0)).toHaveLength(count);
        expect(totals).toMatchObject({
          'under-replicated': 0,
          'changing-owners': 0,
          'moves-active': 0,
          'moves-pending': 0,
        });
      },
      LIMIT_MS,
    );
  }

  const fill = (store: string) =>
    eventually('the keys are written', () => clients[store].mset(KEYS.flatMap((key) => [key, key])), LIMIT_MS);
  const read = (store: string, keys: string[]) =>
    eventually('the keys are read', () => clients[store].mget(keys), 30_000);

  it(
    'passes the readiness probes of its pods, with the permissions of its NATS users',
    async () => {
      const manifests = await render(folder, valuesFor(5));
      for (const service of services) {
        const { path } =
          workload(manifests, service.role)?.spec.template.spec.containers[0].readinessProbe.httpGet ?? {};
        await eventually(
          `${service.id} is ready`,
          async () => expect(await service.admin(path)).toMatchObject({ status: 200 }),
          30_000,
        );
      }
    },
    LIMIT_MS,
  );

  inTurn('node down', it)(
    'leaves a node its replicas after SIGTERM, as a restart needs',
    async () => {
      expect(await storage[4].terminate()).toEqual({ code: 0, signal: null });
      expect((await ringNode(storage[4])).partitions).toBeGreaterThan(0);
      expect((await ring())['under-replicated']).toBeGreaterThan(0);
    },
    LIMIT_MS,
  );

  inTurn('node down', it)(
    'drains nothing in an upgrade that removes no node, even while one is down',
    async () => {
      expect(await runJob(5)).toMatchObject(outcome(0, 'no storage node is being removed'));
    },
    LIMIT_MS,
  );

  inTurn('node down', it)(
    'fails while a surplus node is down with replicas, and cancels its drains',
    async () => {
      expect(await runJob(3, { scaleDown: { timeoutSeconds: 2 } })).toMatchObject(outcome(1, 'not finished after 2 s'));
      // The other surplus node may have transferred all its partitions in that time. An empty node is `joining`.
      const { state, partitions } = await ringNode(storage[3]);
      expect(state).toBe(partitions > 0 ? 'up' : 'joining');
    },
    LIMIT_MS,
  );

  inTurn('node down', it)(
    'cancels its drains when it is stopped',
    async () => {
      const job = await startJob(3);
      await until('the job waits', () => job.output().includes('partitions are still on'), LIMIT_MS);
      expect(await ringNode(storage[3])).toMatchObject({ state: 'draining' });
      expect(await job.stop('SIGTERM')).toMatchObject(outcome(1, 'interrupted'));
      await storage[4].start();
      await settled(5);
    },
    2 * LIMIT_MS,
  );

  inTurn('refusals', it)(
    'refuses too few storage nodes, fewer coordinators and a wrong password',
    async () => {
      expect(await runJob(2, { cluster: { replicationFactor: 2 } })).toMatchObject(
        outcome(1, 'needs 3 replicas, but only 2'),
      );
      expect(await runJob(5, { coordinator: { replicas: 1 } })).toMatchObject(outcome(1, 'without a majority'));
      expect(await runJob(3, {}, { HC_PASSWORD: 'wrong' })).toMatchObject(outcome(1, '401'));
      await settled(5);
    },
    LIMIT_MS,
  );

  inTurn('refusals', it)(
    'refuses if the entries would not fit into the remaining nodes',
    async () => {
      const client = clients['default'];
      await client.call('STORE', 'CREATE', 'tight', 'MAXMEMORY', '8mb', 'CONSISTENCY', 'ALL');
      await client.call('SELECT', 'tight');
      // Three replicas of 7.5 MB are about half of five nodes' limits, and over 80 % of three nodes' limits.
      for (let first = 0; first < 750; first += 50) {
        const entries = KEYS.slice(first, first + 50).flatMap((key) => [key, randomBytes(10_000)]);
        await eventually('the keys are written', () => client.mset(entries));
      }
      await client.call('SELECT', 'default');
      expect(await runJob(3)).toMatchObject(outcome(1, 'bytes of the store "tight" exceed'));
      await client.call('STORE', 'DROP', 'tight');
    },
    LIMIT_MS,
  );

  inTurn('removal', it)(
    'loses nothing when the drained nodes are killed at once, also in a store with one replica',
    async () => {
      await clients['single'].call('STORE', 'CREATE', 'single', 'REPLICAS', '1');
      await clients['single'].call('SELECT', 'single');
      await fill('single');
      let isWriting = true;
      const writers = STORES.map(async (store) => {
        const acknowledged: string[] = [];
        for (let i = 0; isWriting; i++, await sleep(WRITE_PAUSE_MS)) {
          const reply = await clients[store].set(`late:${i}`, `late:${i}`).catch(() => undefined);
          if (reply === 'OK') acknowledged.push(`late:${i}`);
        }
        return acknowledged;
      });
      const result = await runJob(3).finally(() => (isWriting = false));
      expect(result).toMatchObject(outcome(0, 'safe to stop'));
      expect(result.output).toContain('partitions are still on');
      await Promise.all(storage.slice(3).map((node) => node.kill()));
      for (const [index, late] of (await Promise.all(writers)).entries()) {
        expect(late.length).toBeGreaterThan(0);
        expect(await read(STORES[index], [...KEYS, ...late])).toEqual([...KEYS, ...late]);
      }
      for (const node of storage.slice(3)) {
        await eventually(
          'the node is down',
          async () => expect(await ringNode(node)).toMatchObject({ state: 'down', partitions: 0 }),
          30_000,
        );
      }
      expect(await ring()).toMatchObject({ 'under-replicated': 0, 'changing-owners': 0 });
      expect(await runJob(3)).toMatchObject({ code: 0 });
    },
    2 * LIMIT_MS,
  );

  inTurn('removal', it)(
    'brings no old entry back when it scales up on the retained volumes',
    async () => {
      for (const store of STORES) await clients[store].del(KEYS.slice(1_000));
      // One node returns as a member, and the other as a new node.
      await cluster('FORGET', storage[4].id);
      await Promise.all(storage.slice(3).map((node) => node.start()));
      await settled(5);
      for (const store of STORES)
        expect(await read(store, KEYS)).toEqual(KEYS.map((key, i) => (i < 1_000 ? key : null)));
    },
    2 * LIMIT_MS,
  );

  inTurn('refusals', it)(
    'lets the job log in with a new secret during a password change, and refuses the old password after a restart',
    async () => {
      secrets['next-auth'] = { password: 'next-password' };
      const next = { auth: { existingSecret: 'next-auth' } };
      const setUser = (...rules: string[]) => clients['default'].call('ACL', 'SETUSER', 'default', ...rules);
      await setUser('>next-password');
      expect([await runJob(5), await runJob(5, next)]).toMatchObject([{ code: 0 }, { code: 0 }]);
      await setUser('resetpass', '>next-password');
      await expect(clients['default'].auth('my-password')).rejects.toThrow('WRONGPASS');
      for (const client of Object.values(clients)) client.disconnect();
      await gateway.terminate();
      gateway.configure({ HC_PASSWORD: 'next-password' });
      await gateway.start(LIMIT_MS);
      expect([await runJob(5), await runJob(5, next)]).toMatchObject([outcome(1, '401'), { code: 0 }]);
    },
    2 * LIMIT_MS,
  );
});

// The chart's pods as local processes, with TLS and the bundled NATS, and its job that prepares the removal of storage nodes.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { freePort } from '../support/free-port.js';
import { ensureBuilt, temporaryFolder } from '../support/hypercache.js';
import { findNatsServer } from '../support/nats-server.js';
import { startProgram, type Program } from '../support/programs.js';
import { ServiceProcess, type Role } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { preparePod, render, userSecrets, type Manifest } from './helm-chart.js';

export const KEYS = Array.from({ length: 2_000 }, (_, index) => `key:${index}`);
export const STORES = ['default', 'single'];
export const LIMIT_MS = 120_000;
export const valuesFor = (replicas: number, more: object = {}): object => ({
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

export const outcome = (code: number, text: string) => ({ code, output: expect.stringContaining(text) });

/** Starts a cluster for the tests of the calling suite, and writes `KEYS` to its store `default`. */
export function chartCluster(storageNodes = 5) {
  const folder = temporaryFolder();
  const secrets: ReturnType<typeof userSecrets> = {};
  const services: ServiceProcess[] = [];
  const storage: ServiceProcess[] = [];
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
    Object.assign(secrets, userSecrets(folder));
    const manifests = await render(folder, valuesFor(storageNodes));
    const localize = await startNats(manifests);
    const pods = (role: Role, count: number): ServiceProcess[] =>
      Array.from({ length: count }, (_, ordinal) => {
        const { name, env } = preparePod(manifests, role, ordinal, { folder, secrets, localize });
        expect(env['NATS_URL']).not.toContain('.svc');
        return new ServiceProcess(role, name, folder, env);
      });
    storage.push(...pods('storage-node', storageNodes));
    [gateway] = pods('gateway', 1);
    services.push(...pods('coordinator', 3), ...storage, gateway);
    for (const service of services) service.skipsFirstCollection = true;
    await Promise.all(services.map((service) => service.start(LIMIT_MS)));
    const { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key } = secrets['my-tls'];
    for (const store of STORES) {
      clients[store] = new Redis(gateway.ports.respPort, '127.0.0.1', {
        password: 'my-password',
        tls: { ca, cert, key },
      });
    }
    await settled(storageNodes);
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

  return {
    folder,
    secrets,
    services,
    storage,
    clients,
    startJob,
    runJob,
    cluster,
    ring,
    ringNode,
    settled,
    read,
    fill,
  };
}

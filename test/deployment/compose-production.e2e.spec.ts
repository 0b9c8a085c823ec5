// The production setup for Compose: make-env.sh writes .env, and the services' commands and variables start eleven processes.
// Only the paths and addresses are replaced, with temporary folders and free loopback ports. The tests run in order.
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { Redis } from 'ioredis';
import { freePort, workerPort } from '../support/free-port.js';
import { ensureBuilt, FEW_PARTITIONS, temporaryFolder } from '../support/hypercache.js';
import { findNatsServer } from '../support/nats-server.js';
import { fileNeeds } from '../support/prerequisites.js';
import { runProgram, startProgram, type Program } from '../support/programs.js';
import { RawConnection } from '../support/raw-connection.js';
import { readText, ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';
import { PRODUCTION_FILES, resolveServices, roleOf, type ComposeService } from './compose-files.js';

fileNeeds('nats-server', 'openssl');

const SCRIPT = 'infra/docker/make-env.sh';
const NATS_SERVERS = ['nats', 'nats-2', 'nats-3'];
const LIMIT_MS = 120_000;

let folder: string;
let services: Record<string, ComposeService>;
let password: string;
const ports: Record<string, Record<string, number>> = {};
const running = new Map<string, Program>();

/** Runs the script in a checkout of its own, which may have a .env already. */
async function makeEnv(checkout: string, existing?: string) {
  const path = join(folder, checkout, '.env');
  cpSync(join(ROOT, SCRIPT), join(folder, checkout, SCRIPT));
  if (existing !== undefined) writeFileSync(path, existing);
  const result = await runProgram([join(folder, checkout, SCRIPT)], folder);
  return { ...result, text: readFileSync(path, 'utf8'), mode: statSync(path).mode & 0o777 };
}

function localize(text: string, service: string): string {
  return text
    .replaceAll(/(nats(?:-\d)?):(\d+)/g, (_, other, port) => `127.0.0.1:${ports[other][port]}`)
    .replaceAll(/0\.0\.0\.0:(\d+)/g, (_, port) => `127.0.0.1:${ports[service][port]}`)
    .replaceAll('/etc/nats/', `${join(folder, service)}$&`);
}

const environmentOf = (service: string): Record<string, string> =>
  Object.fromEntries(
    Object.entries(services[service].environment ?? {}).map(([name, value]) => [name, localize(value, service)]),
  );

function startNats(service: string): void {
  const { command = [], volumes = [] } = services[service];
  const [source, target] = (volumes.at(-1) as string).split(':');
  mkdirSync(localize(target, service), { recursive: true });
  for (const file of readdirSync(join(ROOT, source)))
    writeFileSync(join(localize(target, service), file), localize(readText(join(source, file)), service));
  const args = command.map((word) => localize(word, service));
  running.set(service, startProgram([findNatsServer(), ...args], folder, environmentOf(service)));
}

function startReplicas(service: string): void {
  const scale = Number(services[service].scale ?? 1);
  const program = join(ROOT, `dist/apps/${roleOf(services[service])}/src/main.js`);
  for (let replica = 1; replica <= scale; replica++) {
    const env = {
      // In a container, own-folder.sh sets the ID of a storage node.
      HC_NODE_ID: `storage-${replica}`,
      ...environmentOf(service),
      ...FEW_PARTITIONS,
      HC_DATA_DIR: join(folder, service, String(replica)),
      // Services that start together can choose the same free port.
      HC_ADMIN_PORT: String(workerPort()),
      HC_RESP_PORT: String(ports[service][6379]),
      HC_HTTP_PORT: String(ports[service][8080]),
      // No collector runs.
      OTEL_EXPORTER_OTLP_ENDPOINT: '',
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? join(folder, 'compiled'),
    };
    running.set(`${service} ${replica}`, startProgram([process.execPath, program], folder, env));
  }
}

function addOutput(error: Error): never {
  const output = [...running].map(([name, program]) => `\n--- ${name}\n${program.output().slice(-1_000)}`);
  throw new Error(error.message + output.join(''), { cause: error });
}

function withClient<T>(gateway: string, work: (client: Redis) => Promise<T>): Promise<T> {
  return eventually(
    `${gateway} serves`,
    async () => {
      const client = new Redis(ports[gateway][6379], '127.0.0.1', { password, retryStrategy: () => null });
      return work(client.on('error', () => undefined)).finally(() => client.disconnect());
    },
    LIMIT_MS,
  ).catch(addOutput);
}

beforeAll(() => {
  ensureBuilt();
  folder = temporaryFolder();
}, LIMIT_MS);

afterAll(async () => {
  await Promise.all([...running.values()].map((program) => program.stop()));
  rmSync(folder, { recursive: true, force: true });
}, LIMIT_MS);

describe('make-env.sh', () => {
  it('selects the files, and generates different passwords that only the owner can read', async () => {
    const { code, text, mode } = await makeEnv('new');
    const { COMPOSE_FILE, ...passwords } = parseEnv(text);
    expect([code, mode, COMPOSE_FILE]).toEqual([0, 0o600, PRODUCTION_FILES.join(':')]);
    expect(new Set(Object.values(passwords)).size).toBe(7);
    expect(await makeEnv('new')).toMatchObject({ code: 0, text });
  });

  it('keeps the values of an existing file, and fills in empty passwords', async () => {
    const { text, mode } = await makeEnv('existing', 'export HC_PASSWORD="mine"\nGRAFANA_PASSWORD=""\nHC_HISTORY=7d');
    expect(mode).toBe(0o600);
    expect(parseEnv(text)).toMatchObject({
      HC_PASSWORD: 'mine',
      GRAFANA_PASSWORD: expect.stringMatching(/^p\w{48}$/),
      HC_HISTORY: '7d',
    });
  });

  it('refuses a file that selects other Compose files', async () => {
    const text = 'COMPOSE_FILE=docker-compose.yml\n';
    const output = expect.stringContaining(`add ${PRODUCTION_FILES[1]}`);
    expect(await makeEnv('other', text)).toMatchObject({ code: 2, text, output });
  });
});

describe('the production setup', () => {
  beforeAll(async () => {
    const variables = parseEnv((await makeEnv('cluster')).text);
    password = variables['HC_PASSWORD'] as string;
    services = resolveServices(PRODUCTION_FILES, variables);
    const own = Object.keys(services).filter((name) => roleOf(services[name]) !== undefined && name !== 'archiver');
    for (const service of [...NATS_SERVERS, ...own]) {
      ports[service] = {};
      for (const port of [4222, 6222, 8222, 6379, 8080]) ports[service][port] = await freePort();
    }
    NATS_SERVERS.forEach(startNats);
    own.forEach(startReplicas);
  }, LIMIT_MS);

  it(
    'has a durable store with three replicas and history',
    async () => {
      await withClient('gateway', async (client) => {
        const info = await client.call('CLUSTER', 'INFO');
        for (const field of ['coordinators:ok', 'copies_possible:3', 'under_replicated:0', 'partitions_lagging:0'])
          expect(info).toContain(field);
        const store = ((await client.call('STORE', 'INFO', 'default')) as unknown[]).join(' ');
        for (const field of ['durable 1', 'replicas 3', 'history_ms 86400000']) expect(store).toContain(field);
        await client.set('greeting', 'hello');
      });
      await withClient('gateway-2', async (client) =>
        expect(JSON.stringify(await client.call('HISTORY', 'greeting'))).toContain('hello'),
      );
    },
    3 * LIMIT_MS,
  );

  it.each(['gateway', 'gateway-2'])('requires a login at %s, also for REST', async (gateway) => {
    const connection = await RawConnection.open(ports[gateway][6379]);
    const reply = await connection.run('GET', 'greeting').finally(() => connection.close());
    expect(JSON.stringify(reply)).toContain('NOAUTH');
    const url = `http://127.0.0.1:${ports[gateway][8080]}/api/v1/stores/default/keys/greeting`;
    expect((await fetch(url)).status).toBe(401);
    const headers = { authorization: `Basic ${btoa(`default:${password}`)}` };
    expect(await (await fetch(url, { headers })).text()).toBe('hello');
  });

  it.each(NATS_SERVERS)('connects %s to both other servers, and requires a login there', async (server) => {
    const state = await (await fetch(`http://127.0.0.1:${ports[server][8222]}/varz`)).json();
    expect(state).toMatchObject({ auth_required: true, remotes: 2 });
  });

  it(
    'keeps serving without one NATS server and one storage node',
    async () => {
      await Promise.all(['nats', 'storage-node 1'].map((name) => running.get(name)?.stop()));
      expect(await withClient('gateway-2', (client) => client.set('greeting', 'again', 'GET'))).toMatch(/hello|again/);
      expect(await withClient('gateway', (client) => client.get('greeting'))).toBe('again');
    },
    3 * LIMIT_MS,
  );
});

// Everyday Compose commands on the production setup, in a real Docker engine and under a checked load. After each step, every key
// must have its value, and earlier values must be readable. The steps share one cluster and run in order.
import { explorationSize } from '../support/long-run.js';
import { describeIfPermitted } from '../support/prerequisites.js';
import { RawConnection } from '../support/raw-connection.js';
import { eventually, until } from '../support/until.js';
import { CheckedLoad } from './checked-load.js';
import { ComposeProject, DOCKER_ENGINE } from './compose-project.js';

const KEYS = explorationSize({ short: 5_000, long: 500_000 });
/** Enough for some in every partition. */
const OVERWRITTEN_KEYS = 3_000;
const BATCH_KEYS = 500;
const STEP_MS = 20 * 60_000;
const WAIT_MS = 5 * 60_000;
const SCALE = 'infra/docker/scale.sh';
const GATEWAYS = ['', '_2'];

let project: ComposeProject;
let load: CheckedLoad;
let pastMs: number;
let oldPassword: string;
let failedStep: string | undefined;

async function inBatches(prefix: string, count: number, action: (keys: string[]) => Promise<unknown>): Promise<void> {
  for (let first = 0; first < count; first += BATCH_KEYS)
    await action(Array.from({ length: Math.min(BATCH_KEYS, count - first) }, (_, i) => `${prefix}:${first + i}`));
}

const fill = (prefix: string, count: number, suffix = '') =>
  inBatches(prefix, count, (keys) => Promise.all(keys.map((key) => load.call('SET', key, key + suffix))));

async function expectAllData(): Promise<void> {
  for (const [prefix, count] of Object.entries({ key: KEYS, past: OVERWRITTEN_KEYS, load: load.written }))
    await inBatches(prefix, count, async (keys) => expect(await load.call('MGET', ...keys)).toEqual(keys));
  await inBatches('past', OVERWRITTEN_KEYS, async (keys) =>
    expect(await Promise.all(keys.map((key) => load.call('GETAT', key, pastMs)))).toEqual(
      keys.map((key) => `${key} before`),
    ),
  );
}

function rest(gateway: string, path: string, password = load.password): Promise<Response> {
  const headers = { authorization: `Basic ${btoa(`default:${password}`)}` };
  return fetch(`http://127.0.0.1:${project.get(`HC_HTTP_PORT${gateway}`)}${path}`, { headers });
}

async function serving(): Promise<void> {
  for (const gateway of GATEWAYS) {
    const check = async () => expect((await rest(gateway, '/readyz?check=all-keys')).status).toBe(200);
    await eventually('the gateway serves all keys', check, WAIT_MS);
  }
}

/** Waits until exactly this many storage nodes own partitions, and all replicas are in place. */
async function settled(count: number): Promise<void> {
  expect(await project.containers('storage-node')).toHaveLength(count);
  const check = async () => {
    const { nodes } = (await (await rest('', '/api/v1/cluster')).json()) as {
      nodes: { state: string; copies: number }[];
    };
    expect(nodes.filter(({ copies }) => copies > 0).map(({ state }) => state)).toEqual(Array(count).fill('up'));
    const ring = String(await load.call('CLUSTER', 'RING'));
    for (const field of ['under-replicated', 'changing-owners', 'moves-active', 'moves-pending'])
      expect(ring).toContain(`${field},0`);
  };
  await eventually(`${count} nodes have the partitions`, check, WAIT_MS);
}

async function caughtUp(container: string): Promise<void> {
  const check = container.includes('nats')
    ? ['wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:8222/healthz']
    : ['env', 'READY_CHECK=caught-up', 'bash', 'healthcheck.sh'];
  await eventually(`${container} has caught up`, () => project.run('docker', 'exec', container, ...check), WAIT_MS);
}

/** Prints the duration of an action, for the figures in the deployment guide. */
async function measured(name: string, action: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  await action();
  process.stderr.write(`${name}: ${Math.round((performance.now() - startMs) / 1_000)} s\n`);
}

async function downAndUp(up: () => Promise<unknown> = () => project.compose('up', '-d')): Promise<void> {
  await load.stop();
  await measured('down', () => project.compose('down'));
  await measured('up', () => up().then(serving));
  load.start();
}

async function expectOldPasswordRefused(): Promise<void> {
  for (const gateway of GATEWAYS) {
    await until('REST refuses it', async () => (await rest(gateway, '/api/v1/cluster', oldPassword)).status === 401);
    const connection = await RawConnection.open(Number(project.get(`HC_RESP_PORT${gateway}`)));
    const reply = await connection.run('AUTH', oldPassword).finally(() => connection.close());
    expect(JSON.stringify(reply)).toContain('WRONGPASS');
  }
}

function step(title: string, action: () => Promise<unknown>): void {
  it(
    `keeps all data through ${title}`,
    async () => {
      expect(failedStep).toBeUndefined();
      failedStep = title;
      await measured(title, action);
      failedStep = undefined;
      await expectAllData();
      const failures = [...load.failures];
      process.stderr.write(`${load.written} writes; retried: ${[...load.retried].join(' ')}; failed: ${failures}\n`);
      load.retried.clear();
      load.failures.clear();
      expect(failures).toEqual([]);
    },
    STEP_MS,
  );
}

describeIfPermitted(DOCKER_ENGINE, 'the production setup in Docker', () => {
  beforeAll(async () => {
    project = new ComposeProject();
    await project.prepare();
    oldPassword = project.get('HC_PASSWORD');
    load = new CheckedLoad(
      GATEWAYS.map((gateway) => Number(project.get(`HC_RESP_PORT${gateway}`))),
      oldPassword,
    );
    await project.compose('up', '-d');
    await serving();
    await settled(3);
    const hasHistory = async () => /history_since_ms,[1-9]/.test(String(await load.call('STORE', 'INFO', 'default')));
    await until('the history has begun', hasHistory, WAIT_MS);
    await fill('key', KEYS);
    await fill('past', OVERWRITTEN_KEYS, ' before');
    // The engine may run in a virtual machine with its own clock.
    const seconds = async () => Number(((await load.call('TIME')) as string[])[0]);
    pastMs = ((await seconds()) + 1) * 1_000;
    await until('that time has passed', async () => (await seconds()) * 1_000 > pastMs);
    await fill('past', OVERWRITTEN_KEYS);
    load.start();
  }, STEP_MS);

  afterAll(async () => {
    await load?.stop();
    await project.remove();
  }, STEP_MS);

  step('--scale storage-node=5', async () => {
    await project.compose('up', '-d', '--scale', 'storage-node=5');
    await settled(5);
  });

  step('a plain up, which stops two nodes', async () => {
    await project.compose('up', '-d');
    expect(await project.containers('storage-node')).toHaveLength(3);
  });

  step('scale.sh 5', async () => {
    await project.run(SCALE, '5');
    await settled(5);
  });

  step('down and up with five nodes', async () => {
    await downAndUp();
    await settled(5);
  });

  step('scale.sh 3', async () => {
    await expect(project.run(SCALE, '2')).rejects.toThrow('needs 3 replicas');
    expect(project.get('STORAGE_NODES')).toBe('5');
    await project.run(SCALE, '3');
    expect(project.get('STORAGE_NODES')).toBe('3');
    await settled(3);
  });

  step('a restart of each container', async () => {
    for (const container of await project.containers()) {
      await project.run('docker', 'restart', container);
      await caughtUp(container);
      await settled(3);
    }
  });

  step('a new password and a rolling upgrade', async () => {
    const password = `new-${oldPassword}`;
    await load.call('ACL', 'SETUSER', 'default', `>${password}`);
    load.password = password;
    project.set('HC_PASSWORD', password);
    project.set('HC_MAX_CLIENTS', 12_345);
    await project.run('infra/docker/upgrade.sh', '--no-build');
    await load.call('ACL', 'SETUSER', 'default', 'resetpass', `>${password}`);
    await expectOldPasswordRefused();
    expect(String(await load.call('CONFIG', 'GET', 'maxclients'))).toContain('12345');
    await settled(3);
  });

  step('down and up with new NATS passwords', async () => {
    await downAndUp(async () => {
      project.unset(/_NATS_PASSWORD$/);
      await project.run('infra/docker/make-env.sh');
      await project.compose('up', '-d');
    });
    await expectOldPasswordRefused();
    await settled(3);
  });

  step('a start with too few containers, and the command that the log and doctor name', async () => {
    await downAndUp(async () => {
      await project.compose('up', '-d', '--scale', 'storage-node=1');
      const [[node], [gateway]] = [await project.containers('storage-node'), await project.containers('gateway')];
      await until(
        'the log names it',
        async () => (await project.run('docker', 'logs', node)).includes(`${SCALE} 3`),
        WAIT_MS,
      );
      const doctor = project.run('docker', 'exec', gateway, 'node', 'dist/apps/cli/src/main.js', 'doctor');
      await expect(doctor).rejects.toThrow(`${SCALE} 3`);
      await project.run(SCALE, '3');
    });
    await settled(3);
  });
});

// A local cluster loses the folders of all coordinators, while it runs and while it is stopped.
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { ClusterScript } from '../support/cluster-script.js';
import { fileNeeds } from '../support/prerequisites.js';
import { takeTurns } from '../support/rotation.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

fileNeeds('nats-server');

/** The recovery of a stopped cluster has found a bug, so it always runs. */
const inTurn = takeTurns('turns of the recovery of a running cluster', ['rest', 'run']);

const LIMIT_MS = 240_000;
const WAIT_MS = 60_000;
const FLAGS = [
  '--resp-port',
  '0',
  '--http-port',
  '0',
  '--nats-port',
  '0',
  '--coordinators',
  '3',
  '--storage',
  '3',
  '--rf',
  '3',
];
const COORDINATORS = ['coordinator-1', 'coordinator-2', 'coordinator-3'];
const KEYS = Array.from({ length: 500 }, (_, index) => `key:${index}`);

let script = new ClusterScript();
afterAll(() => script.remove());

const row = (id: string) => script.state().processes.find((each) => each.id === id);
const redis = (...words: string[]) => withRaw(row('gateway-1').ports.resp, (raw) => raw.run(...words));
const inStore = (...words: string[]) =>
  withRaw(row('gateway-1').ports.resp, async (raw) => {
    expect(await raw.run('SELECT', 'orders')).toBe('OK');
    return raw.run(...words);
  });
const hypercache = (...args: string[]) =>
  new Promise<{ code: unknown; text: string }>((resolve) => {
    execFile(process.execPath, [join(ROOT, 'dist/apps/cli/src/main.js'), ...args], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, text: stdout + stderr }),
    );
  });
const admin = (...args: string[]) => hypercache(...args, '--gateways', `127.0.0.1:${row('gateway-1').ports.resp}`);
const recover = (...args: string[]) => hypercache('recover', '--data-dir', script.folder, ...args);
const outcome = (code: number, text: string | RegExp) => ({ code, text: expect.stringMatching(text) });
const untilInfo = (text: RegExp) =>
  eventually(`CLUSTER INFO has ${text}`, async () => expect(await redis('CLUSTER', 'INFO')).toMatch(text), WAIT_MS);
const untilHealthy = () =>
  untilInfo(/cluster_state:ok.*coordinators:ok.*under_replicated:0.*changing_owners:0.*partitions_lagging:0/s);

function removeFolders() {
  for (const id of COORDINATORS) rmSync(join(script.folder, id), { recursive: true });
}

async function kill(ids: string[]) {
  for (const id of ids) process.kill(row(id).pid, 'SIGKILL');
  await until('the processes are down', () => ids.every((id) => row(id).state === 'down'), WAIT_MS);
}

async function recoverWhenAllRun() {
  const plan = outcome(0, /Stores: +default, orders.*Users: +reader.*Nothing was changed/s);
  await eventually('there is a plan', async () => expect(await recover()).toEqual(plan), WAIT_MS);
  expect(await recover('--yes')).toEqual(outcome(0, 'The coordinators are recovered'));
}

async function expectEverything() {
  let values;
  await eventually(
    'the keys are served',
    async () => expect(Array.isArray((values = await inStore('MGET', ...KEYS)))).toBe(true),
    WAIT_MS,
  );
  expect(values).toEqual(KEYS);
  expect(await redis('AUTH', 'reader', 'secret')).toBe('OK');
  expect(await redis('CONFIG', 'GET', 'slowlog-max-len')).toEqual(['slowlog-max-len', '77']);
  expect(await redis('FCALL', 'answer', '0')).toBe(42);
}

beforeAll(async () => {
  await script.start(FLAGS);
  expect(await redis('STORE', 'CREATE', 'orders', 'REPLICAS', '3', 'CONSISTENCY', 'QUORUM')).toBe('OK');
  expect(await redis('ACL', 'SETUSER', 'reader', 'on', '>secret', '~*', '+@read')).toBe('OK');
  expect(await redis('CONFIG', 'SET', 'slowlog-max-len', '77')).toBe('OK');
  const library = "#!lua name=lib\nredis.register_function('answer', function() return 42 end)";
  expect(await redis('FUNCTION', 'LOAD', library)).toBe('lib');
  await untilHealthy();
  const pairs = KEYS.flatMap((key) => [key, key]);
  await eventually('the keys are written', async () => expect(await inStore('MSET', ...pairs)).toBe('OK'), WAIT_MS);
}, LIMIT_MS);

inTurn('run', it)(
  'names the problem, allows a backup, and recovers a running cluster',
  async () => {
    expect(await recover('--yes')).toEqual(outcome(1, /have a quorum|still has its data/));
    await kill(COORDINATORS);
    removeFolders();
    script.signal('SIGUSR2');
    await untilInfo(/coordinators:no-quorum.*coordinators_lost:.*hypercache backup/s);
    await eventually(
      'doctor names the problem',
      async () => expect(await admin('doctor')).toEqual(outcome(1, /lost their data.*hypercache recover/s)),
      WAIT_MS,
    );
    expect(await admin('backup', join(script.folder, 'backup'))).toEqual(outcome(0, '500'));
    await recoverWhenAllRun();
    await untilHealthy();
    await expectEverything();
  },
  LIMIT_MS,
);

it(
  'recovers a cluster that was stopped, which can then fail over',
  async () => {
    await script.stop('SIGTERM');
    removeFolders();
    script = new ClusterScript(script.folder);
    await script.run(FLAGS, /hypercache recover/);
    await recoverWhenAllRun();
    await until('the cluster is ready', () => /^Try: /m.test(script.output), WAIT_MS);
    await untilHealthy();
    await expectEverything();
    await kill(['storage-2']);
    await untilInfo(/cluster_state:ok.*down_nodes:storage-2/s);
    await expectEverything();
    await eventually(
      'writes succeed',
      async () => expect(await inStore('DEL', ...KEYS)).toEqual(expect.any(Number)),
      WAIT_MS,
    );
  },
  LIMIT_MS,
);

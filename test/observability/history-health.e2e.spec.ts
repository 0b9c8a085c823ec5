// What `doctor`, REST and the metrics say while a store of a standalone server outgrows its history.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { RawConnection } from '../support/raw-connection.js';
import { ROOT } from '../support/source-tree.js';
import { until } from '../support/until.js';

const WAIT_MS = 60_000;

let server: Standalone;
let redis: RawConnection;
let keys = 0;

const run = (line: string) => redis.run(...line.split(' '));
const statistics = async () =>
  (await fetch(`http://127.0.0.1:${server.service.ports.httpPort}/api/v1/stores/default/stats`)).json();
const untilSet = (field: string) => until(`${field} is set`, async () => (await statistics())[field] > 0, WAIT_MS);

async function growTo(megabytes: number): Promise<void> {
  while (keys < megabytes * 20) await run(`SET key${keys++} ${'x'.repeat(50_000)}`);
}

async function findings() {
  const address = `127.0.0.1:${server.service.ports.respPort}`;
  const args = [join(ROOT, 'dist/apps/cli/src/main.js'), 'doctor', '--json', '--gateways', address];
  const printed = await new Promise<string>((resolve) =>
    execFile(process.execPath, args, (_error, stdout) => resolve(stdout)),
  );
  return JSON.parse(printed).findings.filter(({ code }) => code.startsWith('history-'));
}

/** Returns the history's samples by the end of their name, and the causes of a short reach. */
async function metrics() {
  const { body: text } = await server.service.admin('/metrics');
  const samples = [...text.matchAll(/^hypercache_history_(\w+)\{.*\} (\S+)$/gm)];
  const causes = [...text.matchAll(/^hypercache_history_shortened\{.*cause="(.+?)".* 1$/gm)].map(([, cause]) => cause);
  return { ...Object.fromEntries(samples.map(([, name, value]) => [name, Number(value)])), causes };
}

beforeAll(async () => {
  server = await startStandalone({ HC_PARTITIONS: '4' });
  redis = await RawConnection.open(server.service.ports.respPort);
}, 4 * WAIT_MS);

afterAll(async () => {
  redis?.close();
  await server?.stop();
});

it(
  'warns before the data outgrows MAXHISTORY, and reports the loss afterwards',
  async () => {
    await growTo(1);
    await run('STORE ALTER default HISTORY 1h MAXHISTORY 8mb');
    expect(await findings()).toEqual([]);
    await untilSet('history_since_ms');
    await run('STORE ALTER default HISTORY 2h');
    expect(await findings()).toEqual([]);

    await growTo(5);
    expect(await findings()).toMatchObject([{ severity: 'warning', code: 'history-near-limit' }]);
    const before = await metrics();
    expect(before).toMatchObject({ retention_seconds: 7_200, limit_bytes: 8 * 2 ** 20, causes: [] });
    expect(before.needed_bytes).toBeGreaterThan(before.limit_bytes / 2);
    expect(before.reach_seconds).toBeGreaterThan(0);

    await growTo(10);
    await untilSet('history_suspended_nodes');
    const suspended = await findings();
    expect(suspended).toMatchObject([{ severity: 'warning', code: 'history-suspended', node: expect.any(String) }]);
    expect(await metrics()).toMatchObject({ reach_seconds: 0, causes: ['too-large'] });

    expect(await run(/STORE ALTER \w+ MAXHISTORY \w+/.exec(suspended[0].action)[0])).toBe('OK');
    await untilSet('history_since_ms');
    expect(await statistics()).toMatchObject({ history_lost_shards: 4, history_loss_cause: 'too-large' });
    expect(await findings()).toMatchObject([
      { code: 'history-lost', problem: expect.stringMatching(/in 4 partitions, because .* exceeded MAXHISTORY/) },
    ]);
    expect(await metrics()).toMatchObject({ lost_partitions: 4, causes: ['too-large'] });

    await run('STORE ALTER default HISTORY OFF');
    expect(await findings()).toEqual([]);
  },
  4 * WAIT_MS,
);

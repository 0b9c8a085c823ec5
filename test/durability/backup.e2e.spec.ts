// Backups of real processes while clients transfer amounts between partitions.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { explorationSize } from '../support/long-run.js';
import {
  type HyperCacheCluster,
  type Standalone,
  startCluster,
  startStandalone,
  temporaryFolder,
} from '../support/hypercache.js';
import { withSlowFailureDetector } from '../support/patience.js';
import { fileNeeds } from '../support/prerequisites.js';
import { takeTurns } from '../support/rotation.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

fileNeeds('nats-server');

const inTurn = takeTurns('scenarios of backups', ['cluster', 'pipe', 'faults']);

const TIME_LIMIT_MS = 300_000;
const MAIN = join(ROOT, 'dist/apps/cli/src/main.js');
const ACCOUNTS = Array.from({ length: 200 }, (_, i) => `account:${i}`);
/** Makes a backup longer than the buffers of a pipe, so that it stalls while its output is not read. */
const FILLERS = 4_000;
const PAUSE_MS = 10;
const TRANSFER = "redis.call('DECRBY', KEYS[1], ARGV[1]) return redis.call('INCRBY', KEYS[2], ARGV[1])";
const folder = temporaryFolder();
const clients: Redis[] = [];
let cluster: HyperCacheCluster;
let target: Standalone;

const timed = (title: string, test: () => Promise<void>): void => it(title, test, TIME_LIMIT_MS);
const addressOf = ({ ports }: ServiceProcess): string => `127.0.0.1:${ports.respPort}`;

function clientOf({ ports }: ServiceProcess): Redis {
  const options = { protocol: 2, autoResendUnfulfilledCommands: false, commandTimeout: 20_000 };
  clients.push(new Redis({ port: ports.respPort, host: '127.0.0.1', ...options }).on('error', () => undefined));
  return clients.at(-1)!;
}

function run(...args: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) =>
    execFile(process.execPath, [MAIN, ...args], { cwd: folder }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stderr + stdout }),
    ),
  );
}

/** Starts a backup to standard output, and returns once it has taken its cut. It stalls until `finish` reads on. */
async function stalledBackup(gateways: string) {
  const child = spawn(process.execPath, [MAIN, 'backup', '-', '--gateways', gateways]);
  const closed = once(child, 'close');
  let messages = '';
  child.stderr.on('data', (text) => (messages += text));
  await once(child.stdout, 'readable');
  const finish = async () => {
    const bytes = child.stdout.destroyed ? Buffer.alloc(0) : Buffer.concat(await child.stdout.toArray());
    return { code: (await closed)[0], bytes, messages };
  };
  return { child, finish };
}

async function restoreFromPipe(bytes: Buffer) {
  const args = [MAIN, 'restore', '-', '--overwrite', '--gateways', addressOf(target.service)];
  const child = spawn(process.execPath, args, { env: { ...process.env, TMPDIR: folder } });
  child.stdin.end(bytes);
  const [[code], errors] = await Promise.all([once(child, 'close'), child.stderr.toArray(), child.stdout.toArray()]);
  return { code, errors: errors.join('') };
}

/** Transfers at every gateway, and a chain of plain writes that alternates between two stores and the gateways. */
function startWriters(gateways: readonly ServiceProcess[]) {
  const state = { isOn: true, transfers: 0, links: 0 };
  const pick = (): string => ACCOUNTS[Math.floor(Math.random() * ACCOUNTS.length)];
  const transfer = async (client: Redis, usesScript: boolean): Promise<void> => {
    while (state.isOn) {
      const [from, to, amount] = [pick(), pick(), 1 + Math.floor(Math.random() * 1_000)];
      const sent = usesScript
        ? client.eval(TRANSFER, 2, from, to, amount)
        : client.multi().decrby(from, amount).incrby(to, amount).exec();
      await sent.then(() => state.transfers++).catch(() => undefined);
      await sleep(PAUSE_MS);
    }
  };
  const chain = async (): Promise<void> => {
    const ends = [clientOf(gateways[0]), clientOf(gateways.at(-1)!)];
    await ends[1].call('SELECT', 'second');
    for (const end of ends) await end.del(...(await end.keys('link:*')), 'link:0');
    while (state.isOn) {
      const written = ends[state.links % 2].call('CONSISTENCY', 'QUORUM', 'SET', `link:${state.links}`, 1);
      await written.then(() => state.links++).catch(() => undefined);
      await sleep(PAUSE_MS);
    }
  };
  const loops = gateways.flatMap((each) => [true, false, false].map((form) => transfer(clientOf(each), form)));
  loops.push(chain());
  const progress = async (): Promise<void> => {
    const { transfers, links } = state;
    await until('the writers go on', () => state.transfers > transfers + 50 && state.links > links + 10, 120_000);
  };
  return { state, progress, stop: () => ((state.isOn = false), Promise.all(loops)) };
}

async function prepare(gateway: ServiceProcess): Promise<void> {
  const client = clientOf(gateway);
  await client.call('STORE', 'CREATE', 'second');
  await client.call('CONSISTENCY', 'QUORUM');
  for (let at = 0; at < FILLERS; at += 100) {
    await Promise.all(Array.from({ length: 100 }, (_, i) => client.set(`filler:${at + i}`, 'x'.repeat(1_000))));
  }
}

async function expectOneMoment(linksBefore: number): Promise<void> {
  const client = clientOf(target.service);
  const balances = (await client.mget(ACCOUNTS)).map(Number);
  expect([balances.reduce((a, b) => a + b), balances.some((balance) => balance !== 0)]).toEqual([0, true]);
  expect(await client.keys('filler:*')).toHaveLength(FILLERS);
  const names = await client.keys('link:*');
  await client.call('SELECT', 'second');
  const links = [...names, ...(await client.keys('link:*'))].map((name) => Number(name.slice('link:'.length)));
  expect(links.toSorted((a, b) => a - b)).toEqual(links.map((_, i) => i));
  expect(links.length).toBeGreaterThanOrEqual(linksBefore);
}

async function metricOf(service: ServiceProcess, name: string): Promise<number | undefined> {
  const line = (await service.admin('/metrics')).body.split('\n').find((each) => each.startsWith(`${name}{`));
  return line === undefined ? undefined : Number(line.split(' ').at(-1));
}

beforeAll(async () => {
  const environment = { HC_REPLICATION_FACTOR: '3' };
  cluster = await startCluster({ gateways: 2, environment });
  target = await startStandalone();
  await cluster.whenReady();
  await prepare(cluster.gateways[0]);
}, TIME_LIMIT_MS);

afterAll(async () => {
  for (const client of clients) client.disconnect();
  await Promise.all([cluster?.stop(), target?.stop()]);
  rmSync(folder, { recursive: true, force: true });
});

inTurn('cluster', timed)('backups of a cluster under transfers restore with the right sum', async () => {
  const [first, second] = cluster.gateways;
  expect(await metricOf(second, 'hypercache_backup_age_seconds')).toBeUndefined();
  const writers = startWriters(cluster.gateways);
  try {
    for (const gateway of explorationSize({ short: [first], long: [first, second, first] })) {
      await writers.progress();
      const { links } = writers.state;
      // A failover would lose the cut.
      const backup = () => run('backup', 'all.backup', '--gateways', addressOf(gateway));
      expect(await withSlowFailureDetector(gateway.ports.respPort, backup)).toEqual({
        code: 0,
        output: expect.stringContaining('Clients were paused for at most'),
      });
      const restored = await run('restore', 'all.backup', '--overwrite', '--gateways', addressOf(target.service));
      expect(restored).toMatchObject({ code: 0 });
      await expectOneMoment(links);
    }
  } finally {
    await writers.stop();
  }
  expect(await metricOf(second, 'hypercache_backup_age_seconds')).toBeGreaterThanOrEqual(0);
  for (const node of cluster.storageNodes) expect(await metricOf(node, 'hypercache_backup_cuts')).toBe(0);
  expect(JSON.stringify(cluster.services.map((each) => each.log()))).not.toMatch(/"WARN"[^}]*backup\.last/);
});

inTurn('pipe', timed)(
  'a standalone server is backed up to a pipe, and only a whole backup is restored from one',
  async () => {
    const source = await startStandalone();
    let writers: ReturnType<typeof startWriters> | undefined;
    try {
      await prepare(source.service);
      writers = startWriters([source.service]);
      await writers.progress();
      const { links } = writers.state;
      const backup = await stalledBackup(addressOf(source.service));
      await writers.progress();
      const { code, bytes, messages } = await backup.finish();
      expect([code, messages]).toEqual([0, expect.stringMatching(/Backed up .* to standard output/)]);
      expect(await restoreFromPipe(bytes)).toMatchObject({ code: 0 });
      expect(await restoreFromPipe(bytes.subarray(0, -1))).toEqual({
        code: 1,
        errors: expect.stringMatching(/standard input: at offset \d+: the file ends .* Nothing was changed/),
      });
      await expectOneMoment(links);
      expect([
        readdirSync(folder).filter((name) => name.startsWith('hypercache-')),
        existsSync(join(folder, '-')),
      ]).toEqual([[], false]);

      const unread = await stalledBackup(addressOf(source.service));
      unread.child.stdout.destroy();
      expect(await unread.finish()).toMatchObject({
        code: 1,
        messages: expect.stringContaining('output is incomplete'),
      });
      const interrupted = await stalledBackup(addressOf(source.service));
      interrupted.child.kill('SIGTERM');
      await eventually('the cut has ended', async () =>
        expect(await metricOf(source.service, 'hypercache_backup_cuts')).toBe(0),
      );
      expect(await interrupted.finish()).toMatchObject({ code: 1, messages: expect.stringContaining('by SIGTERM') });

      await writers.stop();
      await source.service.terminate();
      await source.service.start();
      expect(await metricOf(source.service, 'hypercache_backup_age_seconds')).toBeGreaterThanOrEqual(0);
    } finally {
      await writers?.stop();
      await source.stop();
    }
  },
);

inTurn('faults', timed)('a backup outlasts its gateway, and reports a storage node that fails', async () => {
  const [first, second] = cluster.gateways;
  const writers = startWriters([second]);
  try {
    await writers.progress();
    const { links } = writers.state;
    const moved = await stalledBackup(`${addressOf(first)},${addressOf(second)}`);
    await first.kill();
    await writers.progress();
    const { code, bytes } = await moved.finish();
    expect([code, (await restoreFromPipe(bytes)).code]).toEqual([0, 0]);
    await expectOneMoment(links);

    const broken = await stalledBackup(addressOf(second));
    await cluster.storageNodes[1].kill();
    const failed = await broken.finish();
    expect(failed).toMatchObject({ code: 1, messages: expect.stringContaining('the cut is lost') });
    expect(await restoreFromPipe(failed.bytes)).toMatchObject({ code: 1 });

    await writers.progress();
    const linksAfterFailover = writers.state.links;
    const repeated = await (await stalledBackup(addressOf(second))).finish();
    expect([repeated.code, (await restoreFromPipe(repeated.bytes)).code]).toEqual([0, 0]);
    await expectOneMoment(linksAfterFailover);
  } finally {
    await writers.stop();
  }
});

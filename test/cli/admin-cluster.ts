// Runs the admin commands as processes, and starts a cluster with logins and 100 keys for them.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withRaw } from '../client-cases/target.js';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { logIn, usersConfig } from '../support/nats-users.js';
import { downAfter, NO_SLOW_NODES } from '../support/patience.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';

export const LIMIT_MS = 240_000;
const POLL_PAUSE_MS = 1_000;

export function start(args: string[]) {
  const child = spawn(process.execPath, [join(ROOT, 'dist/apps/cli/src/main.js'), ...args], { stdio: 'pipe' });
  const outcome = { code: null as number | null, stdout: '', stderr: '' };
  child.stdout.on('data', (chunk) => (outcome.stdout += chunk));
  child.stderr.on('data', (chunk) => (outcome.stderr += chunk));
  const ended = new Promise<typeof outcome>((resolve) => child.once('close', (code) => resolve({ ...outcome, code })));
  return { child, outcome, ended };
}

/** Like `eventually`, with a longer pause between attempts, because each one starts a process. */
export const pollCli = (what: string, attempt: () => Promise<void>, limitMs: number): Promise<void> =>
  eventually(
    what,
    () =>
      attempt().catch(async (error) => {
        await sleep(POLL_PAUSE_MS);
        throw error;
      }),
    limitMs,
  );

export const jsonLines = (text: string) =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));

/** Call this in a `describe`. */
export function useAdminCluster() {
  let cluster: HyperCacheCluster;
  beforeAll(async () => {
    const environment = {
      ...downAfter(),
      ...NO_SLOW_NODES,
      HC_PASSWORD: 'secret',
      HC_PARTITIONS: '32',
      HC_REPLICATION_FACTOR: '3',
    };
    ensureBuilt();
    const nats = await startNatsServer({ config: usersConfig() });
    cluster = new HyperCacheCluster(nats, temporaryFolder(), { gateways: 2, storageNodes: 3, environment });
    for (const service of cluster.services) logIn(service);
    await cluster.start();
    await cluster.whenReady();
    const pairs = Array.from({ length: 100 }, (_, index) => [`key:${index}`, 'value']).flat();
    await eventually('the keys are written', async () => expect(await redis('MSET', ...pairs)).toBe('OK'), 60_000);
  }, LIMIT_MS);
  afterAll(() => cluster?.stop());

  const address = (index = 0) => `127.0.0.1:${cluster.gateways[index].ports.respPort}`;
  // A later flag overrides an earlier one.
  const launch = (name: string, ...args: string[]) =>
    start([name, '--gateways', address(), '--password', 'secret', ...args]);
  const run = (...args: string[]) => launch(args[0], ...args.slice(1)).ended;
  const json = async (...args: string[]) => {
    const { code, stdout } = await run(...args, '--json');
    return { code, ...JSON.parse(stdout) };
  };
  const node = async (id: string) => (await json('nodes')).nodes.find((each) => each.id === id);
  const redis = (...words: string[]) =>
    withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      await raw.run('AUTH', 'secret');
      return raw.run(...words);
    });
  const whenHealthy = () =>
    pollCli(
      'the cluster is healthy',
      async () => expect(await json('doctor')).toEqual({ code: 0, health: 'ok', findings: [] }),
      90_000,
    );

  return { cluster: () => cluster, address, launch, run, json, node, redis, whenHealthy };
}

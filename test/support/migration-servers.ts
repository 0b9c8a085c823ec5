// Starts the `hypercache` command and real servers for the migration specs. All but the standalone server stop after each test.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { freePort } from './free-port.js';
import {
  type HyperCacheCluster,
  type Standalone,
  startCluster,
  startStandalone,
  temporaryFolder,
} from './hypercache.js';
import { downAfter } from './patience.js';
import { ROOT } from './source-tree.js';

const TIME_LIMIT_MS = 600_000;
const MAIN = join(ROOT, 'dist/apps/cli/src/main.js');

export const timed = (title: string, test: () => Promise<void>): void => it(title, test, TIME_LIMIT_MS);

/** Call it once, at the top level of a spec file. */
export function migrationServers() {
  const folder = temporaryFolder();
  const cleanups: (() => unknown)[] = [];
  let shared: Standalone | undefined;

  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });
  afterAll(() => shared?.stop());
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  function launch(program: string, args: readonly string[]) {
    let child!: ChildProcess;
    const result = new Promise<{ code: unknown; output: string }>((resolve) => {
      child = execFile(program, args, { cwd: folder }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, output: stderr + stdout }),
      );
    });
    let printed = '';
    for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (text) => (printed += text));
    cleanups.push(() => child.kill('SIGKILL'));
    return { child, result, printed: () => printed };
  }

  const start = (port: number, ...args: string[]) =>
    launch(process.execPath, [MAIN, ...args, '--gateways', `127.0.0.1:${port}`]);

  async function succeed(port: number, ...args: string[]): Promise<string> {
    const result = await start(port, ...args).result;
    if (result.code !== 0) throw new Error(`${args.join(' ')} exited with ${String(result.code)}:\n${result.output}`);
    return result.output;
  }

  function clientOf(port: number, options = {}): Redis {
    const client = new Redis({ port, host: '127.0.0.1', protocol: 2, ...options }).on('error', () => undefined);
    cleanups.push(() => client.disconnect());
    return client;
  }

  function background(program: string, args: readonly string[]): ChildProcess {
    const child = spawn(program, args, { stdio: 'ignore' });
    const exited = once(child, 'exit');
    cleanups.push(() => child.kill('SIGKILL') && exited);
    return child;
  }

  async function startRedis(program = 'redis-server', ...args: string[]) {
    const port = await freePort();
    const dir = join(folder, String(port));
    mkdirSync(dir);
    const settings = ['--bind', '127.0.0.1', '--save', '', '--enable-debug-command', 'yes', '--dir', dir];
    const child = background(program, ['--port', String(port), ...settings, ...args]);
    const client = clientOf(port, { maxRetriesPerRequest: 100 });
    await client.ping();
    return { port, client, child, url: `redis://127.0.0.1:${port}`, file: join(dir, 'dump.rdb') };
  }

  /** Returns the port of the file's standalone server, without the keys and functions of earlier tests. */
  async function standalone(): Promise<number> {
    shared ??= await startStandalone();
    const { respPort } = shared.service.ports;
    const client = clientOf(respPort);
    await client.flushall();
    await client.call('FUNCTION', 'FLUSH');
    return respPort;
  }

  async function cluster(storageNodes: number): Promise<HyperCacheCluster> {
    const started = await startCluster({ storageNodes, environment: downAfter() });
    cleanups.push(() => started.stop());
    await started.whenReady();
    return started;
  }

  return { folder, cleanups, launch, start, succeed, clientOf, background, startRedis, standalone, cluster };
}

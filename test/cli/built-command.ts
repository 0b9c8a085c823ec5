// Runs the built `hypercache` command in a new folder for each test.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { watchForCrashes } from '../support/crashes.js';
import { ensureBuilt, temporaryFolder } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';
import { until } from '../support/until.js';

export const CLI = join(ROOT, 'dist/apps/cli/src/main.js');
export const FREE_PORTS = ['--resp-port', '0', '--http-port', '0', '--admin-port', '0'];
export const LIMIT_MS = 120_000;

/** Call this at the top level of a spec file. */
export function useBuiltCommand() {
  let folder: string;
  let launcher: ChildProcess | undefined;

  beforeAll(ensureBuilt, 120_000);
  beforeEach(() => {
    folder = realpathSync(temporaryFolder());
  });
  afterEach(() => {
    launcher?.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });

  const run = (...args: string[]) => spawnSync(process.execPath, [CLI, ...args], { cwd: folder, encoding: 'utf8' });

  async function start(...args: string[]) {
    const readyFile = join(folder, 'ready.json');
    rmSync(readyFile, { force: true });
    const child = spawn(process.execPath, [CLI, 'start', ...args, ...FREE_PORTS, '--log-level', 'INFO'], {
      cwd: folder,
      env: { HC_READY_FILE: readyFile },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    launcher = child;
    watchForCrashes(child);
    let output = '';
    child.stdout.on('data', (chunk) => (output += chunk));
    // The service shares the launcher's stdout, so 'close' waits for both processes.
    const closed = once(child, 'close');
    await until('the service is ready', () => existsSync(readyFile) || child.exitCode !== null, LIMIT_MS);
    const { pid: servicePid, respPort } = JSON.parse(readFileSync(readyFile, 'utf8'));
    return { child, servicePid, respPort, closed, output: () => output };
  }

  function listsFlagsOf(...services: [command: string, role: string][]): void {
    it.each(services)('%s --help lists the flags of the service', (name, role) => {
      const { status, stdout } = run(name, '--help');
      expect(status).toBe(0);
      expect(stdout).toMatch(
        new RegExp(`^Usage: hypercache ${name} [^]*role ${role}[^]*--config <file>[^]*--help-all`),
      );
    });
  }

  return { folder: () => folder, run, start, listsFlagsOf };
}

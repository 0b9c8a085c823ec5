// Runs the programs of this folder. Each has its own process group, so that the workers it forks are stopped with it.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { ROOT } from '../support/source-tree.js';
import { until } from '../support/until.js';

const LIMIT_MS = 90_000;
const OUTPUT_SHOWN_CHARS = 4_000;

export class Program {
  /** Standard output and standard error so far. */
  output = '';
  private stdout = '';
  private exit: number | string | undefined;
  private readonly pid: number | undefined;

  /** The program inherits no variable that could name another server. */
  constructor([command, ...args]: readonly string[], environment: Readonly<Record<string, string>>) {
    const child = spawn(command, args, {
      cwd: join(ROOT, 'test/programs'),
      env: { PATH: process.env['PATH'], LANG: 'C.UTF-8', PYTHONDONTWRITEBYTECODE: '1', ...environment },
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.pid = child.pid;
    child.stdout.on('data', (chunk) => (this.stdout += chunk));
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (this.output += chunk));
    child.on('error', (error) => (this.output += error.message));
    child.on('close', (code, signal) => (this.exit = code ?? String(signal)));
    process.once('exit', this.kill);
  }

  get isRunning(): boolean {
    return this.exit === undefined;
  }

  async untilPrinted(pattern: RegExp): Promise<RegExpExecArray> {
    await this.waitFor(`the program prints ${pattern}`, () => pattern.test(this.output));
    return pattern.exec(this.output)!;
  }

  /** Waits for a successful exit, and returns the JSON that the program has printed. */
  async result(): Promise<unknown> {
    await this.waitFor('the program succeeds', () => this.exit === 0);
    return JSON.parse(this.stdout);
  }

  async stop(): Promise<void> {
    process.off('exit', this.kill);
    this.kill();
    await until('the program has ended', () => !this.isRunning);
  }

  private readonly kill = (): void => {
    if (!this.isRunning || this.pid === undefined) return;
    try {
      process.kill(-this.pid, 'SIGKILL');
    } catch {
      // The group has just ended.
    }
  };

  private async waitFor(what: string, condition: () => boolean): Promise<void> {
    await until(what, () => condition() || !this.isRunning, LIMIT_MS).catch(() => undefined);
    if (condition()) return;
    const state = this.isRunning ? `still running after ${LIMIT_MS} ms` : `ended with ${this.exit}`;
    throw new Error(`expected that ${what}; ${state}:\n${this.output.slice(-OUTPUT_SHOWN_CHARS)}`);
  }
}

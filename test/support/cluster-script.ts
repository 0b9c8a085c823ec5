// Runs scripts/cluster.mjs as a separate process in a temporary folder, and observes its output and its cluster.json.
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { checkForCrash, watchForCrashes } from './crashes.js';
import { ensureBuilt, FEW_PARTITIONS, temporaryFolder } from './hypercache.js';
import { ROOT } from './source-tree.js';
import { untilReady } from './until.js';

export interface ProcessRow {
  readonly role: string;
  readonly id: string;
  readonly state: string;
  readonly pid: number | null;
  readonly ports: { readonly resp: number; readonly http: number; readonly admin: number };
  readonly logFile: string;
}

export interface ClusterState {
  readonly name: string;
  readonly pid: number;
  readonly state: string;
  readonly natsUrl: string | null;
  readonly processes: readonly ProcessRow[];
}

const START_LIMIT_MS = 90_000;

function spawnScript(args: readonly string[], environment: Readonly<Record<string, string>>): ChildProcess {
  const { NATS_URL: _, ...inherited } = process.env;
  return spawn(process.execPath, [join(ROOT, 'scripts/cluster.mjs'), ...args], {
    env: { ...inherited, ...FEW_PARTITIONS, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}

/** Runs a script that is expected to exit by itself, and removes its folder. */
export async function runClusterScript(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<{ readonly code: number | null; readonly stderr: string }> {
  ensureBuilt();
  const folder = temporaryFolder();
  const place = args.includes('--data-dir') ? [] : ['--data-dir', folder];
  const child = spawnScript([...place, ...args], environment);
  let stderr = '';
  child.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve));
  rmSync(folder, { recursive: true, force: true });
  return { code, stderr };
}

export class ClusterScript {
  /** Standard output and standard error so far. */
  output = '';
  /** Resolves to the exit code. */
  ended: Promise<number | null> = Promise.resolve(null);
  private child: ChildProcess | undefined;

  constructor(readonly folder = temporaryFolder()) {}

  /** The variables with which another process logs in to this cluster's NATS. */
  get natsLogin(): Record<string, string> {
    return { HC_NATS_USER: 'services', HC_NATS_PASSWORD_FILE: join(this.folder, 'nats-services.password') };
  }

  /** Returns once the cluster is ready. */
  async start(args: readonly string[]): Promise<void> {
    await this.run(args, /^Try: /m);
  }

  /** Another run of the script, whose storage nodes join this cluster. Returns once they are ready. */
  async join(storageNodes: number): Promise<ClusterScript> {
    const more = new ClusterScript(this.folder);
    await more.run(['--join', String(storageNodes)], /^storage-\d+ is ready/m);
    return more;
  }

  /** Returns once the output matches. */
  async run(args: readonly string[], readyLine: RegExp): Promise<void> {
    ensureBuilt();
    const child = spawnScript(['--data-dir', this.folder, ...args], {});
    this.child = child;
    watchForCrashes(child);
    this.ended = new Promise((resolve) => child.once('close', resolve));
    const collect = (chunk: Buffer): void => void (this.output += chunk.toString());
    child.stdout?.on('data', collect);
    child.stderr?.on('data', collect);
    await untilReady('the script is ready', () => this.isOver || readyLine.test(this.output), START_LIMIT_MS);
    if (this.isOver) throw new Error(`the script ended:\n${this.output}`);
  }

  get pid(): number {
    return this.child?.pid as number;
  }

  state(): ClusterState {
    return JSON.parse(readFileSync(join(this.folder, 'cluster.json'), 'utf8')) as ClusterState;
  }

  logOf(id: string): string {
    return readFileSync(join(this.folder, 'logs', `${id}.log`), 'utf8');
  }

  signal(signal: NodeJS.Signals): void {
    this.child?.kill(signal);
  }

  /** Returns the exit code, or null after a signal that cannot be handled. */
  async stop(signal: NodeJS.Signals): Promise<number | null> {
    this.signal(signal);
    return this.ended;
  }

  /** Stops all remaining processes and removes the folder. */
  async remove(): Promise<void> {
    await this.stop('SIGKILL');
    for (const { pid, logFile } of this.state().processes) {
      if (existsSync(logFile)) readFileSync(logFile, 'utf8').split('\n').forEach(checkForCrash);
      try {
        if (pid !== null) process.kill(pid, 'SIGKILL');
      } catch {
        // The process has already exited.
      }
    }
    rmSync(this.folder, { recursive: true, force: true });
  }

  private get isOver(): boolean {
    return this.child?.exitCode !== null || this.child.signalCode !== null;
  }
}

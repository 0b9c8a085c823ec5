// Runs one built service as a process, as an operator does. It is configured by the environment, reports readiness in a
// file, and is stopped by its process id. Services that a test leaves running are killed when the test process exits.
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { NODE_FLAGS } from '#libs/server/launcher';
import { reportCrash, watchForCrashes } from './crashes.js';
import { workerPort } from './free-port.js';
import { ROOT } from './source-tree.js';
import { DeadlineError, untilReady } from './until.js';

export type Role = 'standalone' | 'gateway' | 'storage-node' | 'coordinator';

/** The ports that a ready service listens on. An unused port is 0. */
export interface Ports {
  readonly respPort: number;
  readonly httpPort: number;
  readonly adminPort: number;
}

export interface Exit {
  /** Null when a signal ended it. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** One line of a service's log. */
export interface LogLine {
  readonly level: string;
  readonly component: string;
  readonly message: string;
  readonly [field: string]: unknown;
}

/** A service starts in less than a second, but takes much longer on a busy machine. */
const READY_LIMIT_MS = 60_000;
const ADMIN_LIMIT_MS = 20_000;
const START_ATTEMPTS = 3;
const PORT_TAKEN = /port \d+ is in use/;
/** Node ends its own report of an exception with its version. */
const UNCAUGHT_EXCEPTION = /^Node\.js v\d+/m;
const ENDING_SIGNALS = ['SIGINT', 'SIGKILL', 'SIGTERM'];
/** `collectGarbage` does nothing if V8 exposes its function under another name. */
const HIDDEN_COLLECTOR_FLAG = '--expose-gc-as=unusedGc';
const MAX_OUTPUT_CHARS = 4_000_000;
/** These variables of the test's own environment must not reach a service. */
const FOREIGN_VARIABLES = /^(?:HC_|NATS_|OTEL_|NODE_OPTIONS$|NODE_V8_COVERAGE$)/;

const alive = new Set<ChildProcess>();
process.once('exit', () => {
  for (const child of alive) child.kill('SIGKILL');
});

export class ServiceProcess {
  private child: ChildProcess | undefined;
  private exited: Promise<Exit> = Promise.resolve({ code: null, signal: null });
  private readonly readyFile: string;
  private readyPorts: Ports | undefined;
  /** Whether a test has requested or expects the exit of the current run. */
  private mayEnd = false;
  /** The output streams of the current run. */
  stdout = '';
  stderr = '';
  /** From the spawn to the ready file. */
  startMs = 0;
  /** The built checkout that the next run uses. */
  release = ROOT;
  /** Whether the service skips the full collections of its start, which take a fifth of that start's CPU time. */
  skipsFirstCollection = false;

  /**
   * @param folder the folder that the service may write to
   * @param environment settings as HC_* variables
   * @param args flags
   */
  constructor(
    readonly role: Role,
    readonly id: string,
    private readonly folder: string,
    private environment: Readonly<Record<string, string>>,
    private readonly args: readonly string[] = [],
  ) {
    this.readyFile = join(folder, `${id}.ready.json`);
  }

  get pid(): number {
    const pid = this.child?.pid;
    if (pid === undefined) throw new Error(`${this.id} does not run`);
    return pid;
  }

  /** The folder whose contents survive restarts. */
  get dataFolder(): string {
    return join(this.folder, this.id);
  }

  get running(): boolean {
    return this.child !== undefined && this.child.exitCode === null && this.child.signalCode === null;
  }

  get ports(): Ports {
    if (this.readyPorts === undefined) throw new Error(`${this.id} is not ready`);
    return this.readyPorts;
  }

  /** The lines of its log so far. */
  log(): LogLine[] {
    const lines = this.stdout.split('\n').filter((line) => line.startsWith('{') && line.endsWith('}'));
    return lines.map((line) => JSON.parse(line) as LogLine);
  }

  /** Adds settings for the next run. */
  configure(environment: Readonly<Record<string, string>>): void {
    this.environment = { ...this.environment, ...environment };
  }

  /** Starts the process. After an earlier run, it uses the same ports again. */
  spawn(): void {
    rmSync(this.readyFile, { force: true });
    this.stdout = '';
    this.stderr = '';
    this.mayEnd = false;
    const main = join(this.release, 'dist', 'apps', this.role, 'src', 'main.js');
    const flags = this.skipsFirstCollection ? [...NODE_FLAGS, HIDDEN_COLLECTOR_FLAG] : NODE_FLAGS;
    const child = spawn(process.execPath, [...flags, main, ...this.args], {
      cwd: this.folder,
      env: { ...ownEnvironment(), ...this.defaults(), ...this.environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.child = child;
    alive.add(child);
    watchForCrashes(child);
    child.stdout.setEncoding('utf8').on('data', (text: string) => (this.stdout = bounded(this.stdout + text)));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.stderr = bounded(this.stderr + text)));
    this.exited = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        alive.delete(child);
        this.reportUnlessAsked({ code, signal });
        resolve({ code, signal });
      });
    });
  }

  /**
   * Starts the process and waits until it reports that it is ready. If another process takes a chosen port before the
   * service listens on it, the start is retried with new ports.
   */
  async start(limitMs = READY_LIMIT_MS, attempts = START_ATTEMPTS): Promise<this> {
    const startedAt = performance.now();
    this.spawn();
    try {
      await this.whenReady(limitMs);
    } catch (error) {
      const isPortTaken = this.readyPorts === undefined && PORT_TAKEN.test(String(error));
      if (attempts > 1 && isPortTaken) return this.start(limitMs, attempts - 1);
      throw error;
    }
    this.startMs = performance.now() - startedAt;
    return this;
  }

  async whenReady(limitMs = READY_LIMIT_MS): Promise<void> {
    try {
      await untilReady('the ready file', () => !this.running || existsSync(this.readyFile), limitMs);
    } catch (error) {
      throw new DeadlineError(`${this.id} was not ready: ${this.lastLines()}`, { cause: error });
    }
    if (!existsSync(this.readyFile)) throw new Error(`${this.id} ended before it was ready: ${this.lastLines()}`);
    this.readyPorts = JSON.parse(readFileSync(this.readyFile, 'utf8')) as Ports;
  }

  /** Kills the process and waits for its exit. */
  async kill(): Promise<void> {
    if (this.running) this.signal('SIGKILL');
    await this.exited;
  }

  /** Asks the process to stop, and returns how it exited. */
  async terminate(signal: NodeJS.Signals = 'SIGTERM'): Promise<Exit> {
    this.signal(signal);
    return this.exited;
  }

  signal(signal: NodeJS.Signals): void {
    this.mayEnd ||= this.running && ENDING_SIGNALS.includes(signal);
    this.child?.kill(signal);
  }

  whenExited(): Promise<Exit> {
    this.mayEnd = true;
    return this.exited;
  }

  /** Resident memory in bytes, as the system counts it. */
  residentBytes(): number {
    return this.statusBytes('VmRSS');
  }

  /** The most resident memory that the current run has had. */
  peakResidentBytes(): number {
    return this.statusBytes('VmHWM');
  }

  /** Sends a GET request to the admin port. */
  async admin(path: string): Promise<{ readonly status: number; readonly body: string }> {
    const response = await fetch(`http://127.0.0.1:${this.ports.adminPort}${path}`, {
      signal: AbortSignal.timeout(ADMIN_LIMIT_MS),
      headers: { connection: 'close' },
    });
    return { status: response.status, body: await response.text() };
  }

  private statusBytes(field: string): number {
    const status = readFileSync(`/proc/${this.pid}/status`, 'utf8');
    return Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]) * 1024;
  }

  private reportUnlessAsked({ code, signal }: Exit): void {
    if ((this.mayEnd || !existsSync(this.readyFile)) && !UNCAUGHT_EXCEPTION.test(this.stderr)) return;
    reportCrash(`${this.id} ended by itself (${signal ?? code}): ${this.lastLines()}`);
  }

  private defaults(): Record<string, string> {
    // A port that the service chose could be chosen by a service of another worker while this one is down.
    const { respPort = workerPort(), httpPort = workerPort(), adminPort = workerPort() } = this.readyPorts ?? {};
    return {
      HC_NODE_ID: this.id,
      // Otherwise a spec of transactions across partitions would soon have none.
      HC_CLUSTER_GATHER_QUEUES: 'no',
      HC_DATA_DIR: this.dataFolder,
      HC_READY_FILE: this.readyFile,
      HC_RESP_PORT: String(respPort),
      HC_HTTP_PORT: String(httpPort),
      HC_ADMIN_PORT: String(adminPort),
    };
  }

  private lastLines(): string {
    return `${this.stdout}\n${this.stderr}`.trim().split('\n').slice(-12).join('\n');
  }
}

function ownEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !FOREIGN_VARIABLES.test(name)));
}

function bounded(text: string): string {
  return text.length > MAX_OUTPUT_CHARS ? text.slice(-MAX_OUTPUT_CHARS / 2) : text;
}

/**
 * One process of a local cluster. It writes to a log file and runs in its own process group, so that Ctrl-C reaches only the
 * launcher, which stops the processes in order.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, existsSync, fstatSync, openSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { failureText, lastRecoveredBytes, lastWarning } from './process-log.js';
import { signalProcess, type ServiceRole } from '#libs/server/service-process';

const MIN_READY_POLL_MS = 20;
/** Polling slows down to this interval, because a process may wait hours for an operator. */
const MAX_READY_POLL_MS = 500;

export type ProcessRole = ServiceRole | 'nats';
export type ProcessState = 'down' | 'starting' | 'ready';

/** A port is 0 if the process does not listen on it. */
export interface ProcessPorts {
  readonly resp: number;
  readonly http: number;
  readonly admin: number;
  readonly nats?: number;
}

export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd?: string;
  readonly ipc: boolean;
}

export interface MemberSettings {
  readonly role: ProcessRole;
  readonly id: string;
  readonly logFile: string;
  readonly readyFile: string;
  /** The command that started the cluster, for hints in error messages. */
  readonly clusterCommand?: string | undefined;
  /** Called for every start, because a restart reuses the ports of the first start. */
  readonly launch: (self: ClusterProcess) => Launch;
  /** Returns the ports once the process has reported that it is ready. */
  readonly readReport: (self: ClusterProcess) => ProcessPorts | undefined;
}

interface ProcessSettings extends MemberSettings {
  /** Called when the process exits without being asked to. */
  readonly onExit: (self: ClusterProcess, reason: string) => void;
}

/** A service chooses a free port some time before it listens, so another process can take it. */
const MAX_PORT_RETRIES = 2;
const PORT_TAKEN = /network\.(resp|http|admin)_port: port \d+ is in use/;

export class ClusterProcess {
  state: ProcessState = 'down';
  /** Kept across a restart until the next report. */
  ports: ProcessPorts = { resp: 0, http: 0, admin: 0 };
  /** Whether `stop` or `kill` was called since the last start. */
  stopping = false;
  /** The `performance.now()` of the last start. */
  startedAt = 0;
  /** Resolves when the most recently started process has exited. */
  exited: Promise<void> = Promise.resolve();
  private child: ChildProcess | undefined;
  /** The size of the log before the last start. */
  private logOffset = 0;
  private recoveredBytes: number | undefined;

  constructor(private readonly settings: ProcessSettings) {}

  get id(): string {
    return this.settings.id;
  }

  get role(): ProcessRole {
    return this.settings.role;
  }

  get logFile(): string {
    return this.settings.logFile;
  }

  get pid(): number | undefined {
    return this.isRunning ? this.child?.pid : undefined;
  }

  get isRunning(): boolean {
    return this.child !== undefined && this.child.exitCode === null && this.child.signalCode === null;
  }

  /** The last warning or error that was logged since the last start. */
  get lastWarning(): string | undefined {
    return lastWarning(this.logFile, this.logOffset);
  }

  /** Says that the process is not ready, with the reason from its log. */
  get notReadyMessage(): string {
    const { logFile } = this;
    const seconds = ((performance.now() - this.startedAt) / 1000).toFixed(0);
    const what = this.state === 'starting' ? `was not ready after ${seconds} s` : 'ended before it was ready';
    const log = existsSync(logFile) ? readFileSync(logFile).subarray(this.logOffset).toString('utf8') : '';
    return `${this.id} ${what}${failureText(logFile, log, this.settings.clusterCommand)}`;
  }

  /** The signal that ended the last run, unless it is one that stops a process on purpose. */
  get crashSignal(): NodeJS.Signals | undefined {
    const signal = this.child?.signalCode ?? undefined;
    return signal === 'SIGTERM' || signal === 'SIGINT' || signal === 'SIGKILL' ? undefined : signal;
  }

  /** Returns whether the starting process has reported progress in reading its event log since the previous call. */
  pollProgress(): boolean {
    if (this.state !== 'starting') return false;
    const previous = this.recoveredBytes;
    this.recoveredBytes = lastRecoveredBytes(this.logFile, this.logOffset) ?? previous;
    // The count falls when a node reads a damaged log again.
    return this.recoveredBytes !== previous;
  }

  start(): void {
    this.recoveredBytes = undefined;
    this.stopping = false;
    this.startedAt = performance.now();
    let resolveExit: () => void;
    const exited = new Promise<void>((resolve) => (resolveExit = resolve));
    this.spawn(MAX_PORT_RETRIES, (reason) => {
      this.state = 'down';
      resolveExit();
      if (!this.stopping) this.settings.onExit(this, reason);
    });
    this.state = 'starting';
    this.exited = exited;
  }

  private spawn(retries: number, onExit: (reason: string) => void): void {
    rmSync(this.settings.readyFile, { force: true });
    const { command, args, env, cwd, ipc } = this.settings.launch(this);
    const log = openSync(this.logFile, 'a');
    this.logOffset = fstatSync(log).size;
    const child = spawn(command, args, {
      cwd,
      env,
      detached: true,
      windowsHide: true,
      stdio: ipc ? ['ignore', log, log, 'ipc'] : ['ignore', log, log],
    });
    closeSync(log);
    this.child = child;
    const onEnd = (reason: string): void => {
      if (this.state === 'down' || this.child !== child) return;
      if (retries > 0 && this.hasLostChosenPort(args)) this.spawn(retries - 1, onExit);
      else onExit(reason);
    };
    child.once('error', (error) => onEnd(error.message));
    child.once('exit', (code, signal) => onEnd(signal ?? `exit code ${code}`));
  }

  private hasLostChosenPort(args: readonly string[]): boolean {
    const name = this.state === 'starting' && !this.stopping ? PORT_TAKEN.exec(this.notReadyMessage)?.[1] : undefined;
    return name !== undefined && args[args.lastIndexOf(`--${name}-port`) + 1] === '0';
  }

  /** Rejects if the process exits before it is ready, or after a period of `limitMs` without progress. */
  async whenReady(limitMs = Infinity): Promise<void> {
    const { exited } = this;
    await Promise.race([exited, this.pollReport(exited, limitMs)]);
    // The process may have exited and been restarted in the meantime.
    if (this.exited !== exited) throw new Error(`${this.id} ended before it was ready`);
    if (this.state !== 'ready') throw new Error(this.notReadyMessage);
  }

  /** Sends SIGTERM, and SIGKILL after the limit. Returns whether the process exited in time. */
  async stop(limitMs: number): Promise<boolean> {
    if (this.child === undefined || !this.isRunning) return true;
    this.stopping = true;
    signalProcess(this.child, 'SIGTERM');
    const timer = new AbortController();
    const inTime = await Promise.race([
      this.exited.then(() => true),
      sleep(limitMs, false, { signal: timer.signal }).catch(() => true),
    ]);
    timer.abort();
    if (!inTime) await this.kill();
    return inTime;
  }

  /** Sends SIGKILL and resolves when the process has exited. */
  kill(): Promise<void> {
    if (this.isRunning) {
      this.stopping = true;
      this.child?.kill('SIGKILL');
    }
    return this.exited;
  }

  /** Sends a signal that is not meant to end the process, such as SIGSTOP. */
  signal(name: NodeJS.Signals): void {
    if (this.isRunning) this.child?.kill(name);
  }

  private async pollReport(exited: Promise<void>, limitMs: number): Promise<void> {
    const calledAt = performance.now();
    const waitedMs = (): number => performance.now() - calledAt;
    let allowedMs = limitMs;
    while (this.exited === exited && this.state === 'starting') {
      if (waitedMs() > allowedMs) {
        if (!this.pollProgress()) return;
        allowedMs = waitedMs() + limitMs;
      }
      const ports = this.settings.readReport(this);
      if (ports !== undefined) {
        this.ports = ports;
        this.state = 'ready';
        return;
      }
      const pauseMs = Math.min(MAX_READY_POLL_MS, Math.max(MIN_READY_POLL_MS, waitedMs() / 100));
      await sleep(pauseMs, undefined, { ref: false });
    }
  }
}

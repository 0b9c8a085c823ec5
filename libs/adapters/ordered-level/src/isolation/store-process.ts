/**
 * The child process that holds one database. LevelDB compacts in the background without verifying checksums, and aborts its
 * process on some damage. The next process repairs the files, and repeats the unanswered calls in their order. That is safe,
 * because every change is idempotent.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { backoffMs } from '#libs/foundation/kernel';
import { type DiskCallback, DiskError, type OrderedOpenOptions } from '#libs/foundation/ports';
import type { Call, Method, Outcome, Report } from './messages.js';

/** The first crash is followed by a restart at once. After each further one, calls fail for a time that doubles. */
const PAUSE_MS = { first: 1_000, max: 60_000 };
/** A database that has been open for this long ends a series of crashes. */
const STABLE_MS = 60_000;
const MAX_QUOTED_CHARS = 300;
/** The process allocates little besides buffers. */
const NODE_FLAGS = ['--max-semi-space-size=1'];
const OPEN_ID = 0;

export interface Isolation {
  /** The program that calls `serveStore`. */
  readonly program: URL;
  onCrash(name: string, reason: string): void;
}

export class StoreProcess {
  private options: OrderedOpenOptions = {};
  private child: ChildProcess | undefined;
  private state: 'closed' | 'opening' | 'open' = 'closed';
  /** The unanswered calls, in order. Each caller limits its own. */
  private readonly calls = new Map<number, { readonly call: Call; readonly done: DiskCallback<unknown> }>();
  private lastId = OPEN_ID;
  private openedAtMs = Infinity;
  private crashes = 0;
  private pause: { readonly untilMs: number; readonly error: DiskError } | undefined;
  /** Whether damage may have ended a process since the database was last opened. */
  private hasCrashed = false;

  constructor(
    private readonly isolation: Isolation,
    private readonly root: string,
    private readonly name: string,
  ) {}

  /** Resolves once the database is open. After a failure the process stays, because the caller will try again. */
  whenOpen(options: OrderedOpenOptions): Promise<void> {
    this.options = options;
    return new Promise((resolve, reject) => this.call('fileBytes', [], (error) => (error ? reject(error) : resolve())));
  }

  /** Starts the process and opens the database first, if necessary. */
  call<T>(method: Method, args: readonly unknown[], done: DiskCallback<T>): void {
    const call = { id: ++this.lastId, method, args };
    this.calls.set(call.id, { call, done: done as DiskCallback<unknown> });
    if (this.state === 'open') this.send(call);
    else if (this.state === 'closed') this.open();
  }

  /** Fails the unanswered calls, and resolves once the process has ended. */
  async end(): Promise<void> {
    const { child } = this;
    this.child = undefined;
    this.fail(new DiskError('closed', this.name, `${this.name} is closed`));
    if (child?.kill('SIGKILL') === true) await new Promise((resolve) => child.once('close', resolve));
  }

  private open(): void {
    const { pause, hasCrashed } = this;
    this.state = 'opening';
    if (pause !== undefined && performance.now() < pause.untilMs)
      return void setImmediate(() => this.fail(pause.error));
    try {
      this.child ??= this.spawn();
    } catch (error) {
      return void setImmediate(() => this.onEnded(String(error), false));
    }
    this.send({ id: OPEN_ID, method: 'open', args: [{ ...this.options, onSalvaged: undefined, hasCrashed }] });
  }

  private spawn(): ChildProcess {
    const child = fork(this.isolation.program, [this.root, this.name], {
      execArgv: NODE_FLAGS,
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    // A child that hangs would not notice the end of this process, and would keep the database locked.
    const kill = (): void => void child.kill('SIGKILL');
    process.once('exit', kill);
    child.once('close', () => process.off('exit', kill));
    let output = '';
    const onEnded = (reason: string, mayBeDamage: boolean): void => {
      if (child === this.child) this.onEnded(`${reason} ${output}`.trim(), mayBeDamage);
    };
    child.stderr?.on('data', (bytes: Buffer) => (output = `${output}${bytes.toString()}`.slice(-MAX_QUOTED_CHARS)));
    child.on('message', (report: Report) => {
      if (report === 'salvaged') this.options.onSalvaged?.();
      else if (child === this.child) this.settle(report);
    });
    child.on('error', (error) => onEnded(error.message, false));
    child.on('close', (code, signal) => onEnded(signal ?? `exit code ${code}`, signal !== 'SIGKILL'));
    return child;
  }

  /** A failure to send is followed by the end of the process. */
  private send(call: Call): void {
    if (this.child?.connected === true) this.child.send(call, () => undefined);
  }

  private settle({ id, error, value }: Outcome): void {
    const failure = error && new DiskError(error.code, this.name, error.message);
    if (id === OPEN_ID) return failure === undefined ? this.onOpened() : this.fail(failure);
    const waiting = this.calls.get(id);
    this.calls.delete(id);
    waiting?.done(failure, value);
  }

  private onOpened(): void {
    this.state = 'open';
    this.openedAtMs = performance.now();
    this.hasCrashed = false;
    for (const { call } of this.calls.values()) this.send(call);
  }

  private onEnded(reason: string, mayBeDamage: boolean): void {
    const nowMs = performance.now();
    if (nowMs - this.openedAtMs >= STABLE_MS) this.crashes = 0;
    this.child = undefined;
    this.openedAtMs = Infinity;
    this.hasCrashed ||= mayBeDamage;
    this.isolation.onCrash(this.name, reason);
    if (this.crashes++ === 0) return this.open();
    const error = new DiskError('io', this.name, `the process of ${this.name} has ended repeatedly: ${reason}`);
    this.pause = { untilMs: nowMs + backoffMs(this.crashes - 2, PAUSE_MS.first, PAUSE_MS.max), error };
    this.fail(error);
  }

  private fail(error: DiskError): void {
    const failed = [...this.calls.values()];
    this.calls.clear();
    this.state = 'closed';
    for (const { done } of failed) done(error, undefined);
  }
}

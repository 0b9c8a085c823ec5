/** The child process of an embedded server. This file uses no timers and no clock, because the caller may have faked them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import {
  compatibilityFlags,
  EMBEDDED_SETTINGS_VARIABLE,
  type EmbeddedOutcome,
  type EmbeddedRequest,
  PACKAGE_ROOT,
  PARENT_GUARD_URL,
} from '#libs/server/service-process';

const PROGRAM = join(PACKAGE_ROOT, 'dist/apps/standalone/src/main.js');
const CACHED_PROGRAM = join(PACKAGE_ROOT, 'dist/libs/server/launcher/src/cached-start.js');
/** A build without the bundler lacks it. */
const CACHED_SCRIPT = join(PACKAGE_ROOT, 'dist/shared/embedded-script.js');
const MAX_REASON_LENGTH = 16_384;
/** The parent's settings, loaders, debugger and tracing are not meant for the server. */
const PARENT_VARIABLES = /^(HC_|OTEL_|NODE_OPTIONS$|WATCH_REPORT_DEPENDENCIES$)/;
/** Under Yarn Plug'n'Play, the server finds its dependencies only through these entries of NODE_OPTIONS. */
const YARN_LOADERS = /--[\w-]+[ =](?:"[^"]*\.pnp\.[\w.]+"|\S*\.pnp\.[\w.]+(?!\S))/g;

interface Waiter {
  resolve(message: unknown): void;
  reject(error: Error): void;
}

export class ServerProcess {
  private readonly child: ChildProcess;
  private readonly ended: Promise<Error>;
  /** The callers that wait for a message, oldest first. */
  private readonly waiters: Waiter[] = [];
  private isEnding = false;
  private isHoldingParent = true;

  constructor(settings: object, printsLog: boolean) {
    const inherited = Object.entries(process.env).filter(([name]) => !PARENT_VARIABLES.test(name));
    const args = [
      ...compatibilityFlags(process.versions.node),
      '--import',
      PARENT_GUARD_URL,
      mayCacheCode() ? CACHED_PROGRAM : PROGRAM,
    ];
    this.child = spawn(process.execPath, args, {
      // Node passes NODE_V8_COVERAGE on unless it is set here.
      env: {
        ...Object.fromEntries(inherited),
        NODE_V8_COVERAGE: '',
        NODE_OPTIONS: process.env['NODE_OPTIONS']?.match(YARN_LOADERS)?.join(' '),
        [EMBEDDED_SETTINGS_VARIABLE]: JSON.stringify(settings, keepNonFinite),
      },
      stdio: ['ignore', printsLog ? 'inherit' : 'ignore', 'pipe', 'ipc'],
      // Ctrl-C must reach only the parent, whose handler may still need the server.
      detached: true,
      windowsHide: true,
    });
    this.child.on('message', (message) => {
      this.waiters.shift()?.resolve(message);
      this.holdParent();
    });
    this.ended = reasonOfEnd(this.child).then((reason) => {
      this.isEnding = true;
      for (const waiter of this.waiters.splice(0)) waiter.reject(reason);
      return reason;
    });
  }

  get pid(): number {
    return this.child.pid ?? 0;
  }

  /** Rejects with the reason if the process ends first. */
  nextMessage(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.waiters.push({ resolve, reject });
      this.holdParent();
    });
  }

  async ask(request: EmbeddedRequest): Promise<void> {
    if (this.isEnding) throw new Error('The server has stopped');
    // If the message cannot be sent, the end of the process rejects the call.
    this.child.send(request, () => undefined);
    const { failure } = (await this.nextMessage()) as EmbeddedOutcome;
    if (failure !== undefined) throw new Error(failure);
  }

  /** Rejects if a graceful stop fails, because the data folder may then lack writes. */
  async stop(isGraceful: boolean): Promise<void> {
    const wasRunning = !this.isEnding;
    this.isEnding = true;
    this.holdParent();
    if (!isGraceful) this.child.kill('SIGKILL');
    else if (this.child.connected) this.child.disconnect();
    const reason = await this.ended;
    if (isGraceful && wasRunning && this.child.exitCode !== 0) throw reason;
  }

  /** The server keeps the parent alive only while the parent waits for it. */
  private holdParent(): void {
    const holds = this.isEnding || this.waiters.length > 0;
    // Bun counts repeated calls, and its channel has neither method.
    if (holds === this.isHoldingParent) return;
    this.isHoldingParent = holds;
    const method = holds ? 'ref' : 'unref';
    for (const handle of [this.child, this.child.channel, this.child.stderr as Socket | null]) handle?.[method]?.();
  }
}

/** The cache needs Node itself, and a package outside Yarn's archives. */
function mayCacheCode(): boolean {
  if (process.env['NODE_DISABLE_COMPILE_CACHE']) return false;
  return !['bun', 'deno', 'pnp'].some((name) => name in process.versions) && existsSync(CACHED_SCRIPT);
}

/** JSON turns NaN and Infinity into null, which selects a setting's default. As text, the server refuses them. */
function keepNonFinite(_name: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isFinite(value) ? String(value) : value;
}

/** Does not use the child's `close` event, which Node omits after the parent has disconnected. */
function reasonOfEnd(child: ChildProcess): Promise<Error> {
  let output = '';
  child.stderr?.setEncoding('utf8').on('data', (text) => (output = (output + text).slice(-MAX_REASON_LENGTH)));
  const allOutput = new Promise((resolve) => child.stderr?.once('close', resolve));
  return new Promise((resolve) => {
    child.on('error', resolve).once('exit', (code, signal) => {
      const fallback = `The server ended with ${signal ?? `exit code ${code}`}; the option "log" prints its log`;
      resolve(allOutput.then(() => new Error(output.trim() || fallback)));
    });
  });
}

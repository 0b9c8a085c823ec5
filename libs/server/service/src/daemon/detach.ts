/**
 * Redis's `daemonize`. Node cannot fork, so the process starts itself again in a new session. It shows the output of
 * that daemon until the daemon releases it, so that the caller sees warnings and a failed start.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, writeSync } from 'node:fs';
import type { Readable } from 'node:stream';
import type { Environment } from '#libs/server/config';

const DAEMON_VARIABLE = 'HYPERCACHE_DAEMON';
/** This is no IPC channel, because the parent guard stops a service when that closes. */
const RELEASE_DESCRIPTOR = 3;

export function isDaemon(env: Environment): boolean {
  return env[DAEMON_VARIABLE] !== undefined;
}

/** Returns the exit code for the caller. `input` is the configuration that this process has read from its standard input. */
export async function startDaemon(input: string | undefined): Promise<number> {
  const daemon = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(1)], {
    env: { ...process.env, [DAEMON_VARIABLE]: '1' },
    stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe', 'pipe'],
    detached: true,
    windowsHide: true,
  });
  ignoreOutputErrors();
  daemon.stdin?.on('error', ignore).end(input);
  daemon.stdout!.on('data', (chunk: Buffer) => process.stdout.write(chunk));
  daemon.stderr!.on('data', (chunk: Buffer) => process.stderr.write(chunk));
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => daemon.kill(signal));
  return Promise.race([
    once(daemon, 'close').then(([code]) => (code as number | null) || 1),
    // The output that precedes the release is read in the same turn of the event loop at the latest.
    once(daemon.stdio[RELEASE_DESCRIPTOR] as Readable, 'data').then(
      () => new Promise<number>((resolve) => setImmediate(resolve, 0)),
    ),
  ]);
}

/** Lets the process that has started this daemon exit. The daemon's output has no reader from then on. */
export function releaseCaller(): void {
  ignoreOutputErrors();
  try {
    writeSync(RELEASE_DESCRIPTOR, '\n');
    closeSync(RELEASE_DESCRIPTOR);
  } catch {
    // The caller has been killed.
  }
}

const ignore = (): void => undefined;

/** Call this once the reader or the terminal of the output may be gone. */
export function ignoreOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.off('error', ignore).on('error', ignore);
}

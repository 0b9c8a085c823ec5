/** Runs a measurement in a separate Node process: a program in dist that sends one message and exits. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { NODE_TUNABLES } from '#libs/server/launcher';
import { stopAtExit } from './child-process.js';

/**
 * Starts the program with manual garbage collection and with huge pages, like a service. Resolves to its message, or
 * rejects if it exits without one.
 */
export async function resultOf<T>(
  program: string,
  args: readonly (string | number)[],
  nodeFlags: readonly string[] = [],
): Promise<T> {
  const child = fork(program, args.map(String), {
    execArgv: ['--expose-gc', ...nodeFlags],
    env: { ...NODE_TUNABLES, ...process.env },
  });
  stopAtExit(child);
  const ended = once(child, 'exit');
  const [message] = await Promise.race([
    once(child, 'message') as Promise<[T]>,
    ended.then(([code]) => Promise.reject(new Error(`${program} ended with ${String(code)}`))),
  ]);
  await ended;
  return message;
}

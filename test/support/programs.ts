// Runs programs with a given environment only, so that the developer's settings and credentials cannot reach them.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { watchForCrashes } from './crashes.js';

export interface Program {
  readonly output: () => string;
  readonly exited: Promise<{ readonly code: number | null; readonly stdout: string; readonly output: string }>;
  stop(signal?: NodeJS.Signals): Program['exited'];
}

const alive = new Set<ChildProcess>();
process.once('exit', () => alive.forEach((child) => child.kill('SIGKILL')));

export function startProgram(command: readonly string[], cwd: string, env: Record<string, string> = {}): Program {
  const child = spawn(command[0], command.slice(1), {
    cwd,
    env: { PATH: process.env['PATH'], HOME: cwd, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  alive.add(child);
  watchForCrashes(child);
  let stdout = '';
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += String(text)));
  const exited = once(child, 'close').then(([code]) => {
    alive.delete(child);
    return { code: code as number | null, stdout, output };
  });
  return {
    output: () => output,
    exited,
    stop: (signal = 'SIGKILL') => {
      child.kill(signal);
      return exited;
    },
  };
}

export const runProgram = (...args: Parameters<typeof startProgram>): Program['exited'] => startProgram(...args).exited;

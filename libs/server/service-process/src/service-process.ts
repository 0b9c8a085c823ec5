/** How a service is started and signalled as a child process. No shell is involved. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { compatibilityFlags, NODE_TUNABLES, tuningFlags } from './node-flags.js';
import { PACKAGE_ROOT, PARENT_GUARD_URL } from './package-paths.js';

export type ServiceRole = 'coordinator' | 'storage-node' | 'gateway';

/** The arguments for Node. The child needs an IPC channel, through which it notices the death of its parent. */
export function serviceArguments(role: ServiceRole | 'standalone', flags: readonly string[]): string[] {
  const program = join(PACKAGE_ROOT, 'dist', 'apps', role, 'src', 'main.js');
  const { node } = process.versions;
  return [
    ...tuningFlags(node),
    ...compatibilityFlags(node),
    ...addressSpaceFlags(),
    '--import',
    PARENT_GUARD_URL,
    program,
    ...flags,
  ];
}

/** V8 reserves about 10 GiB of addresses for each WebAssembly module, unless it checks the bounds of each access instead. */
function addressSpaceFlags(): string[] {
  try {
    const isLimited = /^Max address space +\d/m.test(readFileSync('/proc/self/limits', 'utf8'));
    return isLimited ? ['--disable-wasm-trap-handler'] : [];
  } catch {
    return [];
  }
}

/** The environment of a service. Tunables that the user has set are kept. */
export function serviceEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const tunables = Object.entries(NODE_TUNABLES).map(([name, value]) => [name, env[name] || value] as const);
  return { ...env, ...Object.fromEntries(tunables) };
}

/** Sends a signal that asks a child to stop. Windows would kill the child at once, so there the IPC channel is closed instead. */
export function signalProcess(child: ChildProcess, signal: NodeJS.Signals): void {
  if (process.platform === 'win32' && child.connected) child.disconnect();
  else child.kill(signal);
}

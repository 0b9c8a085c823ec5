/**
 * `hypercache start`, `gateway`, `storage-node` and `coordinator`. The service runs as a child process, because V8's heap flags and
 * glibc's tunables take effect only when a process starts. The service parses the flags itself, `--help` included.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import {
  PACKAGE_ROOT,
  serviceArguments,
  serviceEnvironment,
  signalProcess,
  type ServiceRole,
} from '#libs/server/service-process';
import { typedCommand, type Invocation } from './invocation.js';
import { onStopSignal } from './stop-signals.js';

interface ServiceCommand {
  readonly name: string;
  readonly role: ServiceRole | 'standalone';
  readonly summary: string;
}

const SERVICE_COMMANDS: readonly ServiceCommand[] = [
  { name: 'start', role: 'standalone', summary: 'run a standalone server; needs no NATS' },
  { name: 'gateway', role: 'gateway', summary: 'run a gateway of a cluster' },
  { name: 'storage-node', role: 'storage-node', summary: 'run a storage node of a cluster' },
  { name: 'coordinator', role: 'coordinator', summary: 'run a coordinator of a cluster' },
];

/**
 * Node's default folder is below the shared temporary folder, where another user could plant code. Node runs without the
 * cache if this folder cannot be written.
 */
const NODE_COMPILE_CACHE = join(PACKAGE_ROOT, '.cache', 'compiled-server');

/** Shells report death by a signal as this number plus the signal's number. */
const SIGNAL_EXIT_BASE = 128;

export function addServiceCommands(program: Command, invocation: Invocation): void {
  for (const { name, role, summary } of SERVICE_COMMANDS) {
    program
      .command(name)
      .summary(summary)
      .argument('[options...]')
      .helpOption(false)
      .allowUnknownOption()
      .action(async () => {
        invocation.setExitCode(await runService(role, invocation.args.slice(1), typedCommand(invocation, name)));
      });
  }
}

/** Forwards stop signals to the service, and ends the way the service ended. */
async function runService(role: ServiceCommand['role'], flags: readonly string[], command: string): Promise<number> {
  const child = spawn(process.execPath, serviceArguments(role, flags), {
    env: {
      ...(role === 'standalone' && { NODE_COMPILE_CACHE }),
      ...serviceEnvironment(process.env),
      HYPERCACHE_COMMAND: command,
    },
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
  });
  // Ctrl-C also reaches the service directly. The service treats two signals within a second as one.
  const stopForwarding = onStopSignal((signal) => signalProcess(child, signal), false);
  const [code, signal] = (await once(child, 'exit')) as [number, null] | [null, NodeJS.Signals];
  stopForwarding();
  if (signal === null) return code;
  process.kill(process.pid, signal);
  return SIGNAL_EXIT_BASE + constants.signals[signal];
}

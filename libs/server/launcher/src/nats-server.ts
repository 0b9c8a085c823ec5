/** Finds and configures the nats-server of a local cluster. JetStream is enabled for change feeds (`changes.jetstream`). */
import { accessSync, constants, readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { delimiter, join } from 'node:path';
import { writePrivateFile } from './nats-logins.js';

/** The server has no TLS and may have no login, so it listens on loopback whatever address the services use. */
export const NATS_HOST = '127.0.0.1';

/**
 * nats-server has a very small live heap, so Go would collect garbage after every 4 MB of messages, which takes half of the
 * server's user time. The memory limit keeps JetStream's heap from growing ninefold. With `madvdontneed=0`, Linux reclaims freed
 * pages only when it needs them, which saves a fifth of the server's time for long values. On two cores, which the services
 * share, a second Go thread only spins and takes over work from the first.
 */
export const NATS_ENVIRONMENT: Readonly<Record<string, string>> = {
  GOGC: '800',
  GOMEMLIMIT: '1GiB',
  GODEBUG: 'madvdontneed=0',
  ...(availableParallelism() <= 2 && { GOMAXPROCS: '1' }),
};

/** A busy service does not read for up to `cluster.max_busy_ms`, which NATS's defaults do not allow for. */
const NATS_CONFIGURATION = 'write_deadline: "45s"\nmax_pending: 256MB\n';

/** Searched after PATH. Debian installs servers outside an ordinary user's PATH. */
const EXTRA_FOLDERS = ['/usr/sbin', '/usr/local/sbin', '/usr/local/bin', '/opt/homebrew/bin'];
const NOT_FOUND =
  'nats-server was not found. Install it: "sudo apt-get install nats-server" (Debian, Ubuntu), "brew install nats-server" (macOS), ' +
  'or the program from https://nats.io/download/ on PATH or named by NATS_SERVER. NATS_URL=nats://host:4222 uses a server that runs already.';

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Returns the path of the program, or throws an error that says how to install it. */
export function findNatsServer(env: NodeJS.ProcessEnv): string {
  const given = env['NATS_SERVER'];
  if (given) {
    if (isExecutable(given)) return given;
    throw new Error(`NATS_SERVER: ${given} is no program that can be run`);
  }
  const folders = [...(env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== ''), ...EXTRA_FOLDERS];
  const program = process.platform === 'win32' ? 'nats-server.exe' : 'nats-server';
  const found = folders.map((folder) => join(folder, program)).find(isExecutable);
  if (found === undefined) throw new Error(NOT_FOUND);
  return found;
}

/**
 * Writes the server's configuration file to the run folder, and returns its arguments. Port 0 selects a free port, which
 * the server reports in a file there.
 */
export function natsArguments(
  host: string,
  port: number,
  folders: { readonly data: string; readonly run: string },
  authorization: string,
): string[] {
  const listening = ['-a', host, '-p', port === 0 ? '-1' : String(port), '--ports_file_dir', folders.run];
  const configuration = join(folders.run, 'nats.conf');
  writePrivateFile(configuration, NATS_CONFIGURATION + authorization);
  return [...listening, '--config', configuration, '--jetstream', '--store_dir', join(folders.data, 'nats')];
}

/** The port of the server with this process id, or undefined until the server has reported it. */
export function reportedNatsPort(runFolder: string, pid: number): number | undefined {
  const file = readdirSync(runFolder).find((name) => name.endsWith(`_${pid}.ports`));
  if (file === undefined) return undefined;
  try {
    const { nats } = JSON.parse(readFileSync(join(runFolder, file), 'utf8')) as { nats: string[] };
    const port = /:(\d+)$/.exec(nats[0])?.[1];
    return port === undefined ? undefined : Number(port);
  } catch {
    // The file is still being written.
    return undefined;
  }
}

/** Decides whether this process is what a container or a systemd service runs. Both end when that process detaches. */
import { readFileSync } from 'node:fs';
import type { Environment } from '#libs/server/config';

export interface Ancestor {
  readonly pid: number;
  /** The arguments, separated by spaces. */
  readonly command: string;
  /** The `INVOCATION_ID` that the process was started with, if it can be read. */
  readonly invocationId?: string | undefined;
}

const MAX_ANCESTORS = 16;
const INIT = /^(?:\S*\/)?(?:tini(?:-static)?|docker-init|podman-init|dumb-init|catatonit|init -- )/;
const SHELL_WITH_ONE_COMMAND = /^(?:\S*\/)?(?:a|ba|da)?sh -c (?:[^;&|\n]|>&)*$/;

/**
 * `ancestors` starts with the parent. Those that only wait for this process count as part of it. A start script does
 * not, because it has further commands to run.
 */
export function isMainProcess(pid: number, ancestors: readonly Ancestor[], env: Environment): boolean {
  if (env['NOTIFY_SOCKET']) return true;
  const isStartedByNpm = ['start', 'npx'].includes(env['npm_lifecycle_event'] ?? '');
  const onlyWaits = ({ command }: Ancestor, index: number): boolean =>
    (index === 0 && env['HYPERCACHE_COMMAND'] !== undefined) ||
    (isStartedByNpm && command.startsWith('npm ')) ||
    INIT.test(command) ||
    SHELL_WITH_ONE_COMMAND.test(command);
  const caller = ancestors.find((ancestor, index) => !onlyWaits(ancestor, index));
  if (caller === undefined) return (ancestors.at(-1)?.pid ?? pid) === 1;
  // systemd sets this for a unit with `PIDFile=`, which tells it where to find the daemon of `Type=forking`.
  if (env['PIDFILE']) return false;
  // Every descendant of a service inherits the variable, such as the jobs of a CI runner. Only systemd itself lacks it.
  return Boolean(env['INVOCATION_ID']) && caller.invocationId !== env['INVOCATION_ID'];
}

/** Without /proc, only the parent is listed. */
export function readAncestors(): Ancestor[] {
  const ancestors: Ancestor[] = [];
  for (let pid = process.ppid; pid > 0 && ancestors.length < MAX_ANCESTORS;) {
    ancestors.push({
      pid,
      command: read(pid, 'cmdline').replaceAll('\0', ' '),
      invocationId: /(?:^|\0)INVOCATION_ID=([^\0]*)/.exec(read(pid, 'environ'))?.[1],
    });
    pid = Number(/^PPid:\s*(\d+)/m.exec(read(pid, 'status'))?.[1] ?? 0);
  }
  return ancestors;
}

function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}

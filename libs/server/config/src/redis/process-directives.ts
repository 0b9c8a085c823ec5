/** The directives that tell a server how to run as a process. Start scripts and service managers depend on them. */
import { resolve } from 'node:path';

export interface ProcessDirectives {
  readonly daemonizes: boolean;
  /** Whether systemd is to be notified once the server is ready. */
  readonly isSupervised: boolean;
  readonly pidFile: string | undefined;
  readonly logFile: string | undefined;
  readonly socketGroup: string | undefined;
}

export function processDirectivesOf(merge: {
  last(name: string): { readonly words: readonly string[] } | undefined;
}): ProcessDirectives {
  const wordOf = (name: string): string | undefined => merge.last(name)?.words[0] || undefined;
  const pathOf = (name: string): string | undefined => {
    const path = wordOf(name);
    // As in Redis, a relative path starts at `dir`.
    return path && resolve(wordOf('dir') ?? '', path);
  };
  return {
    daemonizes: wordOf('daemonize')?.toLowerCase() === 'yes',
    isSupervised: /^(?:systemd|auto)$/i.test(wordOf('supervised') ?? ''),
    pidFile: pathOf('pidfile'),
    logFile: pathOf('logfile'),
    socketGroup: wordOf('unixsocketgroup'),
  };
}

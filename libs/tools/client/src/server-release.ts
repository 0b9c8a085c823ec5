const OLDEST_VERSION = '0.8.0';

export const SUPPORTED_SERVERS = `HyperCache ${OLDEST_VERSION} or later`;

/** Returns the reason if the tools do not support a HyperCache server of this version. */
export function releaseProblem(version: string): string | undefined {
  return version.localeCompare(OLDEST_VERSION, 'en', { numeric: true }) < 0
    ? `the server runs HyperCache ${version}, and this command needs ${SUPPORTED_SERVERS}; use the command of the server's release`
    : undefined;
}

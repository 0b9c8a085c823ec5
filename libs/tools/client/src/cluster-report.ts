export const NO_CLUSTER_SUPPORT = /^ERR (This instance has cluster support disabled|unknown (sub)?command)/i;

/**
 * Returns the text of CLUSTER INFO, or undefined for a standalone server, whatever `protocols.redis_mode` makes either
 * look like. `ask` runs a subcommand of CLUSTER, and returns undefined for {@link NO_CLUSTER_SUPPORT}.
 */
export async function readClusterReport(
  ask: (subcommand: 'INFO' | 'HEALTH') => Promise<unknown>,
): Promise<string | undefined> {
  const reply = (await ask('INFO')) ?? (await ask('HEALTH'));
  return typeof reply !== 'string' || /^hypercache_mode:standalone/m.test(reply) ? undefined : reply;
}

/** Applies the settings of the services that also concern the launcher: ports that must differ, and the NATS login. */
import { chmodSync, statSync } from 'node:fs';
import { ConfigError, HelpRequested, type HyperCacheConfig, loadConfig } from '#libs/server/config';
import {
  ensureNatsPassword,
  memberFlags,
  NATS_HOST,
  natsLoginEnvironment,
  type ServiceRole,
} from '#libs/server/launcher';
import { type ClusterOptions, withCheckedPorts } from './cluster-options.js';
import { foldersOf } from './data-folder.js';

/** Stands for the launcher's nats-server, whose port may not be known yet. Nothing connects to it. */
const OWN_NATS = `nats://${NATS_HOST}:0`;

/** Reads the settings as the first service of a role will. Returns undefined if they are invalid, which that service reports. */
export function serviceSettings(
  role: ServiceRole,
  options: ClusterOptions,
  env = process.env,
): HyperCacheConfig | undefined {
  const place = { host: options.host, natsUrl: options.natsUrl ?? OWN_NATS };
  const argv = memberFlags({ role, index: 0 }, options, foldersOf(options.dataDir ?? '.'), place);
  const ownDirectory = process.cwd();
  process.chdir(options.workingDirectory);
  try {
    return loadConfig({ argv, env, role });
  } catch (error) {
    if (error instanceof ConfigError || error instanceof HelpRequested) return undefined;
    throw error;
  } finally {
    process.chdir(ownDirectory);
  }
}

/** Makes the configured Sentinel and cluster ports the first of their ranges. Throws a UsageError if ranges overlap. */
export function withConfiguredPorts(options: ClusterOptions, env = process.env): ClusterOptions {
  const sentinel = serviceSettings('gateway', options, env)?.sentinel;
  return withCheckedPorts({
    ...options,
    sentinelPort: sentinel?.masterNames.length ? sentinel.port : undefined,
    clusterPort: options.clusterPort || serviceSettings('storage-node', options, env)?.network.clusterPort,
  });
}

/** Protects the nats-server and the data folder, because clients can get a password at any time. Throws if the services would use other credentials. */
export function withNatsLogin(options: ClusterOptions, dataDir: string, env = process.env): ClusterOptions {
  if (options.natsUrl !== undefined) return options;
  const settings = serviceSettings('gateway', options, env);
  if (settings !== undefined && settings.nats.servers[0] !== OWN_NATS) return options;
  const password = ensureNatsPassword(dataDir, 'services');
  const nats = serviceSettings('gateway', options, { ...env, ...natsLoginEnvironment(dataDir) })?.nats;
  if (settings !== undefined && (nats?.user !== 'services' || nats.password !== password)) {
    throw new Error(
      'the nats-server gets a generated login: remove the NATS credentials from the flags ' +
        'and the configuration file, or set NATS_URL to the server that they are for',
    );
  }
  closeToOthers(dataDir);
  return {
    ...options,
    hasNatsLogin: true,
    hasChangeStream: serviceSettings('storage-node', options, env)?.changes.jetstream === true,
  };
}

/** A folder of another user, or a shared one such as /tmp, keeps its mode. */
function closeToOthers(folder: string): void {
  const [stickyBit, othersBits] = [0o1000, 0o007];
  const { mode, uid } = statSync(folder);
  if (uid === process.getuid?.() && (mode & stickyBit) === 0) chmodSync(folder, mode & ~othersBits);
}

/** Connects a subcommand to NATS, with the settings of a service or with the login in a local cluster's data folder. */
import { connectNats, type NatsBus, NatsConnectError, type NatsOptions } from '#libs/adapters/bus-nats';
import { ConfigError, type HyperCacheConfig, loadConfig } from '#libs/server/config';
import { natsOptions } from '#libs/server/service';
import { ToolError } from '#libs/tools/client';
import { runningClusterIn } from '../cluster/data-folder.js';
import { defaultDataFolders, localLoginFor } from '../cluster/local-logins.js';
import { UsageError } from '../usage-error.js';
import type { NatsFlags } from './nats-flags.js';

/** The longest message that services send in fragments. */
const MAX_SPLIT_BYTES = 1024 * 1024;
const CONNECT_TIMEOUT_MS = 5_000;
const LOGIN_ADVICE =
  'Set HC_NATS_USER and HC_NATS_PASSWORD, or, as the user who runs "hypercache cluster", pass its --data-dir';

/** Without `--data-dir`, the login is looked up in the default data folders under `baseFolder`. Throws UsageError and ToolError. */
export function loadNatsSettings(flags: NatsFlags, baseFolder: string, env = process.env): HyperCacheConfig {
  const { dataDir } = flags;
  const local = dataDir === undefined ? undefined : runningClusterIn(dataDir);
  if (dataDir !== undefined && !local?.natsUrl) throw new ToolError(`--data-dir: no cluster runs in ${dataDir}`);
  const argv = Object.entries({
    '--config': flags.config,
    '--nats-servers': flags.natsServers ?? local?.natsUrl ?? undefined,
    '--cluster': flags.cluster ?? local?.name,
  }).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
  try {
    const { nats } = loadConfig({ argv, env, role: 'gateway' });
    const login = localLoginFor(nats, dataDir === undefined ? defaultDataFolders(baseFolder) : [dataDir]);
    return loadConfig({ argv, env: { ...env, ...login }, role: 'gateway' });
  } catch (error) {
    throw error instanceof ConfigError ? new UsageError(error.lines) : error;
  }
}

/** `own` has the options of the subcommand, such as `name` and `onError`. Throws ToolError. */
export async function connectToNats({ nats }: HyperCacheConfig, own: Partial<NatsOptions>): Promise<NatsBus> {
  const limits = { connectTimeoutMs: CONNECT_TIMEOUT_MS, maxSplitBytes: MAX_SPLIT_BYTES };
  try {
    return await connectNats({ ...natsOptions(nats), ...limits, ...own });
  } catch (error) {
    if (!(error instanceof NatsConnectError)) throw error;
    throw new ToolError(error.reason === 'unauthorized' ? `${error.message}. ${LOGIN_ADVICE}` : error.message);
  }
}

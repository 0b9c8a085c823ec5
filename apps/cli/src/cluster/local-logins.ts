/** Finds the NATS login that a running `hypercache cluster` has generated, for the other subcommands. */
import { accessSync, constants, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { NatsConfig } from '#libs/server/config';
import { NATS_HOST, natsLoginEnvironment, natsPasswordFile } from '#libs/server/launcher';
import { runningClusterIn } from './data-folder.js';

/** The folders that clusters use without `--data-dir`. */
export function defaultDataFolders(baseFolder: string): string[] {
  const parent = join(baseFolder, 'data');
  try {
    return readdirSync(parent).flatMap((name) => (/^cluster-\d+$/.test(name) ? [join(parent, name)] : []));
  } catch {
    return [];
  }
}

/** Whether a cluster runs its own nats-server in this folder, with a login that this process can read. */
export function hasLocalLogin(dataDir: string): boolean {
  try {
    accessSync(natsPasswordFile(dataDir, 'services'), constants.R_OK);
  } catch {
    return false;
  }
  return runningClusterIn(dataDir)?.processes.some(({ role }) => role === 'nats') === true;
}

/**
 * Returns the variables that add a generated login to these settings. There are none if the settings have their own login, or name
 * any other server than the one that the login was made for.
 */
export function localLoginFor(nats: NatsConfig, folders: readonly string[]): NodeJS.ProcessEnv {
  if (nats.user || nats.token || nats.credsFile || nats.nkeySeedFile) return {};
  const urls = nats.servers.map(fullUrl);
  const folder = folders
    .filter(hasLocalLogin)
    .find((each) => urls.every((url) => url === runningClusterIn(each)?.natsUrl));
  return folder === undefined ? {} : natsLoginEnvironment(folder);
}

function fullUrl(server: string): string {
  const address = server.replace(/^nats:\/\/|\/$/g, '').replace(/^localhost(?=:|$)/, NATS_HOST);
  return `nats://${address}${address.includes(':') ? '' : ':4222'}`;
}

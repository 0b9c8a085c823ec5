// The id that all processes of a cluster are told, so that none of them follows another cluster of the same name. Its coordinators
// keep it from the time when they found the cluster, so nothing else has to: without their folders it is another cluster.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { inRoot } from './paths.mjs';

const IDENTITY_FILE = pathToFileURL(
  inRoot('dist', 'libs', 'hosts', 'coordinator-host', 'src', 'group', 'identity-file.js'),
).href;

/**
 * @returns {Promise<string | undefined>} undefined where no coordinator with data in this folder has a cluster yet; empty where that
 *   cannot be read, which the coordinator then says itself
 */
export async function clusterIdIn(dataDir) {
  const { decodeIdentity, IDENTITY_PATH } = await import(IDENTITY_FILE);
  const files = readdirSync(dataDir).map((member) => join(dataDir, member, IDENTITY_PATH));
  try {
    const ids = files.filter((file) => existsSync(file)).map((file) => decodeIdentity(readFileSync(file)).groupId);
    return ids.find((id) => id !== '');
  } catch {
    return '';
  }
}

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeIdentity, IDENTITY_PATH } from '#libs/hosts/coordinator-host';

/**
 * Reads the cluster id from the coordinators' folders. Every process is given this id, so that none joins another cluster of the
 * same name. Returns undefined if no cluster has formed yet, and an empty string if a file is unreadable, which the coordinator
 * then reports itself.
 */
export function storedClusterId(dataDir: string): string | undefined {
  const files = readdirSync(dataDir).map((member) => join(dataDir, member, IDENTITY_PATH));
  try {
    const ids = files.filter((file) => existsSync(file)).map((file) => decodeIdentity(readFileSync(file)).groupId);
    return ids.find((id) => id !== '');
  } catch {
    return '';
  }
}

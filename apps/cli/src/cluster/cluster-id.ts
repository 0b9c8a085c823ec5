import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeIdentity, IDENTITY_PATH } from '#libs/hosts/coordinator-host';

/**
 * Reads the cluster id from the coordinators' folders, or from the storage nodes' if those are lost. Every process is given this
 * id, so that none joins another cluster of the same name. Returns undefined if no cluster has formed yet, and an empty string if
 * a file is unreadable, which its process then reports itself.
 */
export async function storedClusterId(dataDir: string): Promise<string | undefined> {
  const members = readdirSync(dataDir);
  const read = (name: string): Uint8Array[] =>
    members
      .map((member) => join(dataDir, member, name))
      .flatMap((file) => (existsSync(file) ? [readFileSync(file)] : []));
  try {
    const id = read(IDENTITY_PATH)
      .map((bytes) => decodeIdentity(bytes).groupId)
      .find(Boolean);
    if (id !== undefined || !members.some((member) => member.startsWith('storage-'))) return id;
    const { decodeSavedTable, TABLE_FILE } = await import('#libs/hosts/storage-host');
    return read(TABLE_FILE)
      .map((bytes) => decodeSavedTable(bytes)?.clusterId)
      .find(Boolean);
  } catch {
    return '';
  }
}

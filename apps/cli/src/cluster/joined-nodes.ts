/**
 * Storage nodes that another launcher added with `--join`. The cluster's launcher finds them by their ready files. They must leave
 * before its own storage nodes stop, because the next start has only those nodes and they need all the data.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isAlive } from './data-folder.js';

/** How long a joined node may take to hand over its partitions and exit. */
export const JOINED_STOP_LIMIT_MS = 60_000;
const LEAVE_LIMIT_MS = JOINED_STOP_LIMIT_MS + 2_000;
const POLL_MS = 100;
const READY_FILE = /^(storage-\d+)\.json$/;

/**
 * The ids of the running storage nodes that have reported ready. Files older than `sinceMs` are ignored: they belong to an earlier
 * cluster, and their process ids may have been reused.
 */
export function runningStorageNodes(runFolder: string, sinceMs = 0): string[] {
  return readdirSync(runFolder).flatMap((name) => {
    const id = READY_FILE.exec(name)?.[1];
    if (id === undefined) return [];
    const file = join(runFolder, name);
    try {
      const { pid } = JSON.parse(readFileSync(file, 'utf8')) as { pid: number };
      return statSync(file).mtimeMs >= sinceMs && isAlive(pid) ? [id] : [];
    } catch {
      // The node is restarting, or is writing the file.
      return [];
    }
  });
}

/** Waits until `joinedNodes` returns no ids. Returns whether that happened in time. */
export async function waitUntilLeft(joinedNodes: () => readonly string[]): Promise<boolean> {
  const deadline = performance.now() + LEAVE_LIMIT_MS;
  let remaining = joinedNodes();
  if (remaining.length === 0) return true;
  console.log(`Waiting for nodes of --join to hand over what they hold: ${remaining.join(', ')}`);
  while (performance.now() < deadline) {
    await sleep(POLL_MS);
    remaining = joinedNodes();
    if (remaining.length === 0) return true;
  }
  console.log(`${remaining.join(', ')} did not leave within ${LEAVE_LIMIT_MS / 1000} s; the others end without them`);
  return false;
}

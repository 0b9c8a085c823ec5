/**
 * Keeps a launcher working on a full disk. The cluster's folder has its own ballast, for cluster.json and for the small files
 * that a starting process writes. If that is used up, the state is written as soon as there is space.
 */
import { FolderVolume } from '#libs/adapters/disk-files';
import { DiskReserve } from '#libs/durability/disk-reserve';
import type { TimerHandle } from '#libs/foundation/ports';
import { type ClusterFile, clusterFilePath, writeClusterFile } from './data-folder.js';

const SMALL_FILES_BYTES = 32 * 1024;
const RETRY_MS = 250;

/** The timer does not keep the launcher alive. */
function every(intervalMs: number, callback: () => void): TimerHandle {
  const timer = setInterval(callback, intervalMs).unref();
  return { cancel: () => clearInterval(timer) };
}

export class LauncherFiles {
  private readonly reserve: DiskReserve;
  private unwritten: ClusterFile | undefined;
  private isAnyStarting = false;

  constructor(readonly dataDir: string) {
    this.reserve = new DiskReserve(new FolderVolume(dataDir));
    this.reserve.start({ every });
    this.ensureSpace();
    every(RETRY_MS, () => {
      if (this.unwritten !== undefined) this.publish(this.unwritten);
      else if (this.isAnyStarting) this.ensureSpace();
    });
  }

  ensureSpace(): void {
    this.reserve.grant('vital', SMALL_FILES_BYTES);
  }

  /** Writes cluster.json, now or later. */
  publish(cluster: ClusterFile): void {
    this.isAnyStarting = cluster.processes.some(({ state }) => state === 'starting');
    this.ensureSpace();
    try {
      writeClusterFile(this.dataDir, cluster);
      this.unwritten = undefined;
    } catch (error) {
      const problem = `${clusterFilePath(this.dataDir)} is out of date until it can be written`;
      if (this.unwritten === undefined) console.error(`cluster: ${problem}: ${(error as Error).message}`);
      this.unwritten = cluster;
    }
  }
}

/** The output may be a file on the full disk. Its lines are then lost, and the cluster keeps running. */
export function ignoreOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
}

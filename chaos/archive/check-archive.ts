/** The end of a production run: restores the archive into a new standalone server, which must then equal the cluster. */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { promisify } from 'node:util';
import { plainEnvironment, stopAtExit } from '../../bench/lib/child-process.js';
import { startHyperCache } from '../../bench/lib/migration-side.js';
import { LOOPBACK } from '../../bench/lib/ports.js';
import type { Resources } from '../../bench/lib/resources.js';
import type { ChaosCluster } from '../cluster/chaos-cluster.js';
import { withLogin } from '../load/logged-in.js';
import { CLI } from './archiver.js';
import { compareContents, type Comparison } from './compare-contents.js';
import { type Contents, readContents } from './contents.js';

/** The short expiries of the load have passed after this time. The others outlast the run. */
const EXPIRED_MS = 2_000;
const RESTORE_LIMIT_MS = 600_000;

export interface ArchiveFigures {
  readonly points: number;
  readonly longestIntervalMs: number;
  readonly kills: number;
  /** Undefined if a step before it failed. */
  readonly comparison: Comparison | undefined;
}

/** Call this after the load has stopped. */
export async function checkArchive(
  cluster: ChaosCluster,
  resources: Resources,
): Promise<{ figures: ArchiveFigures; findings: string[] }> {
  const { comparison, findings } = await finalContents(cluster)
    .then(async (live) => compareContents(live, await restoredContents(cluster, resources)))
    .catch((error: Error) => ({ comparison: undefined, findings: [`the archive was not compared: ${error.message}`] }));
  const { pointsMs, kills } = cluster.archiver;
  const longestIntervalMs = Math.max(0, ...pointsMs.slice(1).map((atMs, i) => atMs - pointsMs[i]));
  return { figures: { points: pointsMs.length, longestIntervalMs, kills, comparison }, findings };
}

function finalContents(cluster: ChaosCluster): Promise<Contents> {
  return withLogin(cluster.addressOf(cluster.cast.gateways[0]), async (connection) => {
    // The value never changes, so it does not matter which of these writes the last point has.
    const write = (): Promise<unknown> => connection.call('SET', 'end-of-run', 1);
    await write();
    await cluster.archiver.pointAfter(Date.now() + EXPIRED_MS, write);
    await cluster.archiver.end();
    return readContents(connection);
  });
}

async function restoredContents(cluster: ChaosCluster, resources: Resources): Promise<Contents> {
  const folder = cluster.dataFolderOf('restored');
  mkdirSync(folder);
  const { port } = await startHyperCache(false, folder, resources);
  for (const flags of [['--check'], ['--replicas', 'default=1']]) {
    const args = [CLI, 'restore', cluster.archiver.folder, '--gateways', `${LOOPBACK}:${port}`, ...flags];
    const running = promisify(execFile)(process.execPath, args, { env: plainEnvironment(), timeout: RESTORE_LIMIT_MS });
    stopAtExit(running.child);
    const { stdout, stderr } = await running;
    cluster.addToLog('restore', stderr + stdout);
  }
  return withLogin({ host: LOOPBACK, port }, readContents);
}

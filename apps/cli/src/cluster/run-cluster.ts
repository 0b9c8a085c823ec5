/** `hypercache cluster`: checks the preconditions, then runs a local cluster until a signal stops it. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { portSharingProblem } from '#libs/server/config';
import { findNatsServer } from '#libs/server/launcher';
import { onStopSignal } from '../stop-signals.js';
import { chooseSize, type SizeFacts } from './choose-size.js';
import { storedClusterId } from './cluster-id.js';
import type { ClusterOptions } from './cluster-options.js';
import { clusterFilePath, runningClusterIn } from './data-folder.js';
import { ignoreOutputErrors, LauncherFiles } from './launcher-files.js';
import { LocalCluster, type NatsSource } from './local-cluster.js';
import { thisMachine } from './machine-size.js';
import { fixedPorts, unavailablePorts, withSharedPortsChosen } from './port-check.js';
import { reservePorts } from './port-reservation.js';
import { serviceSettings, withConfiguredPorts, withNatsLogin } from './service-settings.js';
import { readStoredSize, writeStoredSize } from './stored-size.js';

const CLUSTER_ID_BYTES = 16;

/** Returns the exit code: 0 if every process stopped gracefully. */
export async function runCluster(requested: ClusterOptions): Promise<number> {
  ignoreOutputErrors();
  try {
    const nats: NatsSource =
      requested.natsUrl === undefined ? { program: findNatsServer(process.env) } : { url: requested.natsUrl };
    const { options: sized, notes } = chooseSize(requested, sizeFacts(requested));
    const configured = withConfiguredPorts(sized);
    await checkPreconditions(configured);
    const options = await withSharedPortsChosen(configured);
    await reservePorts(await fixedPorts(options));
    for (const note of notes) console.log(note);
    const dataDir = options.dataDir ?? mkdtempSync(join(tmpdir(), 'hypercache-cluster-'));
    mkdirSync(dataDir, { recursive: true });
    const files = new LauncherFiles(dataDir);
    writeStoredSize(dataDir, options);
    const clusterId = (await storedClusterId(dataDir)) ?? randomBytes(CLUSTER_ID_BYTES).toString('hex');
    const cluster = new LocalCluster({ ...withNatsLogin(options, dataDir), clusterId }, files);
    onStopSignal(() => void cluster.stop(0));
    process.on('SIGUSR2', () => cluster.restartDownProcesses());
    cluster.start(nats).catch((error: Error) => {
      if (cluster.isStopping) return;
      console.error(`cluster: ${error.message}`);
      void cluster.stop(1);
    });
    return await cluster.exitCode;
  } catch (error) {
    for (const line of (error as Error).message.split('\n')) console.error(`cluster: ${line}`);
    return 1;
  }
}

function sizeFacts(options: ClusterOptions): SizeFacts {
  return {
    machine: thisMachine(),
    stored: options.dataDir === undefined ? undefined : readStoredSize(options.dataDir),
    configuredNodeBytes: options.auto
      ? serviceSettings('storage-node', options)?.memory.nodeLimit || undefined
      : undefined,
    sharingProblem: portSharingProblem(),
  };
}

/** Throws an error with one line per problem. */
async function checkPreconditions(options: ClusterOptions): Promise<void> {
  const { dataDir } = options;
  const other = dataDir === undefined ? undefined : runningClusterIn(dataDir);
  if (dataDir !== undefined && other !== undefined) {
    throw new Error(
      `a cluster runs in ${dataDir} (process ${other.pid}); stop it, or choose another folder with --data-dir. ` +
        `If that process is something else, remove ${clusterFilePath(dataDir)}`,
    );
  }
  const problems = await unavailablePorts(options);
  if (problems.length > 0) throw new Error(problems.join('\n'));
}

/**
 * `hypercache cluster --join`: adds storage nodes to a cluster that another launcher runs. On a signal, or when that cluster stops,
 * the nodes hand over their partitions and leave.
 */
import { statSync } from 'node:fs';
import { ClusterProcess, lastWarning, serviceMember } from '#libs/server/launcher';
import { onStopSignal } from '../stop-signals.js';
import { storedClusterId } from './cluster-id.js';
import type { ClusterOptions } from './cluster-options.js';
import { foldersOf, runningClusterIn, type ClusterFile } from './data-folder.js';
import { inheritedClusterPort } from './inherited-port.js';
import { JOINED_STOP_LIMIT_MS, runningStorageNodes } from './joined-nodes.js';
import { ignoreOutputErrors } from './launcher-files.js';
import { hasLocalLogin } from './local-logins.js';
import { serviceSettings } from './service-settings.js';

const READY_LIMIT_MS = 60_000;
const CLUSTER_POLL_MS = 250;

/** Returns the exit code: 0 if every node stopped gracefully. */
export async function joinCluster(options: ClusterOptions): Promise<number> {
  ignoreOutputErrors();
  const { dataDir } = options;
  const cluster = dataDir === undefined ? undefined : runningClusterIn(dataDir);
  if (dataDir === undefined || !cluster?.natsUrl) {
    const folder = dataDir ?? 'a folder that is known';
    console.error(`cluster: none runs in ${folder}; --data-dir is that of the cluster to join`);
    return 1;
  }
  const { name, natsUrl } = cluster;
  const folders = foldersOf(dataDir);
  const indexes = freeIndexes(cluster, folders.run, options.join);
  const clusterPort = options.clusterPort ?? (await baseClusterPort(options, cluster, indexes[0]));
  const hasNatsLogin = hasLocalLogin(dataDir);
  const memberOptions = { ...options, name, clusterPort, hasNatsLogin, clusterId: await storedClusterId(dataDir) };
  const nodes = indexes.map((index) => {
    const member = serviceMember({ role: 'storage-node', index }, memberOptions, folders, natsUrl);
    return new ClusterProcess({ ...member, onExit: ({ id }, reason) => console.log(`${id} ended (${reason})`) });
  });
  for (const node of nodes) node.start();
  try {
    await runUntilStopped(nodes, () => isStopping(dataDir, cluster.pid));
  } catch (error) {
    console.error(`cluster: ${(error as Error).message}`);
    await Promise.all(nodes.map((node) => node.stop(JOINED_STOP_LIMIT_MS)));
    return 1;
  }
  console.log('Handing over what they hold ...');
  const inTime = await Promise.all(nodes.map(handOver));
  return inTime.every(Boolean) ? 0 : 1;
}

/** The port to which each node adds its index. A configured port other than the cluster's first is that of the first new node. */
async function baseClusterPort(
  options: ClusterOptions,
  cluster: ClusterFile,
  firstIndex: number,
): Promise<number | undefined> {
  const firstPort = cluster.processes.find(({ id }) => id === 'storage-1')?.ports.resp;
  const configured = serviceSettings('storage-node', options)?.network.clusterPort;
  if (!configured) return inheritedClusterPort(options.host, firstPort);
  return configured === firstPort ? firstPort : configured - firstIndex;
}

/** The lowest storage node indexes that neither the cluster nor an earlier `--join` uses. */
function freeIndexes(cluster: ClusterFile, runFolder: string, count: number): number[] {
  const taken = new Set([...cluster.processes.map(({ id }) => id), ...runningStorageNodes(runFolder)]);
  const free: number[] = [];
  for (let index = 0; free.length < count; index++) {
    if (!taken.has(`storage-${index + 1}`)) free.push(index);
  }
  return free;
}

/** Also true if the cluster has stopped and another one now runs in its folder. */
function isStopping(dataDir: string, launcherPid: number): boolean {
  const cluster = runningClusterIn(dataDir);
  return cluster === undefined || cluster.pid !== launcherPid || cluster.state === 'stopping';
}

/** Resolves on a signal, when the cluster stops, or when every node has exited. Rejects if a node does not become ready. */
async function runUntilStopped(nodes: readonly ClusterProcess[], isClusterStopping: () => boolean): Promise<void> {
  let watch: NodeJS.Timeout | undefined;
  const stopped = new Promise<void>((resolve) => {
    onStopSignal(() => resolve());
    watch = setInterval(() => {
      if (!isClusterStopping()) return;
      console.log('The cluster ends');
      resolve();
    }, CLUSTER_POLL_MS);
  });
  try {
    await Promise.race([stopped, Promise.all(nodes.map((node) => node.whenReady(READY_LIMIT_MS)))]);
    for (const { id, pid, logFile, state } of nodes) {
      if (state === 'ready') console.log(`${id} is ready (pid ${pid}); log: ${logFile}`);
    }
    await Promise.race([stopped, Promise.all(nodes.map(({ exited }) => exited))]);
  } finally {
    clearInterval(watch);
  }
}

/** Stops a node and prints its last warning, such as replicas that no other node took. Returns whether it exited in time. */
async function handOver(node: ClusterProcess): Promise<boolean> {
  const { id, logFile } = node;
  const { size } = statSync(logFile);
  const inTime = await node.stop(JOINED_STOP_LIMIT_MS);
  const warning = lastWarning(logFile, size);
  if (warning !== undefined) console.log(`${id}: ${warning}`);
  if (!inTime) console.log(`${id} did not end within ${JOINED_STOP_LIMIT_MS / 1000} s and was killed; log: ${logFile}`);
  return inTime;
}

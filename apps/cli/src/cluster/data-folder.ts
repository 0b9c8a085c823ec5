/** The data folder of a local cluster. Its cluster.json lists the process ids, ports and logs for people and tools. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterFolders, ProcessPorts, ProcessRole, ProcessState } from '#libs/server/launcher';

export type ClusterPhase = 'starting' | 'ready' | 'stopping' | 'stopped';

interface ProcessRow {
  readonly role: ProcessRole;
  readonly id: string;
  readonly state: ProcessState;
  readonly pid: number | null;
  readonly ports: ProcessPorts;
  readonly logFile: string;
}

export interface ClusterFile {
  readonly name: string;
  /** The launcher's process id. */
  readonly pid: number;
  readonly state: ClusterPhase;
  readonly natsUrl: string | null;
  readonly processes: readonly ProcessRow[];
}

export const clusterFilePath = (dataDir: string): string => join(dataDir, 'cluster.json');

export function foldersOf(dataDir: string): ClusterFolders {
  return { data: dataDir, logs: join(dataDir, 'logs'), run: join(dataDir, 'run') };
}

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** The contents of cluster.json, or undefined if no cluster is running in the folder. */
export function runningClusterIn(dataDir: string): ClusterFile | undefined {
  try {
    const cluster = JSON.parse(readFileSync(clusterFilePath(dataDir), 'utf8')) as ClusterFile;
    return cluster.state !== 'stopped' && Number.isInteger(cluster.pid) && isAlive(cluster.pid) ? cluster : undefined;
  } catch {
    return undefined;
  }
}

/** Replaces the file atomically, so that a reader never sees part of it. */
export function writeClusterFile(dataDir: string, cluster: ClusterFile): void {
  const temporary = `${clusterFilePath(dataDir)}.tmp`;
  writeFileSync(temporary, `${JSON.stringify(cluster, null, 2)}\n`);
  renameSync(temporary, clusterFilePath(dataDir));
}

/**
 * The size with which a data folder was last started. It has its own file, because cluster.json lists only the processes that
 * were launched before a start failed. Nodes of `--join` are not counted: they hand over their data when they stop.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterFilePath, type ClusterFile } from './data-folder.js';
import { MAX_PROCESSES } from './sizing.js';

interface SizeFile {
  readonly storage: number;
  /** The memory limit of each storage node, if the last start used `--auto`. */
  readonly nodeMemoryBytes?: number | undefined;
  /** Whether `--auto` reserves the advised memory for each storage node. Folders of releases up to 0.5.0 lack it. */
  readonly reservesPeak?: boolean | undefined;
}

export interface StoredSize extends SizeFile {
  /** The highest number of a storage node whose folder still exists. */
  readonly lastWithData: number;
}

const sizeFilePath = (dataDir: string): string => join(dataDir, 'size.json');

/** Returns undefined if no storage node has data in the folder. Throws if the size file is damaged. */
export function readStoredSize(dataDir: string): StoredSize | undefined {
  const size = readSizeFile(sizeFilePath(dataDir)) ?? { storage: listedStorageNodes(dataDir) };
  let lastWithData = size.storage;
  while (lastWithData > 0 && !existsSync(join(dataDir, `storage-${lastWithData}`))) lastWithData--;
  return lastWithData === 0 ? undefined : { ...size, lastWithData };
}

export function usesPeakReserve(stored: StoredSize | undefined): boolean {
  return stored === undefined || stored.reservesPeak === true;
}

export function writeStoredSize(dataDir: string, { storage, nodeMemoryBytes }: Omit<SizeFile, 'reservesPeak'>): void {
  const reservesPeak = usesPeakReserve(readStoredSize(dataDir));
  const file = sizeFilePath(dataDir);
  writeFileSync(`${file}.tmp`, `${JSON.stringify({ storage, nodeMemoryBytes, reservesPeak })}\n`, { flush: true });
  renameSync(`${file}.tmp`, file);
}

function readSizeFile(file: string): SizeFile | undefined {
  if (!existsSync(file)) return undefined;
  const { storage = 0, nodeMemoryBytes, reservesPeak } = readJson<SizeFile>(file);
  const isValidLimit = nodeMemoryBytes === undefined || (Number.isInteger(nodeMemoryBytes) && nodeMemoryBytes > 0);
  if (Number.isInteger(storage) && storage > 0 && storage <= MAX_PROCESSES && isValidLimit) {
    return { storage, nodeMemoryBytes, reservesPeak };
  }
  throw new Error(`${file} cannot be read; remove it, and give the number of storage nodes with --storage`);
}

/** Folders of release 0.1.0 have only cluster.json. */
function listedStorageNodes(dataDir: string): number {
  const { processes } = readJson<ClusterFile>(clusterFilePath(dataDir));
  return Array.isArray(processes) ? processes.filter(({ role }) => role === 'storage-node').length : 0;
}

/** Returns an empty object if the file is missing or is not JSON. */
function readJson<T>(file: string): Partial<T> {
  try {
    return (JSON.parse(readFileSync(file, 'utf8')) as Partial<T> | null) ?? {};
  } catch {
    return {};
  }
}

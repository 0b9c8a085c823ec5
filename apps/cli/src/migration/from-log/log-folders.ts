/** The data folders of `backup --from-log`. All their files are opened first, because running nodes keep changing them. */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { FrozenFolder } from '#libs/adapters/disk-files';
import type { ClusterTable } from '#libs/control/cluster';
import { FileNames, type PastVisitor, type RecoveryReport, replayPast } from '#libs/durability/event-log';
import { DecodeError } from '#libs/foundation/kernel';
import { decodeSavedTable, LOG_FOLDER, TABLE_FILE } from '#libs/hosts/storage-host';
import { ToolError } from '#libs/tools/client';

const NAMES = new FileNames(LOG_FOLDER);

export interface LogFolders {
  readonly folders: readonly FrozenFolder[];
  /** The tables that the nodes have saved, newest first. */
  readonly tables: readonly ClusterTable[];
}

export async function withLogFolders(
  paths: readonly string[],
  use: (found: LogFolders) => Promise<void>,
): Promise<void> {
  const roots = new Set(paths.flatMap(nodeFoldersIn).map((path) => realpathSync(path)));
  const folders = [...roots].map((root) => new FrozenFolder(root));
  try {
    // In this order, no file refers to a later state of another than the one that is opened.
    for (const path of [NAMES.manifest, NAMES.checkpointFolder, NAMES.logFolder])
      for (const folder of folders) folder.add(path);
    const tables = folders.flatMap(({ root }) => tableIn(root) ?? []);
    if (tables.length === 0) throw new ToolError('the folders belong to no cluster yet, and hold no keys');
    if (tables.some(({ clusterId }) => clusterId !== tables[0].clusterId))
      throw new ToolError('the folders belong to different clusters');
    tables.sort((a, b) => (b.fence ?? 0) - (a.fence ?? 0) || b.tableVersion - a.tableVersion);
    await use({ folders, tables });
  } finally {
    for (const folder of folders) folder.close();
  }
}

export function replay(folder: FrozenFolder, atMs: number, visitor: PastVisitor): Promise<RecoveryReport> {
  return new Promise((resolve, reject) =>
    replayPast(folder, NAMES, { atMs, visitor }, (error, report) =>
      report === undefined ? reject(new ToolError(`${folder.root}: ${error?.message}`)) : resolve(report),
    ),
  );
}

/** The launcher has a folder for each node. */
function nodeFoldersIn(path: string): string[] {
  const hasLog = (folder: string): boolean => existsSync(join(folder, TABLE_FILE));
  if (hasLog(path)) return [path];
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  const found = (isFolder ? readdirSync(path) : []).map((name) => join(path, name)).filter(hasLog);
  if (found.length > 0) return found;
  throw new ToolError(
    `${path} ${isFolder ? 'holds no log' : 'is not a folder'}; give the data folder of a standalone server, a storage node or the launcher`,
  );
}

function tableIn(root: string): ClusterTable | undefined {
  const path = join(root, TABLE_FILE);
  try {
    return decodeSavedTable(readFileSync(path));
  } catch (error) {
    throw error instanceof DecodeError ? new ToolError(`${path}: ${error.message}`) : error;
  }
}

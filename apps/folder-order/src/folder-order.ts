/**
 * Decides which data folders of a shared volume need a process most. It only reads the cluster tables that the storage nodes
 * have saved, so it also works on the volumes of earlier releases, and while other nodes run.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ClusterTable, sharesOf } from '#libs/control/cluster';
import { decodeSavedTable, TABLE_FILE } from '#libs/hosts/storage-host';

export interface Folder {
  readonly number: number;
  /** `new`: its node has never joined a cluster. `unknown`: the table is unreadable, or too old to list the owners. */
  readonly table: ClusterTable | 'new' | 'unknown';
}

const RANKS = { owning: 0, unknown: 1, spare: 2 } as const;

export function readFolders(volume: string): Folder[] {
  return readdirSync(volume)
    .filter((name) => /^[1-9]\d*$/.test(name))
    .map((name) => ({ number: Number(name), table: readTable(join(volume, name)) }));
}

function readTable(folder: string): Folder['table'] {
  try {
    if (readdirSync(folder).length === 0) return 'new';
    const table = decodeSavedTable(readFileSync(join(folder, TABLE_FILE)));
    if (table === undefined) return 'new';
    return table.nodes.length > 0 ? table : 'unknown';
  } catch {
    return 'unknown';
  }
}

/**
 * The newest table decides who owns partitions, because a stopped node does not learn that it was replaced. Among the owners,
 * those that ran last come first: a node that stopped earlier has left a majority of each partition with them.
 */
export function orderFolders(folders: readonly Folder[], prefix: string): number[] {
  const newestFirst = folders
    .flatMap(({ table }) => (typeof table === 'string' ? [] : [table]))
    .toSorted((a, b) => b.tableVersion - a.tableVersion);
  const ranked = folders.map(({ number, table }) => {
    const own = typeof table === 'string' ? undefined : table;
    const newest = newestFirst.find(({ clusterId }) => own === undefined || clusterId === own.clusterId);
    if (newest !== undefined && sharesOf(newest, `${prefix}-${number}`) > 0)
      return { number, rank: RANKS.owning, version: own?.tableVersion ?? 0 };
    return { number, rank: table === 'unknown' ? RANKS.unknown : RANKS.spare, version: 0 };
  });
  return ranked
    .toSorted((a, b) => a.rank - b.rank || b.version - a.version || a.number - b.number)
    .map(({ number }) => number);
}

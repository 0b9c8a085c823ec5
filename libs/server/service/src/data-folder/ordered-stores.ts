/** Gives a storage node its ordered stores. Where LevelDB cannot load, it runs without history and tiered stores. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LevelOrderedStores, loadLevel } from '#libs/adapters/ordered-level';
import { collectGarbageEarly } from '#libs/adapters/runtime-node';
import { needsOrderedStore } from '#libs/control/cluster';
import { unlessMalformed } from '#libs/foundation/kernel';
import type { Logger } from '#libs/foundation/ports';
import { decodeSavedTable, TABLE_FILE } from '#libs/hosts/storage-host';
import type { HyperCacheConfig, Role } from '#libs/server/config';
import { StartError } from '../listeners/ports.js';

export interface OrderedPorts {
  readonly ordered?: LevelOrderedStores;
  readonly orderedFault?: string;
}

/** Writes nothing. Throws StartError if the data folder or the configured stores need the library that cannot load. */
export function orderedPortsOf(
  { cluster, persistence, stores }: HyperCacheConfig,
  { role, levelProcess }: { readonly role: Role; readonly levelProcess?: URL },
  logger: Logger,
): OrderedPorts {
  const { enabled, dataDir } = persistence;
  if (!enabled) return {};
  const onCrash = (name: string, reason: string): void =>
    logger.log('ERROR', 'STORAGE_ENGINE', `the LevelDB process of the ${name} has ended, and is restarted: ${reason}`);
  // The channel to the process uses Node's own serialization.
  const isNode = !('bun' in process.versions || 'deno' in process.versions);
  const isolation = isNode ? levelProcess && { program: levelProcess, onCrash } : undefined;
  let orderedFault: string;
  try {
    return { ordered: new LevelOrderedStores(loadLevel(), dataDir, collectGarbageEarly, isolation) };
  } catch (error) {
    orderedFault = (error as Error).message;
  }
  const reason = `needs LevelDB, which cannot be loaded: ${orderedFault}`;
  const saved = savedStoreInLevel(dataDir, role);
  if (saved !== undefined) throw new StartError(`persistence.data_dir: the store '${saved}' in ${dataDir} ${reason}`);
  const configured = role === 'standalone' ? stores.find(needsOrderedStore) : undefined;
  if (configured !== undefined) throw new StartError(`stores: the store '${configured.name}' ${reason}`);
  if (role === 'standalone' && cluster.history > 0) throw new StartError(`cluster.history: a history ${reason}`);
  const message = `history and tiered stores are unavailable, because LevelDB cannot be loaded: ${orderedFault}`;
  logger.log('WARN', 'PERSISTENCE', message);
  return { orderedFault };
}

/**
 * A node that never had the library has no database, even if its cluster has such a store. A standalone server had the library
 * when it created the store, but may have stopped before it had created the database.
 */
function savedStoreInLevel(folder: string, role: Role): string | undefined {
  const tableFile = join(folder, TABLE_FILE);
  const isDatabase = (name: string): boolean => existsSync(join(folder, name, 'CURRENT'));
  if (!existsSync(tableFile)) return undefined;
  if (role !== 'standalone' && !readdirSync(folder).some(isDatabase)) return undefined;
  // The recovery refuses a malformed file, with advice.
  return unlessMalformed(() => decodeSavedTable(readFileSync(tableFile)))?.stores.find(needsOrderedStore)?.name;
}

import type { NodeMemory } from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import type { NodeStats } from './storage-reports.js';

/** Returns the figures for MEMORY STATS and MEMORY DOCTOR, ordered by node id. */
export function nodeMemoryOf(nodes: NodeStats, stores: readonly TableStore[]): NodeMemory[] {
  const names = new Map(stores.map(({ id, name }) => [id, name]));
  return [...nodes]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([nodeId, stats]) => ({
      nodeId,
      usedBytes: stats.usedBytes,
      limitBytes: stats.limitBytes,
      residentBytes: stats.rssBytes,
      allocatedBytes: stats.details?.figures?.allocatedBytes ?? stats.usedBytes,
      keys: stats.stores.reduce((sum, { keys }) => sum + keys, 0),
      servedKeys: (stats.details?.served ?? []).reduce((sum, { keys }) => sum + keys, 0),
      stores: stats.stores.map(({ storeId, usedBytes, limitBytes }) => ({
        name: names.get(storeId) ?? '',
        usedBytes,
        limitBytes,
      })),
    }));
}

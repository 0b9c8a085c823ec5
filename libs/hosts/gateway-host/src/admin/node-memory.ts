import type { NodeMemory } from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import type { NodeStats } from './storage-reports.js';

/** Returns the figures for MEMORY STATS and MEMORY DOCTOR, ordered by node id. `ownStore` limits them to one store. */
export function nodeMemoryOf(nodes: NodeStats, stores: readonly TableStore[], ownStore?: string): NodeMemory[] {
  const names = new Map(stores.map(({ id, name }) => [id, name]));
  const sumOf = <Row extends { storeId: number }>(rows: readonly Row[], pick: (row: Row) => number): number =>
    rows.reduce(
      (sum, row) => (ownStore === undefined || names.get(row.storeId) === ownStore ? sum + pick(row) : sum),
      0,
    );
  return [...nodes]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([nodeId, stats]) => ({
      nodeId,
      usedBytes: ownStore === undefined ? stats.usedBytes : sumOf(stats.stores, ({ usedBytes }) => usedBytes),
      limitBytes: stats.limitBytes,
      residentBytes: stats.rssBytes,
      allocatedBytes: stats.details?.figures?.allocatedBytes ?? stats.usedBytes,
      keys: sumOf(stats.stores, ({ keys }) => keys),
      servedKeys: sumOf(stats.details?.served ?? [], ({ keys }) => keys),
      stores: stats.stores.map(({ storeId, usedBytes, limitBytes }) => ({
        name: names.get(storeId) ?? '',
        usedBytes,
        limitBytes,
      })),
    }));
}

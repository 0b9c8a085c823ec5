import { DEFAULT_STORE_NAME, type MemberStats, type StoreStats } from '#libs/control/cluster';
import { DATABASE_COUNT } from '#libs/foundation/kernel';
import type { ProcessUsage } from '#libs/foundation/ports';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { Durability } from '../persistence/durability.js';
import type { StorageStatistics } from '../stats/statistics.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { NodeParts } from './table-change.js';

/** What a storage node tells of itself in its heartbeats. */
export function memberStats(
  { stores, ownership }: Pick<NodeParts, 'stores' | 'ownership'>,
  statistics: StorageStatistics,
  connections: number,
  processUsage: ProcessUsage | undefined,
  { refusal }: Pick<Durability, 'refusal'>,
): MemberStats {
  const perStore: StoreStats[] = [];
  const databaseKeys = new Array<number>(DATABASE_COUNT).fill(0);
  let keys = 0;
  let expiringKeys = 0;
  let usedBytes = 0;
  for (const store of stores.byId.values()) {
    const totals = store.engine.stats();
    keys += totals.entries;
    expiringKeys += totals.expiring;
    usedBytes += totals.usedBytes;
    perStore.push({
      storeId: store.definition.id,
      keys: totals.entries,
      expiringKeys: totals.expiring,
      usedBytes: totals.usedBytes,
      limitBytes: totals.limitBytes,
    });
    if (store.definition.name === DEFAULT_STORE_NAME) countDatabases(store, ownership, databaseKeys);
  }
  return {
    keys,
    expiringKeys,
    usedBytes,
    limitBytes: stores.memory.limitBytes,
    databaseKeys,
    hits: statistics.hits,
    misses: statistics.misses,
    operations: statistics.totalOperations(),
    evicted: statistics.evicted,
    expired: statistics.expired,
    connections,
    cpuMs: processUsage?.cpuMs() ?? 0,
    rssBytes: processUsage?.rssBytes() ?? 0,
    stores: perStore,
    logRefuses: refusal !== undefined,
  };
}

function countDatabases(store: StoreShards, ownership: PartitionOwnership, databaseKeys: number[]): void {
  for (let database = 0; database < DATABASE_COUNT; database++) {
    for (let partition = 0; partition < ownership.partitionCount; partition++) {
      if (ownership.decides(partition, store.factor)) databaseKeys[database] += store.count(partition, database);
    }
  }
}

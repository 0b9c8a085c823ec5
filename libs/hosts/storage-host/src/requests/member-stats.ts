/** Builds the statistics that a storage node reports in heartbeats and in the reply to HC.NODESTATS. */
import { ABSENT } from '#libs/commands';
import {
  CLUSTER_LIMITS,
  DEFAULT_STORE_ID,
  type MemberStats,
  type StorageDetails,
  type StoreStats,
} from '#libs/control/cluster';
import { groupOf } from '#libs/durability/replication';
import { latin1Bytes } from '#libs/foundation/kernel';
import type { ProcessUsage } from '#libs/foundation/ports';
import { IMPORT_LEASE } from '#libs/protocol/rdb';
import type { PartitionOwnership } from '../context/partition-ownership.js';
import type { NodeStores } from '../node/node-stores.js';
import type { Durability } from '../persistence/durability.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { TrackingTable } from '../tracking/tracking-table.js';
import { infoFigures, meanTtlMs, sampleTtlsMs } from './info-figures.js';
import { neededDatabases } from './needed-databases.js';

const LEASE = latin1Bytes(IMPORT_LEASE);

export interface MemberStatsParts {
  readonly stores: NodeStores;
  readonly ownership: PartitionOwnership;
  readonly durability: Durability;
  readonly processUsage: ProcessUsage | undefined;
  /** The number of connected gateways. */
  readonly connections: number;
  readonly tracked: TrackingTable;
  readonly wallMs: number;
  readonly describedStoreId?: number | undefined;
  readonly orderedFault?: string | undefined;
}

export function memberStats({
  stores,
  ownership,
  durability,
  processUsage,
  connections,
  tracked,
  wallMs,
  orderedFault,
  describedStoreId = DEFAULT_STORE_ID,
}: MemberStatsParts): MemberStats {
  const { statistics } = stores;
  const all = [...stores.byId.values()];
  const perStore = all.map(storeStats);
  const sum = (pick: (store: StoreStats) => number): number => perStore.reduce((total, each) => total + pick(each), 0);
  const databases = countDatabases(stores.byId.get(describedStoreId), ownership);
  return {
    keys: sum(({ keys }) => keys),
    expiringKeys: sum(({ expiringKeys }) => expiringKeys),
    usedBytes: sum(({ usedBytes }) => usedBytes),
    limitBytes: stores.memory.limitBytes,
    databaseKeys: databases.keys,
    hits: statistics.hits,
    misses: statistics.misses,
    operations: statistics.totalOperations(),
    evicted: statistics.evicted,
    expired: statistics.expired,
    connections,
    cpuMs: processUsage?.cpuMs() ?? 0,
    rssBytes: processUsage?.rssBytes() ?? 0,
    stores: perStore.map((stats, at) => ({ ...stats, ...all[at].statistics.reported() })),
    logRefuses: durability.refusal !== undefined,
    ...(durability.disk && { disk: durability.disk }),
    details: {
      ...durability.checkpoints.stats(statistics.events + stores.events.count),
      served: servedStores(all, ownership, wallMs),
      databaseExpiringKeys: databases.expiring,
      databaseExpiringHashes: databases.hashes,
      neededDatabases: Math.max(0, ...all.map((store) => neededDatabases(store, ownership))),
      servedSequences: servedSequences(stores, ownership),
      trackedKeys: tracked.keyCount,
      trackedItems: tracked.registrationCount,
      figures: infoFigures(stores, durability.checkpoints.activity(), processUsage, {
        nowMs: wallMs,
        describedStoreId,
      }),
      ...(orderedFault !== undefined && { orderedFault }),
    },
  };
}

function storeStats({ definition, engine, erasedAtMs }: StoreShards): StoreStats {
  const { entries: keys, expiring: expiringKeys, usedBytes, limitBytes } = engine.stats();
  return { storeId: definition.id, keys, expiringKeys, usedBytes, limitBytes, ...(erasedAtMs > 0 && { erasedAtMs }) };
}

/** Lists the databases of named stores too, because INFO in a script has only the heartbeats. */
function servedStores(
  all: readonly StoreShards[],
  ownership: PartitionOwnership,
  nowMs: number,
): StorageDetails['served'] {
  let room: number = CLUSTER_LIMITS.maxReportedDatabases;
  return all.map((store) => {
    const used = store.databases();
    const leaseDatabases = withLease(store, ownership, used);
    const total = { ...servedKeys(store, ownership), ...(leaseDatabases.length > 0 && { leaseDatabases }) };
    if (total.storeId === DEFAULT_STORE_ID || (used.at(-1) ?? 0) === 0 || used.length > room) return total;
    room -= used.length;
    const { keys, expiring, hashes } = countDatabases(store, ownership);
    const ttlsMs = sampleTtlsMs(store, nowMs);
    const databases = used.map((database) => ({
      database,
      keys: keys[database],
      expiringKeys: expiring[database],
      expiringHashes: hashes[database],
      ttlMs: meanTtlMs(ttlsMs[database]),
    }));
    return { ...total, databases };
  });
}

/** Returns those of the databases in which the node serves the lease of an import. */
function withLease(store: StoreShards, ownership: PartitionOwnership, databases: readonly number[]): number[] {
  if (databases.length === 0) return [];
  const partition = store.partitionOf(LEASE, 0, LEASE.length);
  if (!ownership.decides(partition, store.factor)) return [];
  return databases.filter((database) => store.find(partition, database, LEASE) !== ABSENT);
}

function servedKeys(store: StoreShards, ownership: PartitionOwnership): StorageDetails['served'][number] {
  let keys = 0;
  let expiringKeys = 0;
  let expiringHashes = 0;
  for (let partition = 0; partition < ownership.partitionCount; partition++) {
    if (!ownership.decides(partition, store.factor)) continue;
    keys += store.keyCount(partition);
    expiringKeys += expiringCount(store, partition);
    expiringHashes += store.engine.expiringHashes.count(partition);
  }
  return { storeId: store.definition.id, keys, expiringKeys, expiringHashes };
}

/** Counts the served keys by database. */
function countDatabases(
  store: StoreShards | undefined,
  ownership: PartitionOwnership,
): Record<'keys' | 'expiring' | 'hashes', number[]> {
  const databases = store?.databases() ?? [];
  const keys = new Array<number>(1 + (databases.at(-1) ?? -1)).fill(0);
  const [hashes, expiring] = [[...keys], [...keys]];
  for (let partition = 0; store !== undefined && partition < ownership.partitionCount; partition++) {
    if (!ownership.decides(partition, store.factor) || store.count(partition) === 0) continue;
    for (const database of databases) {
      const count = store.keyCount(partition, database);
      keys[database] += count;
      // Keys that are between partitions are left out of `count` only.
      expiring[database] += Math.min(count, expiringCount(store, partition, database));
      hashes[database] += store.engine.expiringHashes.count(partition, database);
    }
  }
  return { keys, expiring, hashes };
}

function expiringCount({ engine, tier }: StoreShards, partition: number, database?: number): number {
  return engine.expiringCount(partition, database) + (tier?.keys.expiringCount(partition, database) ?? 0);
}

function servedSequences(stores: NodeStores, ownership: PartitionOwnership): number {
  let total = 0;
  for (const factor of stores.factorsInUse()) {
    for (let partition = 0; partition < ownership.partitionCount; partition++) {
      if (ownership.decides(partition, factor)) total += stores.positions.sequences[groupOf(partition, factor)];
    }
  }
  return total;
}

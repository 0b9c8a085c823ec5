/** The REST form of stores. */
import { gatheringOf, requestedFactor, type TableStore } from '#libs/control/cluster';
import { type ClusterView, erasingNodes } from '#libs/commands';
import type { FilterReply, StoreReply } from './store-schemas.js';

export function storeReply(store: TableStore, cluster: Pick<ClusterView, 'raiseStatus' | 'members'>): StoreReply {
  const gathered = gatheringOf(store).prefixes.map(({ prefix }) => prefix);
  const moved = store.historyMs > 0 ? (store.placement?.moved ?? []) : [];
  const erasing = erasingNodes(store, cluster);
  return {
    name: store.name,
    type: store.type,
    policy: store.policy,
    eviction_scope: store.evictionScope,
    memory_limit_bytes: store.memoryLimitBytes,
    default_ttl_ms: ttlReply(store.defaultTtlMs),
    ttl_prefixes: store.ttlPrefixes.map(({ prefix, ttlMs }) => ({ prefix, ttl_ms: ttlMs })),
    idle_ttl_ms: ttlReply(store.idleTtlMs),
    max_ttl_ms: ttlReply(store.maxTtlMs),
    timestamps: store.timestamps,
    replicas: requestedFactor(store),
    ...(store.raisingTo !== undefined && { replicas_in_effect: store.replicas, raise_status: cluster.raiseStatus() }),
    changes: store.changes,
    engine: store.engine,
    max_disk_bytes: store.maxDiskBytes,
    history_ms: store.historyMs,
    max_history_bytes: store.maxHistoryBytes,
    consistency: store.consistency,
    failover: store.failover,
    conflicts: store.conflicts,
    replica_staleness_ms: store.replicaStalenessMs,
    together: store.together,
    ...(gathered.length > 0 && { gathered }),
    ...(moved.length > 0 && { history_ended: moved.map(({ prefix, atMs }) => ({ prefix, at_ms: atMs })) }),
    ...(erasing !== undefined && { erasing_nodes: erasing }),
    durable: store.durable,
    filter: filterReply(store),
  };
}

export function filterReply({ filter }: TableStore): FilterReply {
  return {
    enabled: filter.enabled,
    false_positive_rate: filter.falsePositiveRate,
    near_staleness_ms: filter.nearStalenessMs,
  };
}

function ttlReply(ms: number): number | null {
  return ms === 0 ? null : ms;
}

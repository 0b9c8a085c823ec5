/** The statistics that a storage node reports for each of its stores. */
import type { HistoryValues, StoreReport, StoreValues } from '#libs/commands';
import type { StoreFilter } from '#libs/data/filter';
import type { StoreShards } from './store-shards.js';

type FilterValueName = Extract<keyof StoreValues, `filter_${string}`>;

export const NO_HISTORY: HistoryValues = {
  history_shards: 0,
  history_ready_shards: 0,
  history_since_ms: 0,
  history_bytes: 0,
  history_cut_ms: 0,
  history_lost_shards: 0,
  history_lost_ms: 0,
  history_loss_code: 0,
  history_damaged_shards: 0,
  history_awaited_shards: 0,
  history_repairs: 0,
  history_file_repairs: 0,
  history_lag_bytes: 0,
  history_needed_bytes: 0,
  history_limit_bytes: 0,
  history_failing_nodes: 0,
  history_suspended_nodes: 0,
  history_disk_bytes: 0,
};

/** Returns this node's report on each of its stores. */
export function storeReports(
  stores: Iterable<StoreShards>,
  histories: { report(store: StoreShards): HistoryValues } | undefined,
): readonly StoreReport[] {
  return Array.from(stores, (store) => storeReport(store, histories?.report(store) ?? NO_HISTORY));
}

function storeReport(
  { definition, engine, entries, tier, share, statistics, pressure, isRenewing }: StoreShards,
  history: HistoryValues,
): StoreReport {
  const totals = engine.stats();
  return {
    name: definition.name,
    values: {
      items: totals.entries + (tier?.count ?? 0),
      expiring: totals.expiring + (tier?.keys.stats().expiring ?? 0),
      used_bytes: totals.usedBytes,
      limit_bytes: share.targetBytes,
      payload_bytes: totals.payloadBytes,
      index_bytes: totals.indexBytes,
      reclaimable_bytes: totals.reclaimableBytes,
      segment_bytes: totals.segmentBytes,
      fragmented_bytes: totals.fragmentation * totals.segmentBytes,
      compressed_items: totals.compressedEntries,
      compression_saved_bytes: engine.savedBytes,
      compression_renewing_nodes: Number(isRenewing),
      hits: statistics.hits,
      misses: statistics.misses,
      sets: statistics.sets,
      deletes: statistics.deletes,
      hot_reads: statistics.hotReads,
      lease_waits: statistics.leaseWaits,
      lease_wait_us: Math.round(statistics.leaseWaitMs * 1000),
      expired: statistics.expired,
      evicted_pressure: statistics.evicted.pressure,
      evicted_limit: statistics.evicted.limit,
      evicted_node: statistics.evicted.node,
      refused_writes: statistics.refusals,
      disk_items: tier?.count ?? 0,
      disk_bytes: tier?.usedBytes ?? 0,
      disk_demotions: tier?.statistics.demotions ?? 0,
      disk_hits: tier?.statistics.hits ?? 0,
      disk_errors: tier?.statistics.errors ?? 0,
      pressure,
      ...history,
      ...filterValues(entries.filter),
    },
    latencyCounts: statistics.latency.counts,
  };
}

function filterValues(filter: StoreFilter | undefined): Pick<StoreValues, FilterValueName> {
  const stats = filter?.stats();
  return {
    filter_shards: stats?.shards ?? 0,
    filter_built_permille: stats === undefined ? 0 : stats.progress * stats.shards * 1000,
    filter_ready_shards: stats?.readyShards ?? 0,
    filter_rate_ppm: stats === undefined ? 0 : stats.estimatedRate * stats.readyShards * 1e6,
    filter_refused_shards: stats?.refusedShards ?? 0,
    filter_items: stats?.items ?? 0,
    filter_bytes: stats?.bytes ?? 0,
    filter_lookups: stats?.lookups ?? 0,
    filter_absent: stats?.negatives ?? 0,
    filter_false_positives: stats?.falsePositives ?? 0,
    filter_bypassed: stats?.bypassed ?? 0,
  };
}

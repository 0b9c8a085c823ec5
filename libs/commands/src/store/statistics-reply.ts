/** A store's cluster-wide statistics as reply fields, for HSTATS, STORE INFO and REST. */
import { lossCauseOf } from '#libs/data/history';
import type { NearFilterFigures } from '../context/gateway-services.js';
import type { Field } from './definition-reply.js';
import { ratio, type StoreSummary } from './store-summary.js';

/** The name of each memory pressure level. See `pressure` in store-report.ts. */
export const PRESSURE_LEVELS = ['none', 'cleaning', 'evicting', 'back-pressure'] as const;

/**
 * The health of each pressure level, for operators and alerts. `ok`: memory is free. `pressure`: entries are being
 * evicted. `full`: writes wait or are rejected.
 */
export const HEALTH = ['ok', 'ok', 'pressure', 'full'] as const;

const RATIO_DIGITS = 4;
/** Rates may be as low as 0.0001. */
const RATE_DIGITS = 6;

export function statisticsFields(summary: StoreSummary): readonly Field[] {
  const { values } = summary;
  return [
    ['health', HEALTH[values.pressure] ?? 'full'],
    ['nodes', summary.nodes],
    ['items', values.items],
    ['expiring_items', values.expiring],
    ['used_bytes', values.used_bytes],
    ['limit_bytes', values.limit_bytes],
    ['used_ratio', ratioText(ratio(values.used_bytes, values.limit_bytes))],
    ['payload_bytes', values.payload_bytes],
    ['index_bytes', values.index_bytes],
    ['reclaimable_bytes', values.reclaimable_bytes],
    ['fragmentation_ratio', ratioText(summary.fragmentation)],
    ['pressure', PRESSURE_LEVELS[values.pressure] ?? String(values.pressure)],
    ['hits', values.hits],
    ['misses', values.misses],
    ['hit_ratio', ratioText(summary.hitRatio)],
    ['sets', values.sets],
    ['deletes', values.deletes],
    ['expired', values.expired],
    ['evicted', summary.evicted],
    ['evicted_pressure', values.evicted_pressure],
    ['evicted_limit', values.evicted_limit],
    ['evicted_node', values.evicted_node],
    ['refused_writes', values.refused_writes],
    ['disk_items', values.disk_items],
    ['disk_bytes', values.disk_bytes],
    ['disk_demotions', values.disk_demotions],
    ['disk_hits', values.disk_hits],
    ['disk_errors', values.disk_errors],
    ...filterStatistics(summary),
    ['latency_p50_us', String(summary.latencyUs(0.5))],
    ['latency_p99_us', String(summary.latencyUs(0.99))],
    ['latency_p999_us', String(summary.latencyUs(0.999))],
    ['history_since_ms', values.history_ready_shards < values.history_shards ? 0 : values.history_since_ms],
    ['history_progress', ratioText(ratio(values.history_ready_shards, values.history_shards))],
    ['history_bytes', values.history_bytes],
  ];
}

/** Returns the statistics that end a reply. Add new ones here, so that the released fields keep their positions. */
export function trailingStatistics({ values }: StoreSummary): readonly Field[] {
  return [
    ['history_cut_ms', values.history_cut_ms],
    ['history_lost_shards', values.history_lost_shards],
    ['history_lost_ms', values.history_lost_ms],
    ['history_loss_cause', lossCauseOf(values.history_loss_code) ?? 'none'],
    ['history_damaged_shards', values.history_damaged_shards],
    ['history_awaited_shards', values.history_awaited_shards],
    ['history_repairs', values.history_repairs],
    ['history_lag_bytes', values.history_lag_bytes],
    ['history_needed_bytes', values.history_needed_bytes],
    ['history_limit_bytes', values.history_limit_bytes],
    ['history_failing_nodes', values.history_failing_nodes],
    ['history_suspended_nodes', values.history_suspended_nodes],
    ['history_disk_bytes', values.history_disk_bytes],
    ['history_file_repairs', values.history_file_repairs],
    ['compressed_items', values.compressed_items],
    ['compression_saved_bytes', values.compression_saved_bytes],
    ['compression_renewing_nodes', values.compression_renewing_nodes],
    ['hot_reads', values.hot_reads],
    ['lease_waits', values.lease_waits],
    ['lease_wait_us', values.lease_wait_us],
  ];
}

/** Returns the filter's statistics, which are zero for a store without a filter. */
export function filterStatistics(summary: StoreSummary): readonly Field[] {
  const { values } = summary;
  return [
    ['filter_progress', ratioText(summary.filterProgress)],
    ['filter_items', values.filter_items],
    ['filter_bytes', values.filter_bytes],
    ['filter_refused_shards', values.filter_refused_shards],
    ['filter_estimated_rate', summary.filterEstimatedRate.toFixed(RATE_DIGITS)],
    ['filter_lookups', values.filter_lookups],
    ['filter_absent', values.filter_absent],
    ['filter_false_positives', values.filter_false_positives],
    ['filter_bypassed', values.filter_bypassed],
  ];
}

/** The statistics of a gateway without a near filter. */
export const NO_NEAR_FILTER: NearFilterFigures = { hits: 0, copies: 0, bytes: 0, refreshes: 0 };

/** Returns this gateway's near filter statistics as reply fields. */
export function nearFilterStatistics({ hits, copies, bytes, refreshes }: NearFilterFigures): readonly Field[] {
  return [
    ['near_filter_hits', hits],
    ['near_filter_copies', copies],
    ['near_filter_bytes', bytes],
    ['near_filter_refreshes', refreshes],
  ];
}

export function ratioText(value: number): string {
  return value.toFixed(RATIO_DIGITS);
}

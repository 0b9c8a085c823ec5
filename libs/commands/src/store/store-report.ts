/** The statistics that a storage node reports for a store. A gateway aggregates them over all nodes. */

/** Each reported value, and how it is aggregated. */
export const STORE_VALUES = {
  items: 'sum',
  expiring: 'sum',
  used_bytes: 'sum',
  /** The store's current limit: its own limit, or its share of the node's memory. */
  limit_bytes: 'sum',
  /** Bytes of keys and values, without overhead. */
  payload_bytes: 'sum',
  index_bytes: 'sum',
  /** Bytes that cleaning can reclaim. */
  reclaimable_bytes: 'sum',
  /** Bytes allocated from the process. */
  segment_bytes: 'sum',
  /** Free bytes in fragments too small for almost any entry. */
  fragmented_bytes: 'sum',
  /** The entries whose values are compressed, and how much longer those values would be otherwise. */
  compressed_items: 'sum',
  compression_saved_bytes: 'sum',
  /** 1 for a node that is still replacing its dictionaries. */
  compression_renewing_nodes: 'sum',
  hits: 'sum',
  misses: 'sum',
  sets: 'sum',
  deletes: 'sum',
  /** The hits and misses that gateways have answered, and the operations that have waited for their leases. */
  hot_reads: 'sum',
  lease_waits: 'sum',
  lease_wait_us: 'sum',
  expired: 'sum',
  evicted_pressure: 'sum',
  evicted_limit: 'sum',
  evicted_node: 'sum',
  refused_writes: 'sum',
  /** For tiered stores: the number of entries whose values are on disk, and their bytes. */
  disk_items: 'sum',
  disk_bytes: 'sum',
  /** Entries moved to disk, entries loaded back on access, and operations whose value could not be read. */
  disk_demotions: 'sum',
  disk_hits: 'sum',
  disk_errors: 'sum',
  /** The shards that the filter must cover, and the build progress in thousandths of a shard. */
  filter_shards: 'sum',
  filter_built_permille: 'sum',
  /** The shards whose filter is built, and the sum of their false positive rates in millionths. */
  filter_ready_shards: 'sum',
  filter_rate_ppm: 'sum',
  filter_refused_shards: 'sum',
  filter_items: 'sum',
  filter_bytes: 'sum',
  /** Lookups that used the filter, those it ruled out, its false positives, and lookups that bypassed it. */
  filter_lookups: 'sum',
  filter_absent: 'sum',
  filter_false_positives: 'sum',
  filter_bypassed: 'sum',
  /** Memory pressure: 0 none, 1 cleaning, 2 background eviction, 3 writes must evict first. */
  pressure: 'max',
  /** The shards that the node serves, those whose history has begun, and the time that all of those reach back to. */
  history_shards: 'sum',
  history_ready_shards: 'sum',
  history_since_ms: 'max',
  history_bytes: 'sum',
  /** The earliest time that the history reaches if its size limit has trimmed versions within the retention; otherwise 0. */
  history_cut_ms: 'max',
  /** The served shards that have lost versions within the retention, the end of the latest loss, and the code of a cause. */
  history_lost_shards: 'sum',
  history_lost_ms: 'max',
  history_loss_code: 'max',
  /** The shards, served or not, whose history is damaged, and those that wait for another owner's history. */
  history_damaged_shards: 'sum',
  history_awaited_shards: 'sum',
  /** The damaged histories that this process has replaced by another owner's. */
  history_repairs: 'sum',
  /** The bytes of the node's event log that are not in the history yet. */
  history_lag_bytes: 'max',
  /** An estimate of what the current values alone take of the limit. */
  history_needed_bytes: 'max',
  /** The limit in effect, which by default grows with the data. */
  history_limit_bytes: 'max',
  /** 1 for a node whose history's disk fails or hangs, and for one whose current values exceed the limit. */
  history_failing_nodes: 'sum',
  history_suspended_nodes: 'sum',
  /** The size of the history's files, which all stores of a node share. */
  history_disk_bytes: 'sum',
  /** How often this process has found those files damaged, and kept their intact parts. */
  history_file_repairs: 'sum',
} as const satisfies Record<string, 'sum' | 'max'>;

export type StoreValueName = keyof typeof STORE_VALUES;
export type StoreValues = Readonly<Record<StoreValueName, number>>;
export type HistoryValues = Pick<StoreValues, Extract<StoreValueName, `history_${string}`>>;

/** The statistics of one store on one storage node. */
export interface StoreReport {
  readonly name: string;
  readonly values: StoreValues;
  /**
   * A latency histogram: bucket `i` counts operations that took up to {@link LATENCY_UNIT_US} × 2^i microseconds. Empty
   * if latency is not measured.
   */
  readonly latencyCounts: ArrayLike<number>;
}

/** Upper bound of the first latency bucket, in microseconds. */
export const LATENCY_UNIT_US = 0.5;

export const STORE_VALUE_NAMES = Object.keys(STORE_VALUES) as StoreValueName[];

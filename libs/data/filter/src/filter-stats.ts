/** The state and counters of a store's filter on this node. */
export interface FilterStats {
  readonly enabled: boolean;
  /** Shards that the filter should cover. */
  readonly shards: number;
  /** Covered shards that have a usable table. */
  readonly readyShards: number;
  /** Shards whose next table exceeds the memory limit. They have no table, or one that cannot grow. */
  readonly refusedShards: number;
  /** The fraction of shards that are ready, from 0 to 1, including the built part of the next one. */
  readonly progress: number;
  readonly items: number;
  /** Bytes that the tables charge to the store's memory limit. */
  readonly bytes: number;
  /** Items per slot. */
  readonly loadFactor: number;
  /** The mean number of bits per slot. Shards differ by one bit. */
  readonly fingerprintBits: number;
  readonly configuredRate: number;
  /** The expected false positive rate at the current load, averaged over the ready shards. */
  readonly estimatedRate: number;
  /** Lookups that a table answered with "absent" or "maybe". */
  readonly lookups: number;
  /** Lookups answered with "absent": misses that did not reach the index. */
  readonly negatives: number;
  /** Lookups that bypassed the filter because the current miss rate is too low for it to pay off. */
  readonly bypassed: number;
  /** Lookups answered with "maybe" for a key that did not exist. */
  readonly falsePositives: number;
  /** Table builds that completed. */
  readonly rebuilds: number;
  /** Tables that filled up before their replacement was ready. Their shards answered "maybe" until then. */
  readonly overflows: number;
}

/** The lookup counters of {@link FilterStats}, which are cheap to read. */
export type FilterDecisions = Pick<FilterStats, 'lookups' | 'negatives' | 'bypassed' | 'falsePositives'>;

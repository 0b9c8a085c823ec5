/** The fields of the REST replies that the console uses. `/docs` describes all of them. */
import type { Encoding } from '../data/bytes.js';

export interface ClusterNode {
  readonly id: string;
  readonly role: string;
  readonly state: string;
  readonly drained?: true;
  readonly self: boolean;
  readonly address: { readonly host: string };
  readonly partitions: number;
  readonly copies?: number;
  readonly zone?: string;
  readonly version?: string;
}

export interface Cluster {
  /** Added by the overview. If true, the gateway reports all other nodes as down without knowing their state. */
  readonly isWithoutNats?: boolean;
  readonly mode: string;
  readonly state: string;
  readonly coordinators: string;
  readonly refused_stores: readonly string[];
  readonly rebalance_stopped: boolean;
  readonly health: {
    readonly state: string;
    readonly overdue_syncs: readonly string[];
    readonly sick_nodes: readonly {
      readonly id: string;
      readonly cause: string;
      readonly demoted: boolean;
      readonly obstacle: string;
    }[];
    readonly busy_nodes: readonly { readonly id: string; readonly work: string }[];
    readonly slow_nodes: readonly string[];
    readonly lagging_replicas: readonly string[];
    readonly refusing_disks: readonly string[];
    readonly down_nodes: readonly string[];
    readonly missing_coordinators: readonly string[];
    readonly split: boolean;
  };
  readonly leader: { readonly id: string | null };
  readonly partitions: { readonly total: number; readonly served: number; readonly under_replicated: number };
  readonly copies: { readonly wanted: number; readonly possible: number };
  readonly nodes: readonly ClusterNode[];
  readonly absent: readonly string[];
}

export interface Partition {
  readonly partition: number;
  readonly epoch: number;
  readonly primary: string | null;
  readonly owners: readonly string[];
  readonly moving_to: string | null;
}

export interface Move {
  readonly partition: number;
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
  readonly since: string;
  readonly state: string;
}

export interface CommandLatency {
  readonly command: string;
  readonly calls: number;
  /** The counts are cumulative. */
  readonly buckets: readonly { readonly le_us: number; readonly count: number }[];
}

export interface StoreStatistics {
  /** The replication factor in effect. */
  readonly replicas: number;
  readonly store: string;
  readonly health: string;
  /** The storage nodes that the figures cover. */
  readonly nodes: number;
  /** Without replicas. */
  readonly keys: number;
  readonly used_bytes: number;
  readonly limit_bytes: number;
  readonly compression_saved_bytes: number;
  readonly hits: number;
  readonly misses: number;
  readonly sets: number;
  readonly deletes: number;
  /** The hits and misses that gateways have answered themselves. */
  readonly hot_reads: number;
  readonly lease_waits: number;
  readonly lease_wait_us: number;
  readonly evicted: number;
  /** 0 until every partition has a history. */
  readonly history_since_ms: number;
  readonly history_progress: number;
  readonly history_bytes: number;
  readonly history_cut_ms: number;
  readonly history_lost_shards: number;
  readonly history_lost_ms: number;
  readonly history_loss_cause: string;
  readonly history_damaged_shards: number;
  readonly history_awaited_shards: number;
  readonly history_repairs: number;
  readonly history_lag_bytes: number;
  readonly history_needed_bytes: number;
  readonly history_limit_bytes: number;
  readonly history_failing_nodes: number;
  readonly history_suspended_nodes: number;
  readonly history_disk_bytes: number;
}

export interface Store {
  readonly name: string;
  readonly type: string;
  readonly policy: string;
  readonly replicas: number;
  readonly history_ms: number;
  readonly max_history_bytes: number;
  readonly filter: { readonly enabled: boolean };
  readonly outage?: 'unavailable' | 'read-only';
  readonly gathered?: readonly string[];
  readonly history_ended?: readonly { readonly prefix: string; readonly at_ms: number }[];
  readonly [setting: string]: unknown;
}

export interface EncodedKey {
  readonly key: string;
  readonly key_encoding: Encoding;
}

export interface KeyPage {
  readonly keys: readonly EncodedKey[];
  readonly next_cursor: string | null;
}

/** A field is missing if the key is gone, or if the user has no right to it. */
export interface KeyDescription {
  readonly status: number;
  readonly type?: string;
  readonly ttl_ms?: number | null;
  readonly memory_bytes?: number;
}

export interface MemoryFigures {
  readonly bytes: number;
  readonly disk_bytes: number;
  readonly keys: number;
  readonly sampled_keys: number;
  readonly estimated_collections: number;
  readonly no_expiry_share: number;
  readonly types: Readonly<Record<string, number>>;
}

export interface PrefixMemory extends MemoryFigures {
  readonly prefix: string;
  readonly prefix_encoding: Encoding;
  readonly database: number;
}

export interface LargeKey extends EncodedKey, Pick<PrefixMemory, 'database' | 'bytes' | 'disk_bytes'> {
  readonly type: string;
}

export interface MemoryReport extends MemoryFigures {
  readonly prefixes: readonly PrefixMemory[];
  readonly large_key_count: number;
  readonly large_keys: readonly LargeKey[];
}

export type CollectionType = 'hash' | 'list' | 'set' | 'zset' | 'stream';

export interface KeyMetadata {
  /** `string`, a {@link CollectionType}, or the name of a module type. */
  readonly type: string;
  readonly ttl_ms: number | null;
  readonly length: number;
  readonly preview?: string;
  readonly series?: SeriesDetails;
  readonly allowed_writes?: readonly string[];
  readonly bloom?: BloomSettings;
  readonly sketch?: Readonly<Record<string, number>>;
}

export interface BloomSettings {
  readonly capacity: number;
  readonly items: number;
  readonly filters: number;
  readonly expansion: number | null;
  readonly error_rate: number | null;
}

export interface SeriesDetails {
  readonly samples: number;
  readonly retention_ms: number;
  readonly labels: readonly { readonly name: string; readonly value: string }[];
  readonly bucket_ms: number;
  readonly points: readonly { readonly time_ms: number; readonly value: number }[];
}

export interface CollectionPage {
  readonly type: CollectionType;
  readonly elements: readonly unknown[];
  readonly next_cursor: string | null;
}

interface PendingHolder {
  readonly name: string;
  readonly name_encoding: Encoding;
  readonly pending: number;
}

export interface StreamGroup extends PendingHolder {
  readonly lag: number | null;
  readonly last_delivered_id: string;
  readonly consumer_count: number;
  readonly consumers: readonly (PendingHolder & { readonly idle_ms: number })[] | null;
}

export interface CommandDescription {
  readonly name: string;
  readonly syntax: string;
  readonly summary: string;
  readonly dangerous: boolean;
  readonly needs_connection: boolean;
  readonly allowed: boolean;
}

export interface CommandReply {
  /** The start of the reply, in RESP3. */
  readonly resp: string;
  readonly encoding: Encoding;
  readonly length: number;
}

export interface Version {
  readonly at_ms: number | null;
  readonly cause: string;
  readonly version: string | null;
  readonly type?: string;
  readonly value_bytes?: number | null;
  readonly value?: string;
  /** Missing if it is unknown, or if the user has no right to it. Only the author `client` has the fields below. */
  readonly author?: string;
  readonly user?: string;
  readonly addr?: string;
  readonly name?: string;
  readonly command?: string;
  readonly via?: string;
}

export interface Change extends Version {
  /** Null for a flush. */
  readonly key: string | null;
  readonly key_encoding?: Encoding;
}

export interface ChangePage {
  readonly cursor: string | null;
  readonly changes: readonly Change[];
}

export interface Restored {
  readonly set: number;
  readonly deleted: number;
  readonly left: number;
  readonly skipped: number;
  readonly set_keys?: readonly string[];
  readonly deleted_keys?: readonly string[];
  readonly skipped_keys?: readonly string[];
}

export interface Undone extends Restored {
  readonly conflicts: number;
  readonly conflict_keys?: readonly string[];
  readonly from_ms: number;
  readonly until_ms: number;
  readonly groups_kept?: number;
  readonly kept_groups?: readonly KeptGroup[];
  readonly ungrouped_until_ms?: number;
  readonly missing_databases?: readonly number[];
  readonly missing_indexes?: readonly string[];
  readonly evicted?: number;
  readonly evicted_keys?: readonly string[];
  readonly warning?: string;
}

export interface KeptGroup {
  readonly reason: 'conflict' | 'outside' | 'skipped' | 'too-large' | 'no-memory';
  readonly keys: readonly string[];
}

export interface SlowRequest {
  readonly id: number;
  readonly time: string;
  readonly duration_us: number;
  readonly arguments: readonly string[];
  readonly encoding: Encoding;
  readonly client_address: string;
  readonly client_name: string | null;
  readonly gateway: string | null;
  readonly node: string | null;
  readonly store: string | null;
  readonly trace_id: string | null;
  readonly error: string | null;
}

export interface SlowLog {
  readonly entries: readonly SlowRequest[];
  readonly trace_url: string | null;
}

export interface HotKey extends EncodedKey {
  readonly store: string;
  readonly database: number;
  readonly node: string | null;
  readonly requests: number;
  readonly requests_per_second: number;
}

export interface ClusterEvent {
  readonly index: number;
  readonly time: string;
  readonly name: string;
  readonly fields: Readonly<Record<string, string>>;
}

export interface StoreAdvice {
  readonly store: string;
  readonly prefixes: readonly string[];
  readonly transactions: number;
  readonly crossing_transactions: number;
  readonly keys: number;
  readonly bytes: number;
  readonly command: string;
  readonly not_automatic: string;
}

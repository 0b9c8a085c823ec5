/** The REST form of stores. */
import { gatheringOf, requestedFactor, type TableStore } from '#libs/control/cluster';
import {
  type ClusterView,
  type Field,
  filterStatistics,
  type NearFilterFigures,
  nearFilterStatistics,
  NO_NEAR_FILTER,
  statisticsFields,
  type StoreSummary,
  erasingNodes,
  trailingStatistics,
} from '#libs/commands';

export interface FilterReply {
  readonly enabled: boolean;
  readonly false_positive_rate: number;
  readonly near_staleness_ms: number;
}

export interface StoreReply {
  readonly name: string;
  readonly type: string;
  readonly policy: string;
  readonly eviction_scope: string;
  readonly memory_limit_bytes: number;
  readonly default_ttl_ms: number | null;
  readonly ttl_prefixes: readonly { readonly prefix: string; readonly ttl_ms: number }[];
  readonly idle_ttl_ms: number | null;
  readonly max_ttl_ms: number | null;
  readonly timestamps: boolean;
  readonly replicas: number;
  /** Both are present only until a raise of `replicas` is in effect. */
  readonly replicas_in_effect?: number;
  readonly raise_status?: string;
  readonly changes: string;
  readonly engine: string;
  readonly max_disk_bytes: number;
  readonly history_ms: number;
  readonly max_history_bytes: number;
  readonly consistency: string;
  readonly failover: string;
  readonly conflicts: string;
  readonly replica_staleness_ms: number;
  readonly together: readonly string[];
  /** Both are present only if they are not empty. */
  readonly gathered?: readonly string[];
  readonly history_ended?: readonly { readonly prefix: string; readonly at_ms: number }[];
  /** Present only once HISTORY-FORGET has been used in the store. */
  readonly erasing_nodes?: number;
  readonly durable: boolean;
  /** Only in the reply to a request that makes the store durable. */
  readonly warning?: string;
  readonly filter: FilterReply;
}

/** The fields of HSTATS, with numeric ones converted to numbers. */
export type StoreStatisticsReply = Readonly<Record<string, number | string | boolean>>;

export interface FilterDetailReply extends FilterReply {
  /** The filter's statistics across all storage nodes, or null if they are unreachable. */
  readonly statistics: Readonly<Record<string, number | string>> | null;
  readonly statistics_error?: string;
}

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

export function statisticsReply(
  { name, replicas, filter }: Pick<TableStore, 'name' | 'replicas' | 'filter'>,
  summary: StoreSummary,
  near: NearFilterFigures = NO_NEAR_FILTER,
  keys = 0,
): StoreStatisticsReply {
  return {
    store: name,
    replicas,
    keys,
    ...numbersOf(statisticsFields(summary)),
    filter_enabled: filter.enabled,
    filter_false_positive_rate: filter.falsePositiveRate,
    filter_near_staleness_ms: filter.nearStalenessMs,
    ...numbersOf(nearFilterStatistics(near)),
    ...numbersOf(trailingStatistics(summary)),
  };
}

export function filterStatisticsReply(
  summary: StoreSummary,
  near: NearFilterFigures = NO_NEAR_FILTER,
): Readonly<Record<string, number | string>> {
  const fields = filterStatistics(summary).map(([name, value]): Field => [name.replace(/^filter_/, ''), value]);
  const nearFields = nearFilterStatistics(near).map(([name, value]): Field => [name.replace('_filter', ''), value]);
  return numbersOf([...fields, ...nearFields]);
}

function numbersOf(fields: readonly Field[]): Record<string, number | string> {
  return Object.fromEntries(fields.map(([name, value]) => [name, numberOf(value)]));
}

/** RESP writes ratios as text, and JSON as numbers. */
function numberOf(value: unknown): number | string {
  const number = Number(value);
  return Number.isFinite(number) ? number : String(value);
}

function ttlReply(ms: number): number | null {
  return ms === 0 ? null : ms;
}

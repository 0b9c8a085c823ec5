/** The replies that describe stores. Only the OpenAPI document loads this module; other code uses its types. */
import {
  HEALTH,
  nearFilterStatistics,
  NO_NEAR_FILTER,
  PRESSURE_LEVELS,
  statisticsFields,
  StoreSummary,
  trailingStatistics,
} from '#libs/commands';
import { LOSS_CAUSES } from '#libs/data/history';
import {
  allOptional,
  choice,
  count,
  decimal,
  dictionary,
  flag,
  having,
  list,
  model,
  nullable,
  object,
  optional,
  type Schema,
  type Static,
  text,
} from '../http/schema.js';
import { FILTER_FIELDS, STORE_FIELDS, STORE_NAME } from './store-body.js';
import { STORE_OUTAGES } from './store-outage.js';
import { filterStatisticsReply } from './store-statistics.js';

export const FilterReply = model('StoreFilter', 'Answers look-ups of absent keys.', FILTER_FIELDS);
export type FilterReply = Static<typeof FilterReply>;

const MovedKeys = object('Keys that have moved.', {
  prefix: text('Their prefix.'),
  at_ms: count('The time before which they have no history.'),
});
const STATE_FIELDS = {
  name: STORE_NAME,
  ...STORE_FIELDS,
  filter: FilterReply,
  ...allOptional({
    erasing_nodes: count(
      'The storage nodes whose files may still hold erased values. Present only once the store has erased any.',
    ),
    gathered: list(
      text(),
      'The prefixes of `together` that the cluster has added for queues. Present only if there are any.',
    ),
    history_ended: list(MovedKeys, 'Present only if the store has a history, and its prefixes have changed.'),
    replicas_in_effect: count('The previous value of `replicas`. Present only until a raise is in effect.'),
    raise_status: text('The progress of that raise, or what it waits for.'),
  }),
};

const PlanReply = object('After a dry run: what the change of `together` would do.', {
  keys: count('The keys that would move.'),
  bytes: count('Their size.'),
  pause_ms: count('How long their clients are expected to wait.'),
  ends_history: flag('Whether their history would end.'),
  needs_force: flag('Whether the change needs `force`.'),
});
export type PlanReply = Static<typeof PlanReply>;

export const StoreReply = model('Store', 'A store.', {
  ...STATE_FIELDS,
  outage: optional(
    choice(STORE_OUTAGES, 'Only in the list of stores, while some partition refuses all commands or all writes.'),
  ),
  warning: optional(text('After a request that makes the store durable: the stores that now fail over with it.')),
  plan: optional(PlanReply),
});
export type StoreReply = Static<typeof StoreReply>;

export const StoresReply = model('Stores', 'The stores.', { stores: list(StoreReply, 'All stores.') });

export const DroppedStoreReply = model('DroppedStore', 'The result of dropping a store that had users.', {
  disabled_users: list(text('A name.'), 'The users that were confined to the store, and are now off.', ['web']),
});

const STATISTICS_ERROR = optional(text('Why there are no statistics.'));
const KeyCounts = object('Null if the storage nodes are unreachable.', {
  keys: count('Keys in the store.'),
  databases: dictionary(count('Keys.'), 'Keys in each non-empty database.'),
});
export type KeyCounts = Static<typeof KeyCounts>;

export const StoreDetailReply = model('StoreDetail', 'A store with its statistics.', {
  ...STATE_FIELDS,
  statistics: nullable(KeyCounts),
  statistics_error: STATISTICS_ERROR,
});
export type StoreDetailReply = Static<typeof StoreDetailReply>;

/** Describes each statistic by its name in words, with its unit. */
function statistics(names: readonly string[]): Record<string, Schema<number | string>> {
  return Object.fromEntries(names.map((name) => [name, having(decimal(docOf(name)), { minimum: 0 })]));
}

function docOf(name: string): string {
  const words = name
    .replace(/_bytes$/, ', in bytes')
    .replace(/_us$/, ', in microseconds')
    .replaceAll('_', ' ');
  return `${words.charAt(0).toUpperCase()}${words.slice(1)}.`;
}

const worstOf = (words: readonly string[]) => choice([...new Set(words)], 'The worst over all storage nodes.');
const FILTER_STATISTICS = statistics(Object.keys(filterStatisticsReply(new StoreSummary())));

export const FilterDetailReply = model('StoreFilterDetail', 'A filter with its statistics.', {
  ...FILTER_FIELDS,
  statistics: nullable(
    object('Statistics over all storage nodes; null if the nodes are unreachable.', FILTER_STATISTICS),
  ),
  statistics_error: STATISTICS_ERROR,
});
export type FilterDetailReply = Static<typeof FilterDetailReply>;

export const StatisticsReply = model('StoreStatistics', 'The statistics of a store over all storage nodes.', {
  store: STORE_NAME,
  replicas: STORE_FIELDS.replicas,
  keys: count('The keys without their replicas, as of the last heartbeats of the storage nodes.'),
  ...statistics(
    [...statisticsFields(new StoreSummary()), ...trailingStatistics(new StoreSummary())].map(([name]) => name),
  ),
  items: count('Entries in memory, counting each replica; `keys` of the store itself counts each key once.'),
  history_cut_ms: count(
    'The Unix time in milliseconds to which the size limit has cut the history short; 0 if it has not.',
  ),
  history_lost_shards: count('The partitions that have lost versions within the retention, other than by such a cut.'),
  history_lost_ms: count('The Unix time in milliseconds at which the latest of those losses ends; 0 without one.'),
  history_loss_cause: worstOf(['none', ...Object.keys(LOSS_CAUSES)]),
  history_damaged_shards: count('The partition replicas whose history is damaged and not yet repaired.'),
  history_awaited_shards: count('The partition replicas that wait for the history of another owner.'),
  history_repairs: count('The partition replicas whose history was repaired since their node started.'),
  history_lag_bytes: count('The most bytes of event log that any storage node has yet to add to its history.'),
  history_needed_bytes: count('An estimate of what the current values take of the size limit on the fullest node.'),
  history_limit_bytes: count('The highest size limit in effect on a node. The default limit grows with the data.'),
  history_failing_nodes: count('The storage nodes whose history disk is full, fails or hangs.'),
  history_suspended_nodes: count('The storage nodes without a history, because the current values exceed its limit.'),
  history_disk_bytes: count('The size of the history files on all storage nodes. All stores share these files.'),
  history_file_repairs: count('How often damaged history files were repaired since their node started.'),
  compression_renewing_nodes: count('The storage nodes that are still replacing their dictionaries.'),
  hot_reads: count('The hits and misses that gateways have answered themselves.'),
  lease_waits: count('The writes that have waited for gateways to give up a hot key.'),
  lease_wait_us: count('The sum of those waits, in microseconds.'),
  health: worstOf(HEALTH),
  pressure: worstOf(PRESSURE_LEVELS),
  filter_enabled: FILTER_FIELDS.enabled,
  filter_false_positive_rate: FILTER_FIELDS.false_positive_rate,
  filter_near_staleness_ms: FILTER_FIELDS.near_staleness_ms,
  ...statistics(nearFilterStatistics(NO_NEAR_FILTER).map(([name]) => name)),
});

export const AllStatisticsReply = model('AllStatistics', 'Statistics of all stores.', {
  stores: list(StatisticsReply, 'The stores that the user may use.'),
});

const Policy = model('Policy', 'An eviction policy.', {
  name: text('Its name.'),
  doc: text('Which entries the policy evicts.'),
  bytes_per_entry: having(decimal('The memory that the policy adds to each entry.'), { minimum: 0 }),
  redis_names: list(text(), 'Redis policy names that select this policy.'),
  default_of: list(text(), 'Store types that use this policy by default.'),
});
export const PoliciesReply = model('Policies', 'The eviction policies.', { policies: list(Policy, 'All of them.') });

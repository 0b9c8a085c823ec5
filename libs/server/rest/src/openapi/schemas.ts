/**
 * The API's bodies as JSON Schema (OpenAPI 3.1). They are plain objects instead of decorated classes, because replies
 * are typed by interfaces, which do not exist at run time, and requests have their own validation classes. A test
 * compares these schemas with real replies and with those classes.
 */
import {
  CHANGE_LEVELS,
  CLUSTER_LIMITS,
  CONSISTENCY_LEVELS,
  EVICTION_SCOPES,
  FAILOVER_MODES,
  NODE_STATUSES,
  STORE_LIMITS,
} from '#libs/control/cluster';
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
import { KEY_PATH_ENCODINGS } from '../keys/key-queries.js';
import { REST_BOUNDS } from '../rest-options.js';
import { filterStatisticsReply } from '../stores/store-replies.js';
import { STORE_OUTAGES } from '../stores/store-outage.js';
import { COLLECTION_SCHEMAS } from './collection-schemas.js';
import { COMMAND_LINE_SCHEMAS } from './command-line-schemas.js';
import { DIAGNOSTICS_SCHEMAS } from './diagnostics-schemas.js';
import { HISTORY_SCHEMAS } from './history-schemas.js';
import { KEY_BROWSING_SCHEMAS } from './key-browsing-schemas.js';
import { OPERATION_SCHEMAS } from './operation-schemas.js';
import { PREFIX_SCHEMAS } from './prefix-schemas.js';
import { RING_SCHEMAS } from './ring-schemas.js';
import {
  batchBody,
  choice,
  count,
  decimal,
  encoding,
  flag,
  KEPT_FIELDS,
  KEY_FIELDS,
  list,
  nullable,
  object,
  type Schema,
  schemaRef,
  text,
  TTL_LEFT,
  VALUE,
  worstOf,
} from './schema-parts.js';
import { SEARCH_SCHEMAS } from './search-schemas.js';

export function ref(name: keyof typeof SCHEMAS): Schema {
  return { $ref: `#/components/schemas/${name}` };
}

const NODE_STATES = NODE_STATUSES.filter((status) => status !== 'unspecified');
const STORE_FIELDS = {
  name: text('Its name.'),
  type: text('The store type: `general`, `session` or `ttl-only`.'),
  policy: text('The eviction policy. `GET /policies` lists the policies.'),
  eviction_scope: choice(EVICTION_SCOPES, 'volatile: only entries with an expiry are evicted.'),
  memory_limit_bytes: count('Memory on each storage node; 0 for no limit of its own.'),
  default_ttl_ms: nullable('integer', 'Time to live of entries written without one; null for none.'),
  ttl_prefixes: list(
    schemaRef('TtlPrefix'),
    'Times to live by key prefix, which override the default. The longest prefix wins.',
  ),
  idle_ttl_ms: nullable('integer', 'For session stores, the idle time after which an entry expires; null for none.'),
  max_ttl_ms: nullable('integer', 'The maximum lifetime of an entry from its creation; null for none.'),
  ...KEPT_FIELDS,
  changes: choice(CHANGE_LEVELS, 'The content of the change feed: nothing, keys and causes, or values as well.'),
  consistency: choice(
    CONSISTENCY_LEVELS,
    'How many replicas must have a change before it is acknowledged, unless the request sets a level.',
  ),
  failover: choice(
    FAILOVER_MODES,
    'safe: no acknowledged write is lost. available: the remaining replicas keep serving. The default is safe with quorum and all.',
  ),
  durable: flag(
    'For data that must survive: sets 3 replicas, quorum, safe and noeviction, and refuses anything weaker.',
  ),
  together: list(
    { type: 'string' },
    'Key prefixes whose keys share a partition, unless they have a hash tag. A change moves keys, and allows no other setting. ' +
      'A partition holds at most about 8 GiB of entries of up to 1 KiB.',
  ),
  filter: schemaRef('StoreFilter'),
};

const STATE_FIELDS = {
  erasing_nodes: count(
    'The storage nodes whose files may still hold erased values. Present only once the store has erased any.',
  ),
  gathered: list(
    { type: 'string' },
    'The prefixes of `together` that the cluster has added for queues. Present only if there are any.',
  ),
  history_ended: list(
    object('Keys that have moved.', {
      prefix: text('Their prefix.'),
      at_ms: count('The time before which they have no history.'),
    }),
    'Present only if the store has a history, and its prefixes have changed.',
  ),
  replicas_in_effect: count('The previous value of `replicas`. Present only until a raise is in effect.'),
  raise_status: text('The progress of that raise, or what it waits for.'),
};
const OPTIONAL_STORE_FIELDS = Object.keys(STORE_FIELDS).filter((name) => name !== 'name');
const { name: STORE_NAME, ...CHANGEABLE_STORE_FIELDS } = STORE_FIELDS;

const NEW_STORE_FIELDS = { ...STORE_FIELDS, filter: schemaRef('StoreFilterChanges') };
const CHANGED_STORE_FIELDS = { ...CHANGEABLE_STORE_FIELDS, filter: schemaRef('StoreFilterChanges') };

/** Describes each statistic by its name in words, with its unit. */
function statistics(names: readonly string[]): Record<string, Schema> {
  return Object.fromEntries(names.map((name) => [name, { type: 'number', minimum: 0, description: docOf(name) }]));
}

function docOf(name: string): string {
  const words = name
    .replace(/_bytes$/, ', in bytes')
    .replace(/_us$/, ', in microseconds')
    .replaceAll('_', ' ');
  return `${words.charAt(0).toUpperCase()}${words.slice(1)}.`;
}

const STATISTICS_FIELDS = {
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
};

const NEAR_FILTER_FIELDS = statistics(nearFilterStatistics(NO_NEAR_FILTER).map(([name]) => name));
const FILTER_STATISTICS_FIELDS = statistics(Object.keys(filterStatisticsReply(new StoreSummary())));

const FILTER_FIELDS = {
  enabled: flag('Whether the filter is enabled.'),
  false_positive_rate: {
    type: 'number',
    minimum: STORE_LIMITS.minFalsePositiveRate,
    maximum: STORE_LIMITS.maxFalsePositiveRate,
    description: 'The target false positive rate.',
  },
  near_staleness_ms: {
    type: 'integer',
    minimum: 0,
    maximum: STORE_LIMITS.maxNearStalenessMs,
    description:
      'How long a gateway’s copy of the filter may miss keys written through other gateways; 0 for no copies.',
  },
} as const;

export const SCHEMAS = {
  Problem: object(
    'A failure (RFC 9457).',
    {
      type: text('A URI that identifies the kind of failure. It is not meant to be fetched.'),
      title: text('The kind of failure, human-readable.'),
      status: { type: 'integer', minimum: 400, maximum: 599, description: 'The HTTP status.' },
      detail: text('The details of this failure.'),
      code: text('The kind of failure, machine-readable.'),
      retriable: flag('True if nothing was executed, so the request can be retried.'),
      errors: list(schemaRef('FieldFault'), 'Fields that are not valid.'),
      correlation_id: text('Identifies the request in the logs.'),
    },
    ['errors', 'correlation_id'],
  ),
  DroppedStore: object('The result of dropping a store that had users.', {
    disabled_users: list(text('A name.'), 'The users that were confined to the store, and are now off.'),
  }),
  FieldFault: object(
    'A field that is not valid.',
    {
      field: text('Its path.'),
      value: text('The rejected value, truncated.'),
      allowed: text('The allowed values.'),
      reason: text('Why the value is invalid. Replaces `allowed` if the allowed values cannot be listed.'),
    },
    ['allowed', 'reason'],
  ),
  Entry: object('An entry as JSON.', {
    key: { ...text('The key in base64.'), contentEncoding: 'base64' },
    value: { ...text('The value in base64.'), contentEncoding: 'base64' },
    encoding: choice(['base64'], 'Always base64.'),
    etag: text('The version, without quotes.'),
    ttl_ms: TTL_LEFT,
    created_at_ms: nullable('integer', 'Creation time in Unix milliseconds; null if the store keeps no timestamps.'),
    modified_at_ms: nullable(
      'integer',
      'Time of the last change, with a resolution of one second; null if the store keeps no timestamps.',
    ),
  }),
  ...HISTORY_SCHEMAS,
  ...COLLECTION_SCHEMAS,
  ...COMMAND_LINE_SCHEMAS,
  ...SEARCH_SCHEMAS,
  ...KEY_BROWSING_SCHEMAS,
  ...PREFIX_SCHEMAS,
  ...DIAGNOSTICS_SCHEMAS,
  GetEntry: object('A key to read.', { ...KEY_FIELDS, encoding: encoding('The preferred encoding of the value.') }, [
    'key_encoding',
    'encoding',
  ]),
  SetEntry: object(
    'An entry to write.',
    {
      ...KEY_FIELDS,
      value: text('The value.'),
      encoding: encoding('How the value is written.'),
      ttl_ms: {
        type: 'integer',
        minimum: 1,
        maximum: REST_BOUNDS.maxTtlMs,
        description: 'Time to live. Defaults to that of the store.',
      },
    },
    ['key_encoding', 'encoding', 'ttl_ms'],
  ),
  KeyEntry: object('A key to delete.', KEY_FIELDS, ['key_encoding']),
  BatchGet: batchBody('GetEntry'),
  BatchSet: batchBody('SetEntry'),
  BatchDescribe: batchBody('KeyEntry'),
  BatchDelete: batchBody('KeyEntry'),
  BatchResult: object(
    'The result for one entry.',
    {
      ...KEY_FIELDS,
      status: { type: 'integer', description: 'The status that a request for this entry alone would have had.' },
      value: text('The value of an entry that was read.'),
      encoding: encoding('The encoding of the value: base64 if it is not UTF-8.'),
      etag: text('The version, without quotes.'),
      ttl_ms: TTL_LEFT,
      type: text('The type of a key that was described.'),
      memory_bytes: count('The memory of one replica of a key that was described.'),
      error: schemaRef('Problem'),
    },
    ['value', 'encoding', 'etag', 'ttl_ms', 'type', 'memory_bytes', 'error'],
  ),
  BatchReply: object('The results of a batch.', {
    results: list(schemaRef('BatchResult'), 'In the order of the entries.'),
    failed: count('Results with a status of 400 or more. Missing keys do not count as failures.'),
  }),
  Setting: object('A setting.', {
    path: text('As in the configuration file.'),
    value: text('Its value as a text; `***` in place of a secret.'),
    default: text('The default value.'),
    runtime: flag('Whether it may be changed while the services run.'),
    origin: text('Where the value was set: a line of a file, a variable, a flag, `default` or `changed at run time`.'),
  }),
  Settings: object('Settings.', { settings: list(schemaRef('Setting'), 'One item per setting.') }),
  SettingChanges: {
    type: 'object',
    description: `New values by path, up to ${CLUSTER_LIMITS.maxChangesAtOnce}; null restores the value that the nodes started with.`,
    additionalProperties: VALUE,
  },
  TtlPrefix: object('A time to live for keys with a prefix.', {
    prefix: text('The key prefix.'),
    ttl_ms: count('Milliseconds; 0 for no expiry.'),
  }),
  StoreFilter: object('Answers look-ups of absent keys.', FILTER_FIELDS),
  StoreFilterDetail: object(
    'A filter with its statistics.',
    {
      ...FILTER_FIELDS,
      statistics: {
        ...object('Statistics over all storage nodes; null if the nodes are unreachable.', FILTER_STATISTICS_FIELDS),
        type: ['object', 'null'],
      },
      statistics_error: text('Why there are no statistics.'),
    },
    ['statistics_error'],
  ),
  StoreFilterChanges: object(
    'Omitted fields keep their values.',
    {
      enabled: flag('Enables or disables the filter.'),
      false_positive_rate: FILTER_FIELDS.false_positive_rate,
      near_staleness_ms: FILTER_FIELDS.near_staleness_ms,
    },
    ['enabled', 'false_positive_rate', 'near_staleness_ms'],
  ),
  NewStore: object(
    'A store to create. Its type supplies the defaults of omitted fields.',
    NEW_STORE_FIELDS,
    OPTIONAL_STORE_FIELDS,
  ),
  StoreChanges: object(
    'Omitted fields keep their values.',
    {
      ...CHANGED_STORE_FIELDS,
      dry_run: flag('With `together`: changes nothing, and returns `plan`.'),
      force: flag(
        'Lets a store with a job queue evict. With `together`, accepts a long pause and the end of the history of moved keys.',
      ),
    },
    [...OPTIONAL_STORE_FIELDS, 'dry_run', 'force'],
  ),
  StoreStatistics: object('The statistics of a store over all storage nodes.', {
    store: STORE_NAME,
    replicas: STORE_FIELDS.replicas,
    keys: count('The keys without their replicas, as of the last heartbeats of the storage nodes.'),
    ...STATISTICS_FIELDS,
    filter_enabled: FILTER_FIELDS.enabled,
    filter_false_positive_rate: FILTER_FIELDS.false_positive_rate,
    filter_near_staleness_ms: FILTER_FIELDS.near_staleness_ms,
    ...NEAR_FILTER_FIELDS,
  }),
  Policy: object('An eviction policy.', {
    name: text('Its name.'),
    doc: text('Which entries the policy evicts.'),
    bytes_per_entry: { type: 'number', minimum: 0, description: 'The memory that the policy adds to each entry.' },
    redis_names: list({ type: 'string' }, 'Redis policy names that select this policy.'),
    default_of: list({ type: 'string' }, 'Store types that use this policy by default.'),
  }),
  Policies: object('The eviction policies.', { policies: list(schemaRef('Policy'), 'All of them.') }),
  Store: object(
    'A store.',
    {
      ...STORE_FIELDS,
      ...STATE_FIELDS,
      outage: choice(
        STORE_OUTAGES,
        'Only in the list of stores, while some partition refuses all commands or all writes.',
      ),
      warning: text('After a request that makes the store durable: the stores that now fail over with it.'),
      plan: object('After a dry run: what the change of `together` would do.', {
        keys: count('The keys that would move.'),
        bytes: count('Their size.'),
        pause_ms: count('How long their clients are expected to wait.'),
        ends_history: flag('Whether their history would end.'),
        needs_force: flag('Whether the change needs `force`.'),
      }),
    },
    [...Object.keys(STATE_FIELDS), 'outage', 'warning', 'plan'],
  ),
  Stores: object('The stores.', { stores: list(schemaRef('Store'), 'All stores.') }),
  StoreDetail: object(
    'A store with its statistics.',
    {
      ...STORE_FIELDS,
      ...STATE_FIELDS,
      statistics: {
        ...object('Null if the storage nodes are unreachable.', {
          keys: count('Keys in the store.'),
          databases: {
            type: 'object',
            additionalProperties: count('Keys.'),
            description: 'Keys in each non-empty database.',
          },
        }),
        type: ['object', 'null'],
      },
      statistics_error: text('Why there are no statistics.'),
    },
    ['statistics_error', ...Object.keys(STATE_FIELDS)],
  ),
  Node: object(
    'A member of the cluster.',
    {
      id: text('Its name.'),
      role: choice(['gateway', 'storage-node', 'coordinator'], 'Its role.'),
      state: choice(NODE_STATES, 'Its liveness and membership state.'),
      held_back_ms: count('How much longer a flapping node is kept down, even if it is reachable.'),
      drained: flag('Present once a draining node holds no partition, and can be stopped.'),
      self: flag('The node that answers this request.'),
      address: object('Its address. A port that the node does not have is null.', {
        host: text('Host name or address.'),
        resp_port: nullable('integer', 'The port of the Redis protocol.'),
        http_port: nullable('integer', 'REST.'),
        admin_port: nullable('integer', 'Health and metrics.'),
      }),
      partitions: count('Partitions that it is the primary of.'),
      copies: count('Partitions that it owns, as primary or not.'),
      zone: text('Its failure zone.'),
      weight: decimal('Its share of the partitions, relative to others.'),
      version: text('Its software version.'),
      capacity_bytes: count('Memory that its stores may use together; 0 if it holds no data.'),
      capabilities: list({ type: 'string' }, 'The optional capabilities of its process, such as zstd.'),
    },
    ['held_back_ms', 'drained', 'copies', 'zone', 'weight', 'version', 'capacity_bytes', 'capabilities'],
  ),
  Leader: object('The leader of the coordinators.', {
    id: nullable('string', 'Its name; null if there is no leader.'),
    host: nullable('string', 'Host name or address.'),
    raft_id: nullable('integer', 'Its number in the group of coordinators.'),
    term: count('Increases with each election. Without a leader, it is the term of the last one.'),
    leaderless_since: nullable('string', 'Since when this gateway has seen no leader; null while it sees one.'),
  }),
  Cluster: object('The cluster as this gateway sees it.', {
    id: text('The cluster id, assigned when the cluster was formed.'),
    mode: choice(['standalone', 'cluster'], 'One process, or services over NATS.'),
    state: choice(['ok', 'fail'], 'ok if every partition of the store `default` is served.'),
    refused_stores: list(
      { type: 'string' },
      'Stores that are unavailable in some partition, because the nodes with their replicas are gone.',
    ),
    rebalance_stopped: flag('If true, only drains move partitions until rebalancing is requested.'),
    health: object('The problems that this gateway sees.', {
      state: choice(['ok', 'degraded'], 'degraded if any other field, except busy_nodes, reports a problem.'),
      slow_nodes: list(text('A node id.'), 'Storage nodes that stall, or reply late or not at all.'),
      lagging_replicas: list(text('A node id.'), 'Storage nodes whose replicas lag behind their primaries.'),
      refusing_disks: list(text('A node id.'), 'Storage nodes that cannot write their log.'),
      down_nodes: list(text('A node id.'), 'Storage nodes that have failed or stopped.'),
      missing_coordinators: list(text('A node id.'), 'Coordinators that are down or unreachable.'),
      split: flag('Whether this gateway is cut off from a quorum of coordinators.'),
      busy_nodes: list(
        object('A busy member.', {
          id: text('Its node id.'),
          work: text('The command that it is executing, or another kind of work, such as script or records.'),
          busy_ms: { type: 'integer', description: 'How long it has been busy, in milliseconds.' },
        }),
        'Members that long work blocks at this moment. Clients wait for them.',
      ),
      overdue_syncs: list(text('A node id.'), 'Storage nodes that have waited 5 s or more for a sync of their log.'),
      sick_nodes: list(
        object('A sick storage node.', {
          id: text('Its node id.'),
          cause: text('hung-disk, overdue-sync, slow-disk, slow-processor or slow-link.'),
          demoted: flag('Whether it gives up its primaries until it has recovered.'),
          obstacle: text(
            'Why it keeps primaries: disabled, load, moves, unreplicated or no-majority. Otherwise empty.',
          ),
        }),
        'Storage nodes that are much slower than their peers, or were so recently.',
      ),
    }),
    coordinators: choice(
      ['ok', 'degraded', 'no-quorum'],
      'degraded: there is a leader, but a coordinator is down. no-quorum: data is still served, but the cluster configuration cannot change.',
    ),
    leader: schemaRef('Leader'),
    table_version: count('Version of the partition table.'),
    epoch: count('The highest epoch of any partition.'),
    partitions: object('Partitions, counted.', {
      total: count('All.'),
      served: count('Partitions in which every store is served.'),
      unserved: count('Partitions in which some store is not served.'),
      moving: count('Partitions that are moving to another node.'),
      under_replicated: count('Partitions with fewer live owners than the stores require.'),
      changing_owners: count('Partitions whose owners have changed, and that the new owners do not serve yet.'),
    }),
    copies: object('How many owners partitions have.', {
      wanted: count('The highest replication factor of any store.'),
      possible: count('The number of owners that is currently possible.'),
      shortage: nullable('string', 'Why `possible` is less than `wanted`; null if it is not.'),
    }),
    nodes: list(schemaRef('Node'), 'All members.'),
    absent: list({ type: 'string' }, 'Nodes that are configured as members and have never joined.'),
  }),
  Partition: object('A partition.', {
    partition: count('The partition number.'),
    epoch: count('Grows when its owners change.'),
    primary: nullable('string', 'The node that serves it; null if none is reachable.'),
    owners: list({ type: 'string' }, 'All owners in order. A store with n replicas uses the first n.'),
    outgoing: list({ type: 'string' }, 'The previous owners, until the current owners serve the partition.'),
    moving_to: nullable('string', 'The node that is to become an owner.'),
    replaces: nullable('string', 'The owner that the target node replaces; null if the target is an additional owner.'),
  }),
  ...RING_SCHEMAS,
  ...OPERATION_SCHEMAS,
  Partitions: object('The partition table.', {
    table_version: count('Its version.'),
    partitions: list(schemaRef('Partition'), 'By number.'),
  }),
} as const satisfies Record<string, Schema>;

export const KEY_PATH_ENCODING_SCHEMA: Schema = { type: 'string', enum: [...KEY_PATH_ENCODINGS], default: 'percent' };

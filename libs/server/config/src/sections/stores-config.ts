import {
  CHANGE_LEVELS,
  CLUSTER_LIMITS,
  CONFLICT_POLICIES,
  CONSISTENCY_LEVELS,
  DEFAULT_HISTORY_BYTES,
  DEFAULT_PREFIX,
  DEFAULT_STORE_NAME,
  EVICTION_SCOPES,
  FAILOVER_MODES,
  newStore,
  POLICY_CHOICES,
  policyByName,
  STORE_ENGINES,
  STORE_LIMITS,
  STORE_PRESETS,
  STORE_TYPES,
  type ChangeLevel,
  type ConflictPolicy,
  type ConsistencyLevel,
  type EvictionScope,
  type FailoverMode,
  type NewStoreDefaults,
  type StoreDefinition,
  type StoreEngineName,
  type StoreType,
} from '#libs/control/cluster';
import {
  BooleanSetting,
  BytesSetting,
  ChoiceSetting,
  IntegerSetting,
  ListSetting,
  MillisecondsSetting,
  NumberSetting,
  PrefixListSetting,
  SectionOf,
  TextSetting,
} from '../schema/setting-types.js';

const { maxTtlMs: MAX_TTL_MS, maxMemoryBytes: MAX_MEMORY_BYTES } = STORE_LIMITS;
/** The length in bytes and the other rules are checked with the whole definition. */
const PREFIX = new RegExp(`^[^]{1,${CLUSTER_LIMITS.maxTtlPrefixBytes}}$`);

/** Lists each store type's default for a field, as in `general: 0, …`. */
function byType(field: 'policy' | 'evictionScope' | 'defaultTtlMs' | 'idleTtlMs' | 'maxTtlMs'): string {
  return `by type: ${STORE_TYPES.map((type) => `${type} \`${STORE_PRESETS[type][field]}\``).join(', ')}`;
}

/** A time to live for keys with a common prefix. */
export class TtlPrefixConfig {
  @TextSetting({
    doc: 'Key prefix.',
    defaultText: 'none, it must be given',
    pattern: PREFIX,
    allowed: `1 to ${CLUSTER_LIMITS.maxTtlPrefixBytes} bytes without control characters`,
  })
  prefix = '';

  @MillisecondsSetting({
    doc: 'Default TTL of keys with this prefix; 0 for no expiry.',
    defaultText: 'none, it must be given',
    min: 0,
    max: MAX_TTL_MS,
  })
  ttlMs: number | undefined;
}

/** The filter that answers most misses without an index lookup. */
export class FilterConfig {
  @BooleanSetting({ doc: 'Whether the store has a filter.' })
  enabled = false;

  @NumberSetting({
    doc: 'Fraction of lookups of absent keys that the filter fails to reject.',
    min: STORE_LIMITS.minFalsePositiveRate,
    max: STORE_LIMITS.maxFalsePositiveRate,
  })
  falsePositiveRate = 0.01;

  @MillisecondsSetting({
    doc: 'How long a gateway’s cached filter may miss keys written through other gateways; 0 to disable the cache.',
    min: 0,
    max: STORE_LIMITS.maxNearStalenessMs,
  })
  nearStalenessMs = 0;
}

/** A named store. */
export class StoreConfig {
  @TextSetting({
    doc: 'Name for `SELECT <name>` and REST.',
    pattern: /^[A-Za-z0-9_.-]{1,64}$/,
    allowed: '1 to 64 letters, digits, "-", "_" and "."',
  })
  name: string = DEFAULT_STORE_NAME;

  @ChoiceSetting({
    doc: 'Preset of a cache, which supplies the default eviction policy and lifetimes.',
    defaultText: '`general`, but with `memory.default_policy`',
    choices: STORE_TYPES,
    omittable: true,
  })
  type: StoreType | undefined;

  @BytesSetting({
    doc: 'Memory limit on each storage node; 0 for only the node’s limit.',
    defaultText: '`memory.default_limit`',
    min: 0,
    max: MAX_MEMORY_BYTES,
    omittable: true,
  })
  memoryLimit: number | undefined;

  @ChoiceSetting({
    doc: 'Eviction policy. Redis’s `maxmemory-policy` names are also accepted.',
    defaultText: `\`memory.default_policy\` without a type, otherwise ${byType('policy')}`,
    choices: POLICY_CHOICES,
    omittable: true,
  })
  policy: string | undefined;

  @ChoiceSetting({
    doc: 'Which entries may be evicted: `all`, or `volatile` for those with an expiry.',
    defaultText: byType('evictionScope'),
    choices: EVICTION_SCOPES,
    omittable: true,
  })
  evictionScope: EvictionScope | undefined;

  @MillisecondsSetting({
    doc: 'TTL of entries that are written without one; 0 for no expiry.',
    defaultText: byType('defaultTtlMs'),
    min: 0,
    max: MAX_TTL_MS,
    omittable: true,
  })
  defaultTtlMs: number | undefined;

  @MillisecondsSetting({
    doc: 'Idle time after which an entry of a `session` store is removed; 0 for never.',
    defaultText: byType('idleTtlMs'),
    min: 0,
    max: MAX_TTL_MS,
    omittable: true,
  })
  idleTtlMs: number | undefined;

  @MillisecondsSetting({
    doc: 'Maximum lifetime of an entry from its creation, regardless of reads and overwrites; 0 for no limit.',
    defaultText: byType('maxTtlMs'),
    min: 0,
    max: MAX_TTL_MS,
    omittable: true,
  })
  maxTtlMs: number | undefined;

  @BooleanSetting({ doc: 'Whether entries record their creation and modification times, at 9 bytes per entry.' })
  timestamps = false;

  @BooleanSetting({
    doc:
      'For data that must survive: sets at least 3 replicas, consistency `quorum` instead of `one`, failover `safe` and ' +
      '`noeviction`, and refuses anything weaker. Needs a cluster.',
  })
  durable = false;

  @IntegerSetting({
    doc: 'Number of replicas of each entry, primary included, each on a different storage node.',
    defaultText: '`cluster.replication_factor`',
    min: 1,
    max: CLUSTER_LIMITS.maxOwners,
    omittable: true,
  })
  replicas: number | undefined;

  @ChoiceSetting({
    doc: 'What the change feed contains: nothing, keys and causes, or values too.',
    choices: CHANGE_LEVELS,
  })
  changes: ChangeLevel = 'off';

  @ChoiceSetting({
    doc: '`memory`, or `tiered` to move values to disk when memory is full.',
    choices: STORE_ENGINES,
  })
  engine: StoreEngineName = 'memory';

  @BytesSetting({
    doc: 'Disk limit for a tiered store’s values on each storage node; 0 for no limit.',
    min: 0,
    max: MAX_MEMORY_BYTES,
  })
  maxDisk = 0;

  @MillisecondsSetting({
    doc: 'How long entry history is kept for `HISTORY`, `GETAT` and `RESTORE-TO`; 0 to disable.',
    min: 0,
    max: MAX_TTL_MS,
  })
  historyMs = 0;

  @BytesSetting({
    doc: 'Disk limit for the history on each storage node, current values included. The default grows with the data.',
    min: STORE_LIMITS.minMemoryBytes,
    max: MAX_MEMORY_BYTES,
  })
  maxHistory = DEFAULT_HISTORY_BYTES;

  @ChoiceSetting({
    doc: 'Default consistency level: how many replicas must have a write before it is acknowledged.',
    defaultText: '`cluster.consistency`; `one` with failover `available`, replica reads or near filters',
    choices: CONSISTENCY_LEVELS,
    omittable: true,
  })
  consistency: ConsistencyLevel | undefined;

  @ChoiceSetting({
    doc:
      'Behaviour when replicas are down. `safe` waits for a majority; `available` serves from the remaining ones ' +
      'and may lose writes.',
    defaultText: '`safe`; `available` with consistency `one`',
    choices: FAILOVER_MODES,
    omittable: true,
  })
  failover: FailoverMode | undefined;

  @ChoiceSetting({
    doc: 'Which change wins when two nodes changed a key independently. `merge` adds up integer changes.',
    choices: CONFLICT_POLICIES,
  })
  conflicts: ConflictPolicy = 'last-writer-wins';

  @MillisecondsSetting({
    doc: 'Maximum lag of a replica that serves reads at ONE; 0 to read only from the primary.',
    min: 0,
    max: STORE_LIMITS.maxReplicaStalenessMs,
  })
  replicaStalenessMs = 0;

  @ListSetting(TtlPrefixConfig, {
    doc: 'Default TTLs by key prefix, each with `prefix` and `ttl_ms`. The longest match applies.',
    defaultText: 'none',
  })
  ttlPrefixes: readonly TtlPrefixConfig[] = [];

  @PrefixListSetting({
    doc:
      'Key prefixes whose keys share a partition, unless they have a hash tag. The empty prefix keeps the whole store ' +
      'together. Only STORE ALTER changes them later. A partition holds at most about 8 GiB of entries of up to 1 KiB, and then replies `OOM`.',
    defaultText: "`['bull:']`",
    allowed: "a list of prefixes in quotes, such as ['bull:', 'jobs:'], or [] for none",
    omittable: true,
  })
  together: readonly string[] | undefined;

  @SectionOf(FilterConfig, 'The filter that rejects most lookups of absent keys')
  filter = new FilterConfig();
}

export function defaultStore(): StoreConfig {
  return new StoreConfig();
}

export function togetherOf({ name, together }: StoreConfig, ofDefault?: readonly string[]): readonly string[] {
  return (name === DEFAULT_STORE_NAME ? ofDefault : undefined) ?? together ?? [DEFAULT_PREFIX];
}

/** The defaults for settings that a store omits. */
export type StoreDefaults = NewStoreDefaults & {
  readonly memoryLimitBytes: number;
  /** Whether the store `default` is durable, whatever its own setting is. */
  readonly isDefaultDurable?: boolean;
  /** Overrides the prefixes of the store `default`. */
  readonly defaultTogether?: readonly string[] | undefined;
  /** Overrides the retention of the store `default`, unless it is 0. */
  readonly defaultHistoryMs?: number;
  /** Overrides the history's disk limit in the store `default`, unless that store sets a higher one. */
  readonly defaultMaxHistoryBytes?: number | undefined;
};

function maxHistoryOf({ name, maxHistory }: StoreConfig, { defaultMaxHistoryBytes }: StoreDefaults): number {
  if (name !== DEFAULT_STORE_NAME || !defaultMaxHistoryBytes) return maxHistory;
  return maxHistory === DEFAULT_HISTORY_BYTES ? defaultMaxHistoryBytes : Math.max(maxHistory, defaultMaxHistoryBytes);
}

export function storeDefinition(store: StoreConfig, defaults: StoreDefaults): StoreDefinition {
  const { name, type, defaultTtlMs, idleTtlMs, maxTtlMs } = store;
  const choice = store.policy === undefined ? undefined : policyByName(store.policy);
  const evictionScope = store.evictionScope ?? choice?.evictionScope;
  const { enabled, falsePositiveRate, nearStalenessMs } = store.filter;
  const durable = store.durable || (name === DEFAULT_STORE_NAME && defaults.isDefaultDurable === true);
  const historyMs = (name === DEFAULT_STORE_NAME && defaults.defaultHistoryMs) || store.historyMs;
  const options = {
    name,
    type,
    durable,
    memoryLimitBytes: store.memoryLimit ?? defaults.memoryLimitBytes,
    replicas: store.replicas,
    ttlPrefixes: store.ttlPrefixes.map(({ prefix, ttlMs = 0 }) => ({ prefix, ttlMs })),
    together: togetherOf(store, defaults.defaultTogether),
    timestamps: store.timestamps,
    changes: store.changes,
    engine: store.engine,
    maxDiskBytes: store.maxDisk,
    historyMs,
    maxHistoryBytes: maxHistoryOf(store, defaults),
    consistency: durable && store.consistency === 'one' ? undefined : store.consistency,
    failover: store.failover,
    conflicts: store.conflicts,
    replicaStalenessMs: store.replicaStalenessMs,
    filter: { enabled, falsePositiveRate, nearStalenessMs },
    defaultTtlMs,
    idleTtlMs,
    maxTtlMs,
    policy: choice?.policy,
    evictionScope,
  };
  return newStore(options, defaults);
}

/** Store definitions: how a store behaves, the presets of each store type, and what can be changed at run time. */
import { failoverFor, type ConflictPolicy, type ConsistencyLevel, type FailoverMode } from './store-consistency.js';
import { scopeFor, type EvictionScope, type PolicyName } from './store-policies.js';

export const STORE_TYPES = ['general', 'session', 'ttl-only'] as const;
export type StoreType = (typeof STORE_TYPES)[number];

/** Where a store keeps its entries: only in memory, or (`tiered`) also on disk once memory is full. */
export const STORE_ENGINES = ['memory', 'tiered'] as const;
export type StoreEngineName = (typeof STORE_ENGINES)[number];

/** The store that `SELECT 0` to `SELECT 15` address. It always exists and has id 0. */
export const DEFAULT_STORE_NAME = 'default';
export const DEFAULT_STORE_ID = 0;

/** The TTL for keys that begin with `prefix` (UTF-8). A `ttlMs` of 0 means no expiry. */
export interface TtlPrefix {
  readonly prefix: string;
  readonly ttlMs: number;
}

/** Whether a filter answers lookups of absent keys, and its false positive rate. */
export interface StoreFilter {
  readonly enabled: boolean;
  readonly falsePositiveRate: number;
  /**
   * How late a gateway may learn of a key written through another gateway, in milliseconds. Gateways keep copies of the
   * filter and answer reads of keys that are not in them. 0 disables these copies.
   */
  readonly nearStalenessMs: number;
}

/** The contents of a store's change feed: nothing, keys and causes, or values as well. */
export const CHANGE_LEVELS = ['off', 'keys', 'values'] as const;
export type ChangeLevel = (typeof CHANGE_LEVELS)[number];

export interface StoreDefinition {
  readonly name: string;
  readonly type: StoreType;
  /** The limit per storage node. With 0, the store has no limit of its own and shares the node's memory with others. */
  readonly memoryLimitBytes: number;
  /** The TTL of entries that are written without one; 0 for none. */
  readonly defaultTtlMs: number;
  /** The longest matching prefix applies and takes precedence over the default TTL. */
  readonly ttlPrefixes: readonly TtlPrefix[];
  readonly policy: PolicyName;
  readonly evictionScope: EvictionScope;
  /**
   * Whether the policy was set as one of Redis's random policies, which are not implemented, so that `CONFIG GET` can
   * return the name that was set.
   */
  readonly standsForRandom: boolean;
  /** Session stores only: an entry expires after being unused for this long; 0 for never. */
  readonly idleTtlMs: number;
  /** An entry expires this long after its creation, even if it was read or overwritten since; 0 for never. */
  readonly maxTtlMs: number;
  /** Whether entries record when they were created and last modified. */
  readonly timestamps: boolean;
  /** The replication factor r: the first r owners of a partition hold a replica of each entry. */
  readonly replicas: number;
  /** The level that applies if neither the connection nor the command sets one. */
  readonly consistency: ConsistencyLevel;
  readonly failover: FailoverMode;
  readonly conflicts: ConflictPolicy;
  /**
   * At consistency ONE, replicas that lag by at most this many milliseconds may serve single-key reads. With 0, only
   * the primary serves them.
   */
  readonly replicaStalenessMs: number;
  readonly filter: StoreFilter;
  readonly changes: ChangeLevel;
  /** Fixed when the store is created. */
  readonly engine: StoreEngineName;
  /** Tiered stores only: the limit for values on each storage node's disk; 0 for no limit. */
  readonly maxDiskBytes: number;
  /** How long the history of entries is retained; 0 disables history. */
  readonly historyMs: number;
  /** Set if `historyMs` was given in a form that suggests a mistaken unit. */
  readonly isHistoryAmbiguous?: boolean;
  /** The longer retention that still applies for a while after `historyMs` was shortened. */
  readonly retentionGrace?: { readonly historyMs: number; readonly untilMs: number };
  /** The disk space that the history may use on each storage node, including the current values. */
  readonly maxHistoryBytes: number;
  /** Their times increase strictly. Absent if there are none. */
  readonly forgetMarkers?: readonly ForgetMarker[];
  /** Keys that begin with the same one of these prefixes (UTF-8) share a partition. Only a relocation changes them. */
  readonly together: readonly string[];
  /** Whether the store refuses whatever could lose an acknowledged write; see durable-stores.ts. */
  readonly durable: boolean;
}

/** Makes every owner erase the versions of the matching keys that had been superseded by a time. */
export interface ForgetMarker {
  /** A database, or ALL_DATABASES. */
  readonly database: number;
  /** A glob, with one character per byte. */
  readonly pattern: string;
  readonly atMs: number;
}

/** The store that holds the change feeds' consumer groups. It evicts only entries with an expiry, and groups have none. */
export const GROUP_STORE = '__groups__';

/** The default replication factor. It is 1 so that a single node can satisfy it. */
export const DEFAULT_REPLICATION_FACTOR = 1;

/** The lowest replication factor of a durable store. Three replicas keep a majority when one fails. */
export const DURABLE_REPLICAS = 3;

/** The default disk space for a store's history on each storage node. Unlike other limits, it grows with the data. */
export const DEFAULT_HISTORY_BYTES = 1024 * 1024 * 1024;

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

const COMMON = {
  memoryLimitBytes: 0,
  defaultTtlMs: 0,
  ttlPrefixes: [],
  policy: 'sieve',
  evictionScope: 'all',
  standsForRandom: false,
  idleTtlMs: 0,
  maxTtlMs: 0,
  timestamps: false,
  replicas: DEFAULT_REPLICATION_FACTOR,
  consistency: 'one',
  failover: 'available',
  conflicts: 'last-writer-wins',
  replicaStalenessMs: 0,
  filter: { enabled: false, falsePositiveRate: 0.01, nearStalenessMs: 0 },
  changes: 'off',
  engine: 'memory',
  maxDiskBytes: 0,
  historyMs: 0,
  maxHistoryBytes: DEFAULT_HISTORY_BYTES,
  together: [],
  durable: false,
} as const satisfies Omit<StoreDefinition, 'name' | 'type'>;

/**
 * The definition of each store type. Its level and failover mode are those of stored definitions that lack these fields;
 * new-store.ts has the defaults of new stores.
 */
export const STORE_PRESETS: Readonly<Record<StoreType, Omit<StoreDefinition, 'name'>>> = {
  general: { ...COMMON, type: 'general' },
  session: { ...COMMON, type: 'session', policy: 'session', idleTtlMs: 30 * MINUTE_MS, maxTtlMs: 24 * HOUR_MS },
  'ttl-only': { ...COMMON, type: 'ttl-only', policy: 'ttl-only', evictionScope: 'volatile', defaultTtlMs: HOUR_MS },
};

export type StoreOverrides = { readonly name: string } & {
  readonly [Field in Exclude<keyof StoreDefinition, 'name' | 'type' | 'forgetMarkers' | 'retentionGrace'>]?:
    | StoreDefinition[Field]
    | undefined;
};

/** Returns the preset of a type with the overrides applied. Fields that are undefined are ignored. */
export function storeFromPreset(type: StoreType, overrides: StoreOverrides): StoreDefinition {
  const given = definedOf(overrides) as Omit<StoreDefinition, 'type'>;
  const implied = { ...scopeFor(overrides), ...idleFor(type, overrides), ...failoverFor(overrides) };
  const preset = STORE_PRESETS[type];
  return { ...preset, ...(overrides.durable === true && madeDurable(preset)), ...implied, ...given };
}

/** Returns the settings that the option DURABLE implies. Stronger ones are kept. */
function madeDurable({ consistency, replicas }: Omit<StoreDefinition, 'name'>): Partial<StoreDefinition> {
  return {
    policy: 'noeviction',
    standsForRandom: false,
    consistency: consistency === 'all' ? 'all' : 'quorum',
    failover: 'safe',
    replicas: Math.max(replicas, DURABLE_REPLICAS),
  };
}

type LifetimeChoice = Pick<StoreOverrides, 'policy' | 'maxTtlMs'>;

/**
 * Drops the preset's idle time if the policy is not `session`, which alone tracks the last use of an entry. Also drops
 * it if the maximum lifetime is shorter.
 */
function idleFor(type: StoreType, { policy = 'session', maxTtlMs = 0 }: LifetimeChoice): Partial<StoreDefinition> {
  const isOver = maxTtlMs > 0 && maxTtlMs < STORE_PRESETS[type].idleTtlMs;
  return policy === 'session' && !isOver ? {} : { idleTtlMs: 0 };
}

/** A prefix's new TTL. An undefined `ttlMs` removes the prefix. */
export interface TtlPrefixChange {
  readonly prefix: string;
  readonly ttlMs: number | undefined;
}

/**
 * The fields that ALTER changes; omitted fields keep their values. A new type applies its preset only to the eviction
 * policy and the TTLs.
 */
export interface StoreChanges extends Partial<
  Omit<StoreDefinition, 'name' | 'filter' | 'forgetMarkers' | 'retentionGrace'>
> {
  /** Replaces all existing prefixes. */
  readonly ttlPrefixes?: readonly TtlPrefix[];
  /** Applied to the existing prefixes, after `ttlPrefixes`. */
  readonly ttlPrefixChanges?: readonly TtlPrefixChange[];
  readonly filter?: Partial<StoreFilter>;
  /** Counts only together with `historyMs`. */
  readonly isHistoryAmbiguous?: boolean;
}

export function alteredStore<Store extends StoreDefinition>(store: Store, changes: StoreChanges): Store {
  const { type, ttlPrefixes, ttlPrefixChanges, filter, isHistoryAmbiguous: _, ...rest } = definedOf(changes);
  return {
    ...store,
    ...(type === undefined || type === store.type ? {} : behaviourOf(type, rest)),
    ...(changes.durable === true && madeDurable(store)),
    ...scopeFor(changes),
    ...failoverFor(changes),
    ...(rest.policy === undefined ? {} : { standsForRandom: false }),
    ...rest,
    ttlPrefixes: (ttlPrefixChanges ?? []).reduce(withPrefix, ttlPrefixes ?? store.ttlPrefixes),
    filter: { ...store.filter, ...(filter === undefined ? {} : definedOf(filter)) },
  };
}

function behaviourOf(type: StoreType, given: LifetimeChoice): Partial<StoreDefinition> {
  const { policy, evictionScope, defaultTtlMs, idleTtlMs, maxTtlMs } = STORE_PRESETS[type];
  const lifetimes = { defaultTtlMs, idleTtlMs, maxTtlMs, ...idleFor(type, given) };
  return { type, policy, evictionScope, standsForRandom: false, ...lifetimes };
}

function withPrefix(prefixes: readonly TtlPrefix[], { prefix, ttlMs }: TtlPrefixChange): readonly TtlPrefix[] {
  const others = prefixes.filter((each) => each.prefix !== prefix);
  return ttlMs === undefined ? others : [...others, { prefix, ttlMs }];
}

function definedOf<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}

/** Returns true if all fields of the definitions are equal. */
export function isSameDefinition(a: StoreDefinition, b: StoreDefinition): boolean {
  return differingFields(a, b).length === 0;
}

/** Returns the names of the fields in which two definitions differ, for use in messages. */
export function differingFields(a: StoreDefinition, b: StoreDefinition): readonly string[] {
  const fields = Object.keys(COMMON) as (keyof typeof COMMON)[];
  return [...(['name', 'type'] as const), ...fields].filter((field) => comparable(a, field) !== comparable(b, field));
}

function comparable(definition: StoreDefinition, field: keyof StoreDefinition): string {
  if (field === 'together') return JSON.stringify(definition.together.toSorted());
  if (field !== 'ttlPrefixes') return JSON.stringify(definition[field]);
  const { ttlPrefixes } = definition;
  return JSON.stringify(ttlPrefixes.map(({ prefix, ttlMs }) => [prefix, ttlMs]).toSorted(byPrefix));
}

function byPrefix([a]: (string | number)[], [b]: (string | number)[]): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** Whether a store keeps values or a history in an ordered store on disk. */
export function needsOrderedStore({
  engine,
  historyMs = 0,
}: Partial<Pick<StoreDefinition, 'engine' | 'historyMs'>>): boolean {
  return engine === 'tiered' || historyMs > 0;
}
